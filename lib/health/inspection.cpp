#include "health/inspection.h"

#include "base/text.h"

namespace redisctl::health {

const redis::AclUser* Inspection::user(std::string_view name) const {
    if (!users) return nullptr;
    const auto found = users->find(name);
    return found == users->end() ? nullptr : &found->second;
}

const CommandEntry* Inspection::command(std::string_view name) const {
    auto found = commands.find(name);
    if (found == commands.end() || !found->second.exists) found = commands.find(name.substr(0, name.find('|')));
    return found == commands.end() ? nullptr : &found->second;
}

std::vector<std::string> Inspection::commands_run() const {
    constexpr std::string_view prefix = "cmdstat_";
    std::vector<std::string> names;
    for (auto field = info.lower_bound(prefix); field != info.end() && field->first.starts_with(prefix); ++field)
        if (redis::statistic_of(info, field->first, "calls") > 0)
            names.push_back(lower(field->first.substr(prefix.size())));
    return names;
}

}  // namespace redisctl::health
