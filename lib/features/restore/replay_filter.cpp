#include "restore/replay_filter.h"

#include "base/text.h"
#include "redis/replication_log.h"
#include "redis/request_text.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <span>
#include <utility>

namespace redisctl {

namespace {

using redis::CommandWords;

bool name_has_any(std::string_view name, std::initializer_list<std::string_view> parts) {
    return std::ranges::any_of(parts, [&](std::string_view part) { return name.find(part) != std::string_view::npos; });
}

// Such a command computes its destination from live keys, and deletes it if the result is empty.
bool replaces_destination(const std::string& name, const CommandWords& words) {
    if (name == "RESTORE" || words.size() < 3) return false;
    const auto sources = std::span(words).subspan(2);
    if (name.ends_with("UNIONSTORE")) return std::ranges::find(sources, words[1]) == sources.end();
    return name.ends_with("STORE") || name.starts_with("GEORADIUS") || name == "SORT" || name == "BITOP";
}

// Of XADD. Its options end at the entry's ID.
CommandWords without_trimming(CommandWords words) {
    for (size_t i = 2; i + 2 < words.size();) {
        const std::string option = upper(words[i]);
        if (option == "*" || option.find_first_of("0123456789") == 0) break;
        if (option == "MAXLEN" || option == "MINID" || option == "LIMIT") {
            const bool has_operator = words[i + 1] == "=" || words[i + 1] == "~";
            const auto first = words.begin() + static_cast<std::ptrdiff_t>(i);
            words.erase(first, first + (has_operator ? 3 : 2));
        } else {
            i++;
        }
    }
    return words;
}

// Parts of names also cover modules and later versions. XREADGROUP is replicated as XCLAIM and XGROUP SETID.
bool removes_data(const std::string& name, const CommandWords& words) {
    const bool has_subcommand = (name == "XGROUP" || name == "FUNCTION") && words.size() > 1;
    if (has_subcommand) return name_has_any(upper(words[1]), {"DEL", "DESTROY", "FLUSH", "SETID"});
    if (replaces_destination(name, words)) return true;
    return name_has_any(name, {"DEL", "UNLINK", "POP", "REM", "TRIM", "MOVE", "RENAME", "FLUSH", "SWAPDB", "XCLAIM",
                               "DROP", "CLEAR", "FORGET"});
}

// The absolute time that the command sets for its key, fields or members, in milliseconds.
std::optional<int64_t> expiry_set_by(const std::string& name, const CommandWords& words) {
    if (words.size() < 3) return std::nullopt;
    if (name.ends_with("PEXPIREAT")) return parse_int(words[2]);
    if (name == "EXPIREAT") return parse_int(std::string(words[2]) + "000");
    const bool adds_elements = name == "HSETEX" || name == "SADDEX";
    if (name != "SET" && name != "RESTORE" && !adds_elements) return std::nullopt;
    for (size_t i = adds_elements ? 2 : 3; i < words.size(); i++) {
        const std::string option = upper(words[i].substr(0, 8));
        if (option == "FIELDS" || option == "MEMBERS") break;
        if (option == "PXAT" && i + 1 < words.size()) return parse_int(words[i + 1]);
        if (option == "ABSTTL" && words[2] != "0") return parse_int(words[2]);
    }
    return std::nullopt;
}

class DeletionFilter {
  public:
    explicit DeletionFilter(int64_t now_ms) : now_ms_(now_ms) {}

    Result<FilteredWrites> run(std::string_view commands) {
        for (const auto pass : {&DeletionFilter::follow_keys, &DeletionFilter::filter}) {
            number_ = 0;
            database_ = "0";
            TRY(redis::for_each_command(commands, [&](const std::string& name, const CommandWords& words) {
                number_++;
                if (name == "SELECT") database_ = words.back();
                (this->*pass)(name, words);
            }));
        }
        return std::move(result_);
    }

  private:
    using Key = std::pair<std::string_view, std::string_view>;  // database and name

    // Of a key, at the end of the stream.
    struct Fate {
        size_t deleted_at = 0;  // the number of the command
        bool has_expired = false;
        bool is_shared = false;   // a command with several keys uses it, and needs its writes
        bool is_written = false;  // by the commands that were kept so far
    };

    bool sets_past_expiry(const std::string& name, const CommandWords& words) const {
        const std::optional<int64_t> expiry = expiry_set_by(name, words);
        return expiry && *expiry <= now_ms_;
    }

    void follow_keys(const std::string& name, const CommandWords& words) {
        const auto arguments = std::span(words).subspan(1);
        if (arguments.empty() || replaces_destination(name, words)) return;
        if (name == "DEL" || name == "UNLINK") {
            for (const std::string_view key : arguments) {
                Fate& fate = fates_[{database_, key}];
                fate.deleted_at = number_;
                fate.has_expired = false;
            }
        } else if (name == "SET" || name == "RESTORE" || name == "PERSIST" || name == "PEXPIREAT" ||
                   name == "EXPIREAT") {
            const bool keeps_expiry = words.size() > 3 && upper(words.back()) == "KEEPTTL";
            if (!keeps_expiry) fates_[{database_, arguments.front()}].has_expired = sets_past_expiry(name, words);
        } else if (name.starts_with("MSET") ||
                   name_has_any(name, {"STORE", "COPY", "MERGE", "BITOP", "SORT", "EVAL"})) {
            for (const std::string_view key : arguments) fates_[{database_, key}].is_shared = true;
        }
    }

    void filter(const std::string& name, const CommandWords& words) {
        const std::optional<std::string_view> first_key = redis::first_key_of(name, words);
        if (first_key && name != "SELECT")
            filter_write(name, words, {database_, *first_key});
        else if (removes_data(name, words))
            result_.deletions[name]++;
        else
            keep(words);
    }

    void filter_write(const std::string& name, const CommandWords& words, const Key& key) {
        Fate& fate = fates_[key];
        const bool is_gone = fate.has_expired || number_ < fate.deleted_at;
        const bool has_past_expiry = sets_past_expiry(name, words);
        // The current master may have renewed the key for longer.
        const bool expires_live_value = name_has_any(name, {"EXPIRE"}) && !fate.is_written;
        if (has_past_expiry && name == "SET" && !is_gone) {
            keep(std::span(words).first(3));  // a later command renews the expiry
            fate.is_written = true;
        } else if (has_past_expiry) {
            result_.deletions["expired " + name]++;
        } else if (removes_data(name, words) || expires_live_value) {
            result_.deletions[name]++;
            if (name.starts_with("RENAME") && fate.is_written) result_.keys_to_check.emplace(key.second);
        } else if (is_gone && !fate.is_shared) {
            result_.obsolete++;
        } else {
            const bool is_rebuilt = fate.deleted_at > 0 && !fate.is_written && name != "SET";
            if (is_rebuilt) result_.keys_to_check.emplace(key.second);
            fate.is_written = true;
            keep_write(name, words);
        }
    }

    void keep_write(const std::string& name, const CommandWords& words) {
        if (name.starts_with("MSET"))
            for (size_t i = 1; i < words.size(); i += 2) fates_[{database_, words[i]}].is_written = true;
        if (name == "COPY" && words.size() > 2) fates_[{database_, words[2]}].is_written = true;
        if (name != "XADD") return keep(words);
        const CommandWords entry = without_trimming(words);
        if (entry.size() < words.size()) result_.deletions["trim of XADD"]++;
        keep(entry);
    }

    void keep(std::span<const std::string_view> words) {
        redis::append_header(result_.text, '*', words.size());
        for (const std::string_view word : words) redis::append_word(result_.text, word);
    }

    const int64_t now_ms_;
    size_t number_ = 0;
    std::string_view database_;
    std::map<Key, Fate> fates_;
    FilteredWrites result_;
};

}  // namespace

Result<FilteredWrites> filter_deletions(std::string_view commands, int64_t now_ms) {
    return DeletionFilter(now_ms).run(commands);
}

}  // namespace redisctl
