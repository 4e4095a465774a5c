#include "fleet/abandoned.h"

namespace redisctl::fleet {

std::vector<redis::Request> AbandonedConnections::kills(const std::string& node) const {
    std::vector<redis::Request> requests;
    if (const auto found = ids_.find(node); found != ids_.end())
        for (const int64_t id : found->second) requests.push_back({"CLIENT", "KILL", "ID", std::to_string(id)});
    return requests;
}

void AbandonedConnections::confirm(const std::string& node, std::span<const redis::Request> kills,
                                   std::span<const redis::Value> replies) {
    const auto found = ids_.find(node);
    if (found == ids_.end()) return;
    for (size_t i = 0; i < kills.size(); i++) {
        // These errors are transient, so the kill is retried. Where an ACL denies CLIENT KILL, the reset of the
        // connection is all that can be done.
        const std::string_view refusal = replies[i].error_word();
        if (refusal != "BUSY" && refusal != "LOADING" && refusal != "NOAUTH")
            found->second.erase(std::stoll(kills[i].back()));
    }
    if (found->second.empty()) ids_.erase(found);
}

}  // namespace redisctl::fleet
