// SHA-256 of bytes as they come, by OpenSSL.
#pragma once

#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace redisctl {

class Sha256 {
  public:
    Sha256();

    void add(std::string_view bytes);
    // In hexadecimal, as sha256sum prints it. Ends it.
    std::string hex();

  private:
    std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

std::string sha256_of(std::string_view bytes);

}  // namespace redisctl
