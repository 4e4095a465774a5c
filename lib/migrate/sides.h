// The two systems of a migration, and how far it has come. Who follows whom tells, so nothing needs to be stored. Pure.
#pragma once

#include "base/result.h"
#include "health/facts.h"
#include "migrate/places.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

enum class Stage {
    apart,    // neither follows the other
    follows,  // the target follows the source
    moved,    // the source follows the target
};
std::string_view stage_name(Stage stage);  // "apart", "follows", "moved"

struct Sides {
    std::string source, target;  // of each system the node at its top: the master, or who follows the other system
    Stage stage = Stage::apart;

    bool from_hosts = true;   // the source is named by its host; else the command line has it already
    Hint::Words to_instance;  // as of Places

    // Where who follows finds the other one, when that is a port of redisctl (doors.h).
    std::optional<net::HostPort> door = {};

    const std::string& master() const { return stage == Stage::moved ? target : source; }
    // "redisctl migrate VERB" with both, to paste.
    Hint line(std::string_view verb) const;
};

const fleet::Node& node_named(const failover::Facts& facts, const std::string& name);
bool is_among(const std::vector<std::string>& names, const std::string& name);

// Plain hosts do not say whose they are: those of `known` are the new system's, or without any the target and all
// behind it. Sentinels mix the two later.
void mark_new_hosts(failover::Facts& facts, const Sides& sides, const std::vector<std::string>& known);
// This node, and behind it all others of its system that answer.
std::vector<std::string> side_of(const failover::Facts& facts, const std::string& node);
// Only those others.
std::vector<std::string> replicas_of(const failover::Facts& facts, const std::string& node);

// A host that the user named may be any node of its system while the two are apart, and has to be its top later.
// Errors: refused, when one does not answer, or both are one node.
Result<Sides> sides_of(const failover::Facts& facts, const Places& places);

}  // namespace redisctl::migrate
