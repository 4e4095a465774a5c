#include "drill/shell_fault.h"

#include "base/platform.h"
#include "base/text.h"

#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>

#include <fcntl.h>
#include <unistd.h>

namespace redisctl::drill {

namespace {

// $1 injects the fault and $2 ends it. Each runs in its own shell, so that `exit` or a missing quote in one cannot
// block the other. stdin reaches EOF when its last writer closes it. The wait for $1 is limited: it lets a command that
// has just started finish, but one that cuts its own ssh connection may hang. stdout carries the exit code.
constexpr const char* script = R"(trap '' INT TERM HUP
(trap - INT TERM HUP; sh -c "$1" >&2; echo $?) & fault=$!
cat >/dev/null
for second in 1 2 3 4 5; do kill -0 $fault 2>/dev/null && sleep 1; done
trap - INT TERM HUP
exec sh -c "$2" >&2)";

constexpr size_t longest_line = 300;

}  // namespace

Result<ShellFault> ShellFault::begin(const std::string& fault, const std::string& undo) {
    int to[2], from[2];
    if (platform::open_pipe(to, platform::Io::blocking) != 0)
        return fail(ErrorCode::io, "cannot create a pipe to the shell", std::strerror(errno));
    Fd read_end(to[0]), line(to[1]);
    if (platform::open_pipe(from, platform::Io::blocking) != 0)
        return fail(ErrorCode::io, "cannot create a pipe from the shell", std::strerror(errno));
    Fd output(from[0]), write_end(from[1]);
    ::fcntl(output.get(), F_SETFL, O_NONBLOCK);
    // Do not pass on stderr: a command that outlives redisctl would keep its reader from seeing EOF.
    Fd log = platform::anonymous_file();
    if (!log) return fail(ErrorCode::io, "cannot create a buffer for the shell's output", std::strerror(errno));
    const pid_t shell = ::fork();
    if (shell < 0) return fail(ErrorCode::io, "cannot start the shell", std::strerror(errno));
    if (shell == 0) {
        // Ctrl-C is for redisctl, which then ends the fault.
        ::setsid();
        ::signal(SIGPIPE, SIG_DFL);
        ::dup2(read_end.get(), STDIN_FILENO);
        ::dup2(write_end.get(), STDOUT_FILENO);
        ::dup2(log.get(), STDERR_FILENO);
        ::execl("/bin/sh", "sh", "-c", script, "sh", fault.c_str(), undo.c_str(), nullptr);
        ::_exit(127);
    }
    return ShellFault(std::move(line), std::move(output), std::move(log), shell);
}

ShellFault::~ShellFault() {
    line_.reset();
    // Seal the buffer, so that later output is discarded and uses no memory.
    if (log_) platform::forbid_growth(log_.get());
}

std::optional<int> ShellFault::fault_code() {
    std::array<char, 16> text{};
    if (const ssize_t n = ::read(output_.get(), text.data(), text.size()); n > 0)
        if (const auto code = parse_int(trim({text.data(), static_cast<size_t>(n)})))
            fault_code_ = static_cast<int>(*code);
    return fault_code_;
}

std::optional<int> ShellFault::undo_code() {
    int status = 0;
    if (!undo_code_ && ::waitpid(shell_, &status, WNOHANG) == shell_)
        undo_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return undo_code_;
}

std::string ShellFault::last_words() const {
    std::string text(4096, '\0');
    struct stat file {};
    ::fstat(log_.get(), &file);
    const ssize_t n = ::pread(log_.get(), text.data(), text.size(), std::max<off_t>(0, file.st_size - 4096));
    text.resize(n > 0 ? static_cast<size_t>(n) : 0);
    const std::string_view said = trim(text);
    return printable(std::string(said.substr(said.rfind('\n') + 1).substr(0, longest_line)));
}

}  // namespace redisctl::drill
