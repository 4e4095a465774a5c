#include "output/ask.h"

#include "base/fd.h"
#include "base/interrupt.h"
#include "base/text.h"

#include <array>
#include <cerrno>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

namespace redisctl::output {

namespace {

Result<Fd> open_terminal(const std::string& flag) {
    Fd terminal(::open("/dev/tty", O_RDWR | O_CLOEXEC));
    if (terminal) return terminal;
    return fail(Error{ErrorCode::refused, "not confirmed: stdin is not a terminal", "this change requires confirmation",
                      flag, "NOT_CONFIRMED"});
}

}  // namespace

Result<void> can_ask(const std::string& flag) {
    TRY(open_terminal(flag));
    return {};
}

Result<std::string> ask_line(const std::string& question, const std::string& flag, const std::function<void()>& idle) {
    TRY_ASSIGN(const Fd terminal, open_terminal(flag));
    (void)!::write(terminal.get(), question.data(), question.size());
    std::string line;
    for (;;) {
        std::array<pollfd, 2> ready{{{terminal.get(), POLLIN, 0}, {interrupt::fd(), POLLIN, 0}}};
        const int n = ::poll(ready.data(), ready.size(), idle ? 0 : -1);
        if (interrupt::count() > 0) {
            (void)!::write(terminal.get(), "\n", 1);
            return fail(ErrorCode::interrupted, "interrupted");
        }
        if (n == 0) idle();
        if (n == 0 || (n < 0 && errno == EINTR)) continue;
        std::array<char, 256> buffer;
        const ssize_t got = ::read(terminal.get(), buffer.data(), buffer.size());
        if (got <= 0) return line;
        line.append(buffer.data(), static_cast<size_t>(got));
        if (line.find('\n') != std::string::npos || line.size() > 4096) return std::string(trim(line));
    }
}

}  // namespace redisctl::output
