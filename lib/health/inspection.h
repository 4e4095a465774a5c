// What the deep checks know of one process, Redis or Sentinel. Plain values; observe/ reads them.
#pragma once

#include "base/result.h"
#include "base/secret.h"
#include "net/certificate.h"
#include "redis/acl.h"
#include "redis/client_list.h"
#include "redis/info_fields.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::health {

struct CommandEntry {
    bool exists = false;  // false: renamed, disabled, or newer than the server
    bool writes = false, is_admin = false;
    std::vector<std::string> categories;
};

// What answers at the address that a node announces.
enum class AnnouncedAddress : uint8_t { unknown, itself, other_process, nothing };

struct Inspection {
    redis::InfoFields info;      // all sections
    redis::InfoFields settings;  // CONFIG GET or SENTINEL CONFIG GET, without passwords; empty if that is denied
    Secret link_password;        // masterauth, or a Sentinel's sentinel-pass
    std::string own_user;        // as whom redisctl is logged in; empty if it does not tell
    Result<redis::AclUsers> users;
    std::vector<redis::AclDenial> denials;
    std::vector<redis::ConnectedClient> clients;
    Result<std::set<std::string>> modules;
    // The commands that links need, and those that any node of the instance has run: "set", "config|rewrite".
    std::map<std::string, CommandEntry, std::less<>> commands;
    std::optional<int64_t> write_rate;  // replicated bytes per second; measured at least while a link is down
    std::optional<net::Validity> certificate;
    AnnouncedAddress announced = AnnouncedAddress::unknown;
    std::vector<std::string> log;  // recent lines of its container, if one of its links is in trouble

    std::string setting(std::string_view name) const { return redis::text_of(settings, name); }
    std::optional<int64_t> number(std::string_view name) const { return redis::count_of(settings, name); }
    std::optional<int64_t> counter(std::string_view field) const { return redis::count_of(info, field); }
    const redis::AclUser* user(std::string_view name) const;  // nullptr: missing, or the users are unknown
    // nullptr if it was not asked. A subcommand of a server before 7.0 has the entry of its command.
    const CommandEntry* command(std::string_view name) const;
};

// By the name of the node or Sentinel; only those that answered.
using Inspections = std::map<std::string, Inspection, std::less<>>;

}  // namespace redisctl::health
