#include "changes/lock/lock.h"

#include "base/reasons.h"
#include "base/text.h"

#include <fmt/core.h>

#include <array>
#include <optional>
#include <utility>

#include <pwd.h>
#include <unistd.h>

namespace redisctl::changes {

namespace {

// cron and containers set neither variable, and a container's user may have no name.
std::string login_name(const Environment& environment) {
    for (const char* variable : {"USER", "LOGNAME"})
        if (const std::optional<std::string> name = environment(variable)) return *name;
    std::array<char, 1024> buffer{};
    passwd entry{}, *found = nullptr;
    ::getpwuid_r(::getuid(), &entry, buffer.data(), buffer.size(), &found);
    return found == nullptr ? std::to_string(::getuid()) : found->pw_name;
}

}  // namespace

std::string holder_identity(const Environment& environment, const std::string& operation) {
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    return fmt::format("{}@{}/{}/{}", login_name(environment), host.data(), ::getpid(), operation);
}

std::string operation_of_holder(const std::string& holder) {
    return holder.substr(holder.rfind('/') + 1);
}

std::string author_of_holder(const std::string& holder) {
    return holder.substr(0, holder.find('/'));
}

Error lock_held(const std::string& instance, std::string by_whom, Millis lifetime) {
    return {ErrorCode::refused, fmt::format("another change to {} is in progress", printable(instance)),
            std::move(by_whom),
            fmt::format("{}; if the lock holder was killed, the lock expires after {} s", Hint("history"),
                        lifetime.count() / 1000),
            reasons::locked};
}

Error lock_lost(const std::string& instance, std::string why) {
    return {ErrorCode::conflict, fmt::format("the lock on {} was lost", printable(instance)), std::move(why),
            Hint("history"), reasons::lock_lost};
}

}  // namespace redisctl::changes
