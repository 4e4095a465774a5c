// Plain hosts: who was found only because replication or a Sentinel leads there, and is a part of another system. An
// address that was given away, or a REPLICAOF to the wrong host, joins two systems in what servers report. Pure.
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
    bool named = false;              // by the user
    bool watched = false;            // our Sentinels have it among the nodes of our master
    std::string other_name;          // under which our Sentinels watch it as another master
    std::set<std::string> watchers;  // the Sentinels that are connected to it
};

struct Strange {
    std::string why;       // a clause: "other Sentinels watch it"
    bool certain = false;  // Sentinels tell; else there is nothing but a history that is not ours
};

// Of each node, nullopt where it belongs to the instance. `sentinels`: ours; empty where none is known: then the
// Sentinels of the first master that the user named are. Where the user named nothing of what is there, nobody is
// strange.
std::vector<std::optional<Strange>> find_strangers(const Answers& answers, const std::vector<Ties>& ties,
                                                   std::set<std::string> sentinels);

// One history and at most one master: there are no two systems, and nobody needs to be asked whose a node is.
bool one_system(const Answers& answers);

}  // namespace redisctl::model
