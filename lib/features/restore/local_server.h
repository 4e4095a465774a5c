// A server of this machine that loads an AOF for us alone: on a port of its own of 127.0.0.1, with a password that
// nobody else knows and that is in no command line, in its own process group. It ends with this object, and when this
// process is killed, and writes to nothing but its folder.
#pragma once

#include "base/result.h"
#include "base/secret.h"
#include "restore/server_program.h"

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <utility>

namespace redisctl {

class LocalServer {
  public:
    // `folder`: private, and empty except for what copy_for_server() has put there.
    LocalServer(ServerProgram program, const std::string& folder)
        : program_(std::move(program)), folder_(folder), log_(folder + "/log"), password_file_(folder + "/password") {}
    LocalServer(const LocalServer&) = delete;
    LocalServer& operator=(const LocalServer&) = delete;
    ~LocalServer();

    // `truncated`: an AOF that ends in the middle of a command is loaded up to there. Errors: io.
    // It starts as its own replica, because a master would remove the expired keys before they can be counted.
    Result<void> start(bool truncated);

    uint16_t port() const { return port_; }
    pid_t process() const { return process_; }
    const std::string& password_file() const { return password_file_; }  // in its folder, 0600

    bool ended();
    // Somebody else has taken its port in between.
    bool found_port_taken() const;
    // What it said at its end.
    Error why_it_ended() const;

  private:
    Result<void> configure(bool truncated);

    ServerProgram program_;
    std::string folder_, log_, password_file_;
    uint16_t port_ = 0;
    pid_t process_ = -1;
    int status_ = 0;
};

}  // namespace redisctl
