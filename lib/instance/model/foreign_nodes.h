// Plain hosts: detects nodes that were discovered through replication or a Sentinel but belong to another system. A
// reassigned address, or a REPLICAOF to the wrong host, joins two systems in what servers report. Pure.
#pragma once

#include "model/join.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::model {

// What is known of a node besides its own answer. A Sentinel is known by the first eight digits of its id, as it names
// its connections (redis src/sentinel.c sentinelSetClientName).
struct Ties {
    bool named = false;                      // by the user
    bool watched = false;                    // our Sentinels have it among the nodes of our master
    std::string other_name;                  // under which our Sentinels watch it as another master
    std::set<std::string> watchers;          // the Sentinels that are connected to it
    std::optional<size_t> attached_to = {};  // the node that it follows, if that node lists it as a replica
};

struct ForeignEvidence {
    std::string why;       // a clause: "other Sentinels watch it"
    bool certain = false;  // Sentinels confirm it; otherwise the only evidence is a foreign history
};

// One entry per node; nullopt if it belongs to the instance. `sentinels`: ours; if empty, those of the first master
// that the user named are used. If the user named none of the nodes, none is foreign.
std::vector<std::optional<ForeignEvidence>> find_foreign_nodes(const Answers& answers, const std::vector<Ties>& ties,
                                                               std::set<std::string> sentinels);

// True for one history and at most one master, in which case membership needs no further requests.
bool one_system(const Answers& answers);

}  // namespace redisctl::model
