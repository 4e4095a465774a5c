#include "base/platform.h"

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/wait.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include <fcntl.h>
#include <unistd.h>

using namespace redisctl;

namespace {

bool has_descriptor_flags(int fd, platform::Io io) {
    const bool is_nonblocking = (::fcntl(fd, F_GETFL) & O_NONBLOCK) != 0;
    return ::fcntl(fd, F_GETFD) == FD_CLOEXEC && is_nonblocking == (io == platform::Io::nonblocking);
}

std::string whole_file(const std::filesystem::path& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

int exit_status_of(pid_t process) {
    int status = -1;
    ::waitpid(process, &status, 0);
    return status;
}

}  // namespace

TEST_CASE("POSIX pipes and sockets get the flags that Linux sets in one call") {
    for (const platform::Io io : {platform::Io::blocking, platform::Io::nonblocking})
        for (const auto open_pipe : {platform::open_pipe, platform::posix::open_pipe}) {
            std::array<int, 2> ends{};
            REQUIRE(open_pipe(ends.data(), io) == 0);
            for (const int end : ends) CHECK(has_descriptor_flags(Fd(end).get(), io));
        }
    const Fd listener = platform::posix::open_socket(AF_INET, SOCK_STREAM, platform::Io::blocking);
    const Fd client = platform::posix::open_socket(AF_INET, SOCK_STREAM, platform::Io::blocking);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    REQUIRE(::bind(listener.get(), generic, size) == 0);
    REQUIRE(::listen(listener.get(), 1) == 0);
    REQUIRE(::getsockname(listener.get(), generic, &size) == 0);
    REQUIRE(::connect(client.get(), generic, size) == 0);
    const Fd accepted = platform::posix::accept_connection(listener.get(), nullptr, nullptr);
    CHECK(has_descriptor_flags(client.get(), platform::Io::blocking));
    CHECK(has_descriptor_flags(accepted.get(), platform::Io::nonblocking));
}

TEST_CASE("A POSIX anonymous file can be read through its path") {
    const Fd file = platform::posix::anonymous_file();
    CHECK(has_descriptor_flags(file.get(), platform::Io::blocking));
    REQUIRE(::write(file.get(), "data", 4) == 4);
    CHECK(platform::posix::sync_data(file.get()) == 0);
    CHECK(whole_file(platform::posix::descriptor_path(file.get())) == "data");
}

TEST_CASE("POSIX closes the inherited descriptors of a child") {
    const Fd inherited(::dup(STDERR_FILENO));
    const pid_t forked = ::fork();
    if (forked == 0) {
        platform::posix::close_from(STDERR_FILENO + 1);
        ::_exit(::fcntl(inherited.get(), F_GETFD) < 0 && ::fcntl(STDERR_FILENO, F_GETFD) >= 0 ? 0 : 1);
    }
    CHECK(exit_status_of(forked) == 0);

    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    platform::posix::close_from(STDERR_FILENO + 1, actions);
    std::array<std::string, 4> words{"test", "!", "-e", "/dev/fd/" + std::to_string(inherited.get())};
    const std::array<char*, 5> argv{words[0].data(), words[1].data(), words[2].data(), words[3].data(), nullptr};
    pid_t spawned = 0;
    REQUIRE(::posix_spawnp(&spawned, argv[0], &actions, nullptr, argv.data(), environ) == 0);
    ::posix_spawn_file_actions_destroy(&actions);
    CHECK(exit_status_of(spawned) == 0);
}

TEST_CASE("POSIX wipes a secret") {
    std::string text = "secret";
    platform::posix::wipe(text.data(), text.size());
    CHECK(text == std::string(6, '\0'));
}

TEST_CASE("Only base/platform has calls that exist only on Linux") {
    for (const char* folder : {"cli", "commands", "kube", "lib"})
        for (const auto& entry :
             std::filesystem::recursive_directory_iterator(std::filesystem::path(REDISCTL_SOURCES) / folder)) {
            if (entry.path().extension() != ".cpp" || entry.path().filename() == "platform.cpp") continue;
            const std::string text = whole_file(entry.path());
            for (const char* name : {"pipe2(", "accept4(", "SOCK_CLOEXEC", "memfd_create(", "close_range(", "prctl(",
                                     "/proc/self", "fdatasync(", "sync_file_range(", "explicit_bzero(", "<linux/"})
                CHECK_MESSAGE(text.find(name) == std::string::npos, entry.path().string(), " has ", name);
        }
}
