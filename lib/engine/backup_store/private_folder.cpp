#include "backup_store/private_folder.h"

#include "base/child_process.h"
#include "base/platform.h"
#include "base/reasons.h"
#include "base/text.h"

#include <fmt/core.h>
#include <sys/statvfs.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace redisctl::backup {

namespace {

// Runs in the child. It has a session and a name of its own, so that the signal for its parent does not reach it.
[[noreturn]] void remove_when_closed(int pipe, const std::string& path) {
    ::setsid();
    platform::name_process("remove-tmpdir");
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) std::signal(number, SIG_IGN);
    ::dup2(pipe, STDIN_FILENO);
    ::close(STDOUT_FILENO);
    platform::close_from(STDERR_FILENO + 1);
    char byte = 0;
    while (::read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR) {
    }
    // A temporary server dies with the parent, but may still be creating a file.
    std::error_code error;
    for (int attempt = 0; attempt < 50; attempt++) {
        std::filesystem::remove_all(path, error);
        if (!error) break;
        ::usleep(20'000);
    }
    ::_exit(0);
}

}  // namespace

PrivateFolder::PrivateFolder(std::string path) : path_(std::move(path)) {
    std::array<int, 2> ends{};
    if (platform::open_pipe(ends.data(), platform::Io::blocking) != 0) return;
    const Fd waiting(ends[0]);
    alive_ = Fd(ends[1]);
    remover_ = ::fork();
    if (remover_ != 0) return;
    alive_.reset();
    remove_when_closed(waiting.get(), path_);
}

Result<PrivateFolder> PrivateFolder::create(const std::string& above, std::string_view name) {
    std::error_code error;
    const std::filesystem::path absolute = std::filesystem::absolute(above, error);
    std::string path = fmt::format("{}/{}-XXXXXX", error ? above : absolute.string(), name);
    if (::mkdtemp(path.data()) == nullptr)
        return fail(ErrorCode::io, fmt::format("cannot create a directory in {}", printable(above)),
                    std::strerror(errno), "set TMPDIR to a writable directory");
    return PrivateFolder(std::move(path));
}

PrivateFolder::PrivateFolder(PrivateFolder&& other) noexcept
    : path_(std::exchange(other.path_, {})),
      alive_(std::move(other.alive_)),
      remover_(std::exchange(other.remover_, -1)) {}

PrivateFolder::~PrivateFolder() {
    std::error_code gone;
    if (!path_.empty()) std::filesystem::remove_all(path_, gone);
    if (remover_ <= 0) return;
    ::kill(remover_, SIGKILL);
    wait_for_child(remover_);
}

Result<ScratchFile> ScratchFile::create(const std::string& directory) {
    std::string name = directory + "/redisctl-XXXXXX";
    Fd file(::mkostemp(name.data(), O_CLOEXEC));
    if (!file || ::unlink(name.c_str()) != 0)
        return fail(ErrorCode::io, fmt::format("cannot create a temporary file in {}", printable(directory)),
                    std::strerror(errno), "set TMPDIR to a writable directory");
    return ScratchFile(std::move(file), directory);
}

Error ScratchFile::write_error() const {
    const char* cause = std::strerror(errno);
    return {ErrorCode::io, fmt::format("cannot write a temporary file in {}", printable(directory_)), cause,
            "set TMPDIR to a directory with more free space", reasons::no_space};
}

Result<void> ScratchFile::write(std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t n = ::write(file_.get(), bytes.data(), bytes.size());
        if (n >= 0) bytes.remove_prefix(static_cast<size_t>(n));
        if (n < 0 && errno != EINTR) return fail(write_error());
    }
    return {};
}

Result<void> ScratchFile::write_at(uint64_t offset, std::span<const std::byte> bytes) {
    for (size_t done = 0; done < bytes.size();) {
        const ssize_t n =
            ::pwrite(file_.get(), bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
        if (n >= 0) done += static_cast<size_t>(n);
        if (n < 0 && errno != EINTR) return fail(write_error());
    }
    return {};
}

Result<void> ScratchFile::read_at(uint64_t offset, std::span<std::byte> bytes) {
    for (size_t done = 0; done < bytes.size();) {
        const ssize_t n =
            ::pread(file_.get(), bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
        if (n == 0) break;
        if (n > 0) done += static_cast<size_t>(n);
        if (n < 0 && errno != EINTR)
            return fail(ErrorCode::io, fmt::format("cannot read a temporary file in {}", printable(directory_)),
                        std::strerror(errno), "set TMPDIR to another directory");
    }
    return {};
}

std::string ScratchFile::path() const {
    return platform::descriptor_path(file_.get());
}

std::string work_directory(const Environment& environment, const std::string& chosen) {
    const std::string directory = chosen.empty() ? environment("TMPDIR").value_or("") : chosen;
    return directory.empty() ? "/tmp" : directory;
}

Result<uint64_t> free_bytes(const std::string& folder) {
    struct statvfs about {};
    if (::statvfs(folder.c_str(), &about) != 0)
        return fail(ErrorCode::io, fmt::format("cannot determine the free space in {}", printable(folder)),
                    std::strerror(errno));
    return static_cast<uint64_t>(about.f_bavail) * about.f_frsize;
}

}  // namespace redisctl::backup
