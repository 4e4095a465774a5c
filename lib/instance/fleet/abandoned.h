// Connections that were given up while a changing command was unanswered. A proxy or a port-forward may still hold that
// command and deliver it at any time. So each later batch to the same node begins with CLIENT KILL ID: whatever that
// batch reads or undoes, the abandoned command has run before it or never will.
#pragma once

#include "redis/codec.h"
#include "redis/value.h"

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace redisctl::fleet {

class AbandonedConnections {
  public:
    void add(const std::string& node, int64_t client_id) { ids_[node].insert(client_id); }
    // The node's process has ended, and its connections with it.
    void forget(const std::string& node) { ids_.erase(node); }
    bool has(const std::string& node) const { return ids_.contains(node); }

    // What has to precede the next batch to the node; usually nothing.
    std::vector<redis::Request> kills(const std::string& node) const;
    // `replies` begins with the replies to `kills`.
    void confirm(const std::string& node, std::span<const redis::Request> kills, std::span<const redis::Value> replies);

  private:
    std::map<std::string, std::set<int64_t>> ids_;
};

}  // namespace redisctl::fleet
