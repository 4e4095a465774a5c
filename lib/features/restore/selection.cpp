#include "restore/selection.h"

#include "base/text.h"
#include "redis/key_pattern.h"
#include "redis/rdb_facts.h"
#include "session/staging_keys.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace redisctl {

namespace {

bool is_key_of_redisctl(std::string_view name) {
    if (!name.starts_with("redisctl:")) return false;
    return name == "redisctl:lock" || name == "redisctl:switch" || name == redis::restore_record_key ||
           name.starts_with(staging_key_prefix);
}

}  // namespace

bool KeySelection::has(const redis::RdbKey& key) const {
    if (database && std::cmp_not_equal(*database, key.database)) return false;
    if (is_key_of_redisctl(key.name)) return false;
    const auto matches = [&](const std::string& pattern) { return redis::matches_key_pattern(pattern, key.name); };
    return patterns.empty() || std::ranges::any_of(patterns, matches);
}

std::vector<std::string> KeySelection::flags() const {
    std::vector<std::string> words;
    for (const std::string& pattern : patterns) words.insert(words.end(), {"--pattern", pattern});
    if (database) words.insert(words.end(), {"--db", std::to_string(*database)});
    if (!prefix.empty()) words.insert(words.end(), {"--prefix", prefix});
    return words;
}

std::string KeySelection::id() const {
    std::string text;
    for (const std::string& word : flags()) text += url_escaped(word) + " ";
    return text;
}

}  // namespace redisctl
