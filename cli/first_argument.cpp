#include "cli/first_argument.h"

#include "cli/qualified_names.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace redisctl::cli {

namespace {

constexpr auto info_sections = std::to_array<std::string_view>(
    {"all", "clients", "cluster", "commandstats", "cpu", "default", "errorstats", "everything", "keysizes", "keyspace",
     "latencystats", "memory", "modules", "persistence", "replication", "sentinel", "server", "stats", "threads"});

bool is_value_of(const Positional& place, const std::string& word) {
    if (place.name == "PATTERN") return true;
    if (place.name == "SECTION") return std::ranges::count(info_sections, word) > 0;
    return std::ranges::count(place.choices, word) > 0;
}

}  // namespace

bool may_be_instance_argument(const std::vector<std::string>& arguments, const Spec& spec) {
    if (arguments.empty()) return false;
    const std::string& word = arguments.front();
    // A StatefulSet needs a Service, whose name is a DNS label that begins with a letter.
    if (!is_namespace_name(word) || word.front() < 'a') return false;

    const std::vector<Positional>& places = spec.positionals;
    const bool is_unlimited = !places.empty() && places.back().repeatable;
    if (!is_unlimited && arguments.size() > places.size()) return arguments.size() == places.size() + 1;
    return !places.front().required && !is_value_of(places.front(), word);
}

bool has_leading_qualified_name(const std::vector<std::string>& arguments, const Spec& spec) {
    const std::vector<Positional>& places = spec.positionals;
    if (places.empty() || places.back().repeatable || arguments.size() != places.size() + 1) return false;
    // "shop/redis-0 redis-1" are two nodes, and "backups/a.rdb backups/b.rdb" two files.
    const auto parts = split_qualified_name(arguments.front());
    return parts && is_namespace_name(parts->name) && !is_node_placeholder(places.front().name);
}

}  // namespace redisctl::cli
