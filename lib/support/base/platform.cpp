#include "base/platform.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstring>

#include <fcntl.h>
#include <unistd.h>

#ifdef __linux__
#include <sys/mman.h>
#include <sys/prctl.h>
#endif

namespace redisctl::platform {

namespace posix {

namespace {

int with_descriptor_flags(int fd, Io io) {
    if (fd < 0) return fd;
    ::fcntl(fd, F_SETFD, FD_CLOEXEC);
    if (io == Io::nonblocking) ::fcntl(fd, F_SETFL, O_NONBLOCK);
    return fd;
}

// The limit can be infinite, but descriptors are handed out from the lowest number.
int descriptor_limit() {
    constexpr long most = 65'536;
    const long limit = ::sysconf(_SC_OPEN_MAX);
    return static_cast<int>(limit < 0 ? most : std::min(limit, most));
}

}  // namespace

int open_pipe(int* ends, Io io) {
    if (::pipe(ends) != 0) return -1;
    with_descriptor_flags(ends[0], io);
    with_descriptor_flags(ends[1], io);
    return 0;
}

Fd open_socket(int family, int type, Io io) {
    return Fd(with_descriptor_flags(::socket(family, type, 0), io));
}

Fd accept_connection(int listener, sockaddr* peer, socklen_t* size) {
    return Fd(with_descriptor_flags(::accept(listener, peer, size), Io::nonblocking));
}

Fd anonymous_file() {
    std::FILE* stream = std::tmpfile();
    if (stream == nullptr) return {};
    Fd file(::fcntl(::fileno(stream), F_DUPFD_CLOEXEC, 0));
    (void)std::fclose(stream);
    return file;
}

std::string descriptor_path(int fd) {
    // Opening this path may duplicate the descriptor, which then shares its position.
    ::lseek(fd, 0, SEEK_SET);
    return "/dev/fd/" + std::to_string(fd);
}

int sync_data(int fd) {
    return ::fsync(fd);
}

void close_from(int first) {
    for (int fd = first, limit = descriptor_limit(); fd < limit; fd++) ::close(fd);
}

void close_from(int first, posix_spawn_file_actions_t& actions) {
    for (int fd = first, limit = descriptor_limit(); fd < limit; fd++)
        if (::fcntl(fd, F_GETFD) >= 0) ::posix_spawn_file_actions_addclose(&actions, fd);
}

// POSIX cannot name the running program, so it is searched for in PATH.
const char* own_program() {
    return "redisctl";
}

void wipe(char* bytes, size_t size) {
    volatile char* target = bytes;
    for (size_t i = 0; i < size; i++) target[i] = 0;
}

}  // namespace posix

#ifdef __linux__

int open_pipe(int* ends, Io io) {
    return ::pipe2(ends, O_CLOEXEC | (io == Io::nonblocking ? O_NONBLOCK : 0));
}

Fd open_socket(int family, int type, Io io) {
    return Fd(::socket(family, type | SOCK_CLOEXEC | (io == Io::nonblocking ? SOCK_NONBLOCK : 0), 0));
}

Fd accept_connection(int listener, sockaddr* peer, socklen_t* size) {
    return Fd(::accept4(listener, peer, size, SOCK_CLOEXEC | SOCK_NONBLOCK));
}

Fd anonymous_file() {
    return Fd(::memfd_create("redisctl", MFD_CLOEXEC | MFD_ALLOW_SEALING));
}

std::string descriptor_path(int fd) {
    return "/proc/self/fd/" + std::to_string(fd);
}

int sync_data(int fd) {
    return ::fdatasync(fd);
}

void close_from(int first) {
    // Kernels before 5.9 and some seccomp profiles refuse this call.
    if (::close_range(static_cast<unsigned>(first), ~0U, 0) != 0) posix::close_from(first);
}

void close_from(int first, posix_spawn_file_actions_t& actions) {
    ::posix_spawn_file_actions_addclosefrom_np(&actions, first);
}

const char* own_program() {
    return "/proc/self/exe";
}

void wipe(char* bytes, size_t size) {
    ::explicit_bzero(bytes, size);
}

void forbid_growth(int anonymous_fd) {
    ::fcntl(anonymous_fd, F_ADD_SEALS, F_SEAL_GROW);
}

void start_writeback(int fd, off_t from) {
    (void)::sync_file_range(fd, from, 0, SYNC_FILE_RANGE_WRITE);
}

void name_process(const char* name) {
    ::prctl(PR_SET_NAME, name);
}

void die_with_parent() {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
}

#else

int open_pipe(int* ends, Io io) {
    return posix::open_pipe(ends, io);
}

Fd open_socket(int family, int type, Io io) {
    return posix::open_socket(family, type, io);
}

Fd accept_connection(int listener, sockaddr* peer, socklen_t* size) {
    return posix::accept_connection(listener, peer, size);
}

Fd anonymous_file() {
    return posix::anonymous_file();
}

std::string descriptor_path(int fd) {
    return posix::descriptor_path(fd);
}

int sync_data(int fd) {
    return posix::sync_data(fd);
}

void close_from(int first) {
    posix::close_from(first);
}

void close_from(int first, posix_spawn_file_actions_t& actions) {
    posix::close_from(first, actions);
}

const char* own_program() {
    return posix::own_program();
}

void wipe(char* bytes, size_t size) {
    posix::wipe(bytes, size);
}

void forbid_growth(int /*anonymous_fd*/) {}
void start_writeback(int /*fd*/, off_t /*from*/) {}
void name_process(const char* /*name*/) {}
void die_with_parent() {}

#endif

}  // namespace redisctl::platform
