#include "migrate/passage.h"

#include "redis/translated_copy.h"

#include <optional>

namespace redisctl::migrate {

namespace {

class Carried final : public fleet::Passage {
  public:
    Carried(bool translated, uint64_t* passed) : passed_(passed) {
        if (translated) copy_.emplace();
    }

    Result<void> to_node(std::string_view bytes, std::string& out) override { return replica_.feed(bytes, out); }
    Result<void> to_client(std::string_view bytes, std::string& out) override {
        if (passed_ != nullptr) *passed_ += bytes.size();
        if (copy_) return copy_->feed(bytes, out);
        out += bytes;
        return {};
    }

  private:
    uint64_t* passed_;
    redis::NamelessReplica replica_;
    std::optional<redis::TranslatedCopy> copy_;
};

}  // namespace

std::unique_ptr<fleet::Passage> carried(bool translated, uint64_t* passed) {
    return std::make_unique<Carried>(translated, passed);
}

}  // namespace redisctl::migrate
