#include "runner/watchdog.h"

#include "base/child_process.h"
#include "base/platform.h"
#include "base/time.h"
#include "changes/plan/journal.h"

#include <fmt/core.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace redisctl::changes {

namespace {

constexpr const char* watchdog_variable = "REDISCTL_GUARDIAN";
constexpr int watchdog_pipe_fd = 3;  // in the watchdog: the first one after stdin, stdout and stderr
// An unreachable server keeps its fence, so the watchdog retries for this long, with exponential backoff.
constexpr std::chrono::minutes watchdog_retry_time{10};
constexpr unsigned max_backoff_seconds = 16;

Error watchdog_start_error(std::string_view call) {
    return {ErrorCode::io, fmt::format("cannot start the watchdog process for this change: {} failed", call),
            std::strerror(errno), "", ""};
}

// Detaches the watchdog from the terminal's signals and output, and closes the inherited connections, locks and files.
void detach_from_parent(int read_end) {
    ::setsid();
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) ::signal(number, SIG_IGN);
    const int null_fd = ::open("/dev/null", O_RDWR);
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
        if (null_fd >= 0) ::dup2(null_fd, fd);
    ::dup2(read_end, watchdog_pipe_fd);
    platform::close_from(watchdog_pipe_fd + 1);
}

// Blocks until the parent ends. True if it closed the pipe without reporting that it is done.
bool parent_died() {
    char done;
    ssize_t n;
    while ((n = ::read(watchdog_pipe_fd, &done, 1)) < 0 && errno == EINTR) {
    }
    return n == 0;
}

std::string recovery_command(const std::string& journal) {
    const auto recorded = read_journal(journal);
    return recorded ? Watchdog::command_for(*recorded) : std::string();
}

void put_on_stdin(const Secret& password) {
    const Fd file = platform::anonymous_file();
    const std::string_view text = password.reveal();
    if (file && ::pwrite(file.get(), text.data(), text.size(), 0) >= 0) ::dup2(file.get(), STDIN_FILENO);
}

[[noreturn]] void exec_redisctl(std::vector<std::string>& words, const Secret& password) {
    if (!password.empty()) put_on_stdin(password);
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) ::signal(number, SIG_DFL);
    ::close(watchdog_pipe_fd);
    std::vector<char*> argv;
    argv.reserve(words.size());
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    ::execvp(platform::own_program(), argv.data());
    ::_exit(127);
}

[[noreturn]] void run_watchdog(const std::string& journal, std::vector<std::string> words, const Secret& password) {
    if (!parent_died()) ::_exit(0);
    ::setenv(watchdog_variable, "1", 1);
    const Deadline end = Deadline::after(watchdog_retry_time);
    for (unsigned backoff = 1; !end.passed(); backoff = std::min(2 * backoff, max_backoff_seconds)) {
        words[1] = recovery_command(journal);
        if (words[1].empty()) break;
        const pid_t process = ::fork();
        if (process == 0) exec_redisctl(words, password);
        if (process > 0) wait_for_child(process);
        if (!recovery_command(journal).empty()) ::sleep(backoff);
    }
    ::_exit(0);
}

}  // namespace

std::string Watchdog::command_for(const Recorded& recorded) {
    if (recorded.ended) return {};
    std::string command;
    for (const Step& step : recorded.plan.steps) {
        if (!recorded.intended.contains(step.id)) continue;
        if (step.commits) return "resume";
        if (step.opens_window || step.reroutes) command = "abort";
    }
    return command;
}

bool Watchdog::is_this_process(const Environment& environment) {
    return environment(watchdog_variable).has_value();
}

Result<Watchdog> Watchdog::start(const Context& context, const std::string& operation) {
    int ends[2];
    if (platform::open_pipe(ends, platform::Io::blocking) != 0) return fail(watchdog_start_error("pipe"));
    Fd read_end(ends[0]), write_end(ends[1]);
    std::vector<std::string> words{"redisctl", "resume", operation, "--yes"};
    const std::vector<std::string>& typed = context.globals().typed;
    words.insert(words.end(), typed.begin(), typed.end());
    const std::string journal = journal_path(context.environment(), operation);
    const pid_t process = ::fork();
    if (process < 0) return fail(watchdog_start_error("fork"));
    if (process == 0) {
        detach_from_parent(read_end.get());
        run_watchdog(journal, std::move(words), context.stdin_password());
    }
    return Watchdog(std::move(write_end), process);
}

Watchdog::Watchdog(Watchdog&& other) noexcept
    : pipe_(std::move(other.pipe_)), process_(std::exchange(other.process_, -1)), takes_over_(other.takes_over_) {}

Watchdog::~Watchdog() {
    if (process_ < 0 || takes_over_) return;
    // Ignore SIGPIPE: the watchdog may have been killed, which must not end this process.
    struct sigaction ignore = {}, before = {};
    ignore.sa_handler = SIG_IGN;
    ::sigaction(SIGPIPE, &ignore, &before);
    [[maybe_unused]] const ssize_t written = ::write(pipe_.get(), "!", 1);
    ::sigaction(SIGPIPE, &before, nullptr);
    pipe_.reset();
    // The watchdog exits at once unless it was stopped, so wait for one second at most.
    for (int i = 0; i < 100 && ::waitpid(process_, nullptr, WNOHANG) == 0; i++) ::usleep(10'000);
}

}  // namespace redisctl::changes
