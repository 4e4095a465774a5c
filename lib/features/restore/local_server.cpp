#include "restore/local_server.h"

#include "base/child_process.h"
#include "base/fd.h"
#include "base/new_password.h"
#include "base/platform.h"
#include "base/text.h"
#include "storage/storage.h"

#include <arpa/inet.h>
#include <fmt/core.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace redisctl {

namespace {

constexpr const char *config_name = "server.conf", *password_name = "password";
constexpr size_t lines_shown = 4;

std::unexpected<Error> cannot(std::string_view what, int number) {
    return fail(ErrorCode::io, fmt::format("cannot start a local server to load the AOF: {}", what),
                std::strerror(number));
}

Result<uint16_t> free_port() {
    const Fd socket = platform::open_socket(AF_INET, SOCK_STREAM, platform::Io::blocking);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t length = sizeof address;
    if (!socket || ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), length) != 0 ||
        ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &length) != 0)
        return cannot("there is no free port on 127.0.0.1", errno);
    return ntohs(address.sin_port);
}

// Between fork() and execv(): only what is allowed there.
[[noreturn]] void become(const char* path, const std::string& folder, int log, pid_t parent) {
    // Ctrl-C is for us to answer, and so it is out of the terminal's group; whoever kills us ends it too.
    ::setpgid(0, 0);
    platform::die_with_parent();
    if (::getppid() != parent) ::_exit(127);
    ::umask(S_IRWXG | S_IRWXO);
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) ::signal(number, SIG_DFL);
    const int nothing = ::open("/dev/null", O_RDONLY);
    ::dup2(nothing, STDIN_FILENO);
    ::dup2(log, STDOUT_FILENO);
    ::dup2(log, STDERR_FILENO);
    platform::close_from(STDERR_FILENO + 1);
    if (::chdir(folder.c_str()) == 0) {
        ::setenv("LC_ALL", "C", 1);
        ::unsetenv("REDISCLI_AUTH");
        ::execl(path, path, config_name, static_cast<char*>(nullptr));
    }
    const char* why = std::strerror(errno);
    (void)!::write(STDERR_FILENO, why, std::strlen(why));
    ::_exit(127);
}

// "17:M 22 Nov 2026 03:30:00.000 # Bad file format": what is behind the mark of its level.
std::string said_in(const std::string& line) {
    for (const std::string_view mark : {" # ", " * ", " - ", " . "})
        if (const size_t at = line.find(mark); at != std::string::npos && at < 60) return line.substr(at + mark.size());
    return line;
}

}  // namespace

Result<void> LocalServer::start(bool truncated) {
    TRY(configure(truncated));
    const Fd log(::open(log_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600));
    if (!log) return cannot(printable(log_), errno);
    const pid_t parent = ::getpid();
    process_ = ::fork();
    if (process_ < 0) return cannot("fork", errno);
    if (process_ == 0) become(program_.path.c_str(), folder_, log.get(), parent);
    // Parent and child both set the group, so that it exists before either needs it.
    ::setpgid(process_, process_);
    return {};
}

// It keeps nothing that is not thrown away at once: no RDB of its own, no rewrite, no waiting for the disk. The number
// of databases is more than any server is seen with, as it would not load what lies in another one.
Result<void> LocalServer::configure(bool truncated) {
    TRY_ASSIGN(port_, free_port());
    const Secret password = new_password(24);
    TRY(storage::write_file(folder_, password_name, password.reveal()));
    const std::string text = fmt::format(
        "bind 127.0.0.1\nport {}\nprotected-mode yes\nrequirepass {}\ndaemonize no\ndir .\nlogfile \"\"\n"
        "save \"\"\nappendonly yes\nappendfilename appendonly.aof\nappendfsync no\n"
        "auto-aof-rewrite-percentage 0\naof-use-rdb-preamble yes\naof-load-truncated {}\n"
        "repl-diskless-sync yes\nrepl-diskless-sync-delay 0\ndatabases 16384\nmaxmemory 0\n"
        "replicaof 127.0.0.1 {}\n",
        port_, password.reveal(), truncated ? "yes" : "no", port_);
    return storage::write_file(folder_, config_name, text);
}

bool LocalServer::ended() {
    if (process_ > 0 && ::waitpid(process_, &status_, WNOHANG) == process_) {
        ::kill(-process_, SIGKILL);
        process_ = -1;
    }
    return process_ < 0;
}

bool LocalServer::found_port_taken() const {
    std::ifstream log(log_);
    for (std::string line; std::getline(log, line);)
        if (line.find("Address already in use") != std::string::npos) return true;
    return false;
}

Error LocalServer::why_it_ended() const {
    std::vector<std::string> lines;
    std::ifstream log(log_);
    bool complained = false;
    for (std::string line; std::getline(log, line);) {
        // What is in its configuration is nobody's affair.
        if (trim(line).empty() || line.find("requirepass") != std::string::npos) continue;
        // Its last complaints (#), one right after the other, are the reason; what it noted on the way there is none.
        const bool complains = line.find(" # ") != std::string::npos;
        if (complains && !complained) lines.clear();
        complained = complains;
        lines.push_back(printable(std::string(trim(said_in(line))).substr(0, 300)));
        if (lines.size() > lines_shown) lines.erase(lines.begin());
    }
    std::string cause;
    for (const std::string& line : lines) cause += (cause.empty() ? "" : "; ") + line;
    if (WIFSIGNALED(status_))
        cause = fmt::format("it was killed by signal {}{}{}", WTERMSIG(status_), cause.empty() ? "" : "; ", cause);
    Error error{ErrorCode::refused, fmt::format("{} cannot load this AOF", program_.full_name()), std::move(cause),
                "use a server that is not older than the one that wrote the AOF, with the same modules: --server PATH",
                "NOT_LOADED"};
    if (WIFSIGNALED(status_) && WTERMSIG(status_) == SIGKILL) error.hint = "check that there is enough memory: free -h";
    if (error.cause.find("Unknown command") != std::string::npos)
        error.hint += "\nif the command was renamed with rename-command, stop before it: --until TIME";
    if (error.cause.find("nexpected end of file") != std::string::npos)
        error.hint = "to load the AOF up to the point of truncation: --truncated";
    return error;
}

// What it has written is thrown away, so it need not write anything at its end; a child of its own that is saving goes
// with it.
LocalServer::~LocalServer() {
    if (process_ <= 0) return;
    ::kill(-process_, SIGKILL);
    ::kill(process_, SIGKILL);
    wait_for_child(process_);
}

}  // namespace redisctl
