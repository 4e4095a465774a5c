#include "commands/status/live_screen.h"

#include <poll.h>
#include <unistd.h>

namespace redisctl {

namespace {

// xterm's private mode 1049, which other terminals have adopted.
constexpr const char* enter_alternate_screen = "\x1b[?1049h";
constexpr const char* leave_alternate_screen = "\x1b[?1049l";

}  // namespace

LiveScreen::LiveScreen(output::Output& output, net::Loop& loop) : output_(output), loop_(loop) {
    (void)output_.write(enter_alternate_screen);
    termios mode{};
    // A background job would be stopped for changing the terminal.
    if (::tcgetpgrp(STDIN_FILENO) != ::getpgrp() || ::tcgetattr(STDIN_FILENO, &mode) != 0) return;
    saved_ = mode;
    mode.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    mode.c_cc[VMIN] = 1;
    mode.c_cc[VTIME] = 0;
    // Ctrl-Z would leave the shell on the alternate screen.
    mode.c_cc[VSUSP] = _POSIX_VDISABLE;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
    loop_.add(*this);
}

LiveScreen::~LiveScreen() {
    if (saved_) {
        loop_.remove(*this);
        ::tcsetattr(STDIN_FILENO, TCSANOW, &*saved_);
    }
    (void)output_.write(leave_alternate_screen);
}

void LiveScreen::advance() {
    pollfd input{STDIN_FILENO, POLLIN, 0};
    while (!quit_ && ::poll(&input, 1, 0) > 0) {
        char key = 0;
        const bool is_closed = ::read(STDIN_FILENO, &key, 1) != 1;
        quit_ = is_closed || key == 'q' || key == 'Q';
    }
}

net::Interest LiveScreen::interest() const {
    return quit_ ? net::Interest{} : net::Interest{STDIN_FILENO, true, false};
}

}  // namespace redisctl
