#include "base/new_password.h"

#include "base/fd.h"

#include <fmt/core.h>

#include <cerrno>
#include <cstring>
#include <random>
#include <string>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace redisctl {

Secret new_password(size_t bytes) {
    std::random_device random;
    std::string text;
    while (text.size() < 2 * bytes) text += fmt::format("{:08x}", random());
    return Secret(std::move(text));
}

Result<void> save_password(const std::string& path, const Secret& password) {
    const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    const std::string line = std::string(password.reveal()) + '\n';
    if (file && ::write(file.get(), line.data(), line.size()) == static_cast<ssize_t>(line.size()) &&
        ::fsync(file.get()) == 0)
        return {};
    const int number = errno;
    if (file) ::unlink(path.c_str());
    return fail(ErrorCode::io, fmt::format("the new password cannot be saved in {}", path), std::strerror(number));
}

}  // namespace redisctl
