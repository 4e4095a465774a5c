#include "health/inspection.h"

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

}  // namespace redisctl::health
