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

// Parts of names also cover modules and later versions. XREADGROUP is replicated as XCLAIM and XGROUP SETID.
bool removes_data(const std::string& name, const CommandWords& words) {
    const bool has_subcommand = (name == "XGROUP" || name == "FUNCTION") && words.size() > 1;
    if (has_subcommand) return name_has_any(upper(words[1]), {"DEL", "DESTROY", "FLUSH", "SETID"});
    return name_has_any(name, {"DEL", "UNLINK", "POP", "REM", "TRIM", "MOVE", "RENAME", "FLUSH", "SWAPDB", "XCLAIM",
                               "DROP", "CLEAR", "FORGET"});
}

// The absolute time that the command sets for its key or fields, in milliseconds.
std::optional<int64_t> expiry_set_by(const std::string& name, const CommandWords& words) {
    if (words.size() < 3) return std::nullopt;
    if (name == "PEXPIREAT" || name == "HPEXPIREAT") return parse_int(words[2]);
    if (name == "EXPIREAT") return parse_int(std::string(words[2]) + "000");
    if (name != "SET" && name != "HSETEX" && name != "RESTORE") return std::nullopt;
    for (size_t i = name == "HSETEX" ? 2 : 3; i < words.size(); i++) {
        const std::string option = upper(words[i].substr(0, 7));
        if (option == "FIELDS") break;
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
    // Of a key, at the end of the stream.
    struct Fate {
        size_t deleted_at = 0;  // the number of the command
        bool has_expired = false;
        bool is_shared = false;  // a command with several keys uses it, and needs its writes
    };

    bool sets_past_expiry(const std::string& name, const CommandWords& words) const {
        const std::optional<int64_t> expiry = expiry_set_by(name, words);
        return expiry && *expiry <= now_ms_;
    }

    void follow_keys(const std::string& name, const CommandWords& words) {
        const auto arguments = std::span(words).subspan(1);
        if (arguments.empty()) return;
        if (name == "DEL" || name == "UNLINK") {
            for (const std::string_view key : arguments) {
                Fate& fate = fates_[{database_, key}];
                fate.deleted_at = number_;
                fate.has_expired = false;
            }
        } else if (name == "SET" || name == "RESTORE" || name == "PERSIST" || name == "PEXPIREAT" ||
                   name == "EXPIREAT") {
            const bool keeps_expiry = words.size() > 3 && upper(words.back()) == "KEEPTTL";
            if (!keeps_expiry) set_expired(arguments.front(), sets_past_expiry(name, words));
        } else if (name.starts_with("MSET") ||
                   name_has_any(name, {"STORE", "COPY", "MERGE", "BITOP", "SORT", "EVAL"})) {
            for (const std::string_view key : arguments) fates_[{database_, key}].is_shared = true;
        }
    }

    void set_expired(std::string_view key, bool has_expired) {
        if (has_expired || fates_.contains({database_, key})) fates_[{database_, key}].has_expired = has_expired;
    }

    Fate fate_of_key(const std::string& name, const CommandWords& words) const {
        const std::optional<std::string_view> key = redis::first_key_of(name, words);
        const auto found = key && name != "SELECT" ? fates_.find({database_, *key}) : fates_.end();
        return found == fates_.end() ? Fate{} : found->second;
    }

    void filter(const std::string& name, const CommandWords& words) {
        const Fate fate = fate_of_key(name, words);
        const bool is_gone = fate.has_expired || number_ < fate.deleted_at;
        const bool has_past_expiry = sets_past_expiry(name, words);
        if (has_past_expiry && name == "SET" && !is_gone)
            keep(std::span(words).first(3));  // a later command renews the expiry
        else if (has_past_expiry)
            result_.deletions["expired " + name]++;
        else if (removes_data(name, words))
            result_.deletions[name]++;
        else if (is_gone && !fate.is_shared)
            result_.obsolete++;
        else
            keep(words);
    }

    void keep(std::span<const std::string_view> words) {
        redis::append_header(result_.text, '*', words.size());
        for (const std::string_view word : words) redis::append_word(result_.text, word);
    }

    const int64_t now_ms_;
    size_t number_ = 0;
    std::string_view database_;
    std::map<std::pair<std::string_view, std::string_view>, Fate> fates_;  // by database and key
    FilteredWrites result_;
};

}  // namespace

Result<FilteredWrites> filter_deletions(std::string_view commands, int64_t now_ms) {
    return DeletionFilter(now_ms).run(commands);
}

}  // namespace redisctl
