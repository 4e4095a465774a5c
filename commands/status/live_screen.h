// The terminal's alternate screen, for a view that is drawn again and again, and the key that ends it.
#pragma once

#include "net/loop.h"
#include "output/output.h"

#include <optional>

#include <termios.h>

namespace redisctl {

// While it lives, output goes to the alternate screen, and keys arrive without Enter or echo. Ctrl-C still works.
class LiveScreen final : net::Task {
  public:
    LiveScreen(output::Output& output, net::Loop& loop);
    ~LiveScreen() override;
    LiveScreen(const LiveScreen&) = delete;
    LiveScreen& operator=(const LiveScreen&) = delete;

    bool wants_to_quit() const { return quit_; }

  private:
    void advance() override;
    net::Interest interest() const override;

    output::Output& output_;
    net::Loop& loop_;
    std::optional<termios> saved_;  // nullopt: stdin is not our terminal
    bool quit_ = false;
};

}  // namespace redisctl
