#include "observe/command_entries.h"

#include "observe/node_requests.h"
#include "rules/comparison.h"
#include "rules/links/links.h"

#include <utility>

namespace redisctl::observe {

std::set<std::string> commands_to_describe(const InstanceState& state) {
    std::set<std::string> names = rules::commands_of_links();
    // These appear in the statistics during the observation. One that is missing here costs a round trip.
    names.insert({"acl|dryrun", "acl|getuser", "acl|list", "acl|log", "acl|whoami", "auth", "client|id", "client|list",
                  "command|info", "config|get", "module|list", "pubsub|numsub", "quit"});
    for (const ProcessState* process : state.processes()) {
        if (!process->is_inspected) continue;
        for (std::string& name : redis::commands_run(process->info)) names.insert(std::move(name));
    }
    for (const char* name : rules::implied_commands()) names.insert(name);
    for (const std::string& name : std::set(names)) names.insert(name.substr(0, name.find('|')));
    return names;
}

redis::Request command_entries_request(const std::set<std::string>& names) {
    redis::Request request{"COMMAND", "INFO"};
    request.insert(request.end(), names.begin(), names.end());
    return request;
}

void read_command_entries(const redis::Value& reply, const std::set<std::string>& names, ProcessState& process) {
    if (reply.elements.size() != names.size()) return;
    auto entry = reply.elements.begin();
    for (const std::string& name : names) process.commands.emplace(name, read_command_entry(*entry++));
}

}  // namespace redisctl::observe
