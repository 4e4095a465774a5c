// The only place for calls that exist only on Linux. Other systems get the functions of `platform::posix`.
//
// All descriptors are closed on exec. A failure returns an empty Fd, or -1, and sets errno.
#pragma once

#include "base/fd.h"

#include <sys/socket.h>
#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include <spawn.h>

namespace redisctl::platform {

enum class Io : uint8_t { blocking, nonblocking };

int open_pipe(int* ends, Io io);
Fd open_socket(int family, int type, Io io);
// The connection is nonblocking. `peer` and `size` may be nullptr.
Fd accept_connection(int listener, sockaddr* peer, socklen_t* size);

// A file without a name, in memory where the system allows that.
Fd anonymous_file();
// A path that opens this descriptor's file again.
std::string descriptor_path(int fd);
int sync_data(int fd);

// Closes `first` and all higher descriptors: in this process, or in one that is spawned.
void close_from(int first);
void close_from(int first, posix_spawn_file_actions_t& actions);

// For execvp() and posix_spawnp().
const char* own_program();

// The compiler does not remove this write.
void wipe(char* bytes, size_t size);

// These do nothing on other systems.
void forbid_growth(int anonymous_fd);
void start_writeback(int fd, off_t from);
void name_process(const char* name);
void die_with_parent();

// Compiled on Linux too, so that the tests run them.
namespace posix {

int open_pipe(int* ends, Io io);
Fd open_socket(int family, int type, Io io);
Fd accept_connection(int listener, sockaddr* peer, socklen_t* size);
Fd anonymous_file();
std::string descriptor_path(int fd);
int sync_data(int fd);
void close_from(int first);
void close_from(int first, posix_spawn_file_actions_t& actions);
const char* own_program();
void wipe(char* bytes, size_t size);

}  // namespace posix

}  // namespace redisctl::platform
