#include "changes/plan/journal_lock.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/time.h"
#include "changes/plan/journal.h"

#include <fmt/core.h>

#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

#include <fcntl.h>

namespace redisctl::changes {

namespace {

struct flock whole_file() {
    struct flock lock {};
    lock.l_type = F_WRLCK;
    lock.l_whence = SEEK_SET;
    return lock;
}

}  // namespace

Result<void> lock_journal(const Fd& file, const std::string& operation) {
    struct flock lock = whole_file();
    if (::fcntl(file.get(), F_OFD_SETLK, &lock) == 0) return {};
    return fail(Error{ErrorCode::refused, fmt::format("operation {} is still running", operation),
                      errno == EAGAIN || errno == EACCES ? "the process that started or resumed it is still running"
                                                         : std::strerror(errno),
                      Hint("history"), reasons::locked});
}

Result<Fd> open_locked_journal(const std::string& path, const std::string& operation) {
    constexpr Millis lock_timeout{15'000};
    constexpr Millis retry_interval{100};
    Fd file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
    if (!file) return fail(state_write_error("the journal " + path, errno));
    const Deadline end = Deadline::after(lock_timeout);
    for (Result<void> locked = lock_journal(file, operation); !locked; locked = lock_journal(file, operation)) {
        if (end.passed() || interrupt::wanted()) return fail(std::move(locked).error());
        std::this_thread::sleep_for(retry_interval);
    }
    return file;
}

bool is_journal_locked(const std::string& path) {
    const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    struct flock lock = whole_file();
    return file && ::fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace redisctl::changes
