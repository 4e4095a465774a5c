#include "backup/recording/point_in_time.h"
#include "backup_store/aof_copy.h"
#include "backup_store/aof_set.h"
#include "backup_store/private_folder.h"
#include "base/reasons.h"
#include "base/text.h"
#include "commands/backup/restore_flags.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "report/consent.h"
#include "restore/load_aof.h"
#include "restore/replay_writes.h"
#include "restore/target.h"

#include <fmt/core.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

using backup::AofSet;
using backup::PrivateFolder;

struct RestoreAofOptions {
    RestoreOptions restore;
    std::vector<std::string> what;
    std::string work_dir, load_wait, until;
    std::optional<int64_t> before_flush;
    bool truncated = false, replay = false, skip_deletes = false;
};

class RestoreAof {
  public:
    RestoreAof(Context& context, const RestoreAofOptions& options)
        : context_(context), options_(options), restore_(options.restore) {}

    Result<ExitCode> run() {
        TRY(check_restore_options(restore_));
        if (options_.replay) return replay_writes();
        if (options_.skip_deletes)
            return fail(ErrorCode::usage, "--skip-deletes needs --replay",
                        "it filters the writes that `heal` has saved",
                        "to bring back deleted keys, use --until or --before-flush");
        TRY(read_duration(options_.load_wait, loading_.load_wait));
        if (options_.before_flush && !options_.until.empty())
            return fail(ErrorCode::usage, "--until and --before-flush cannot be used together");
        if (!options_.until.empty()) TRY(read_until());
        // Long before it is known where to: what is named must be there.
        TRY_ASSIGN(named_, backup::find_backups(context_, options_.what.front(),
                                                {restore_.dir, restore_.passphrase_file, "aof"}));
        if (named_.size() == 1) {
            TRY_ASSIGN(const AofSet set, backup::aof_set(named_.front()));
            if (restore_.dir.empty()) restore_.dir = set.above();
        }
        if (restore_.dir.empty()) restore_.dir = ".";
        restore_.words = words_again(named_.front());
        return restore_and_show(context_, restore_, [&](const RestorePlace& place) { return fetch(place); });
    }

  private:
    Result<ExitCode> replay_writes() {
        if (restore_.merge || restore_.replace_all || options_.truncated || !options_.until.empty())
            return fail(ErrorCode::usage, "--replay cannot be used with --merge, --replace-all, --truncated or --until",
                        "--replay sends the commands in the file unchanged");
        if (restore_.only_missing || !restore_.selection.flags().empty() || options_.before_flush)
            return fail(ErrorCode::usage,
                        "--replay cannot be used with --only-missing, --pattern, --db, --prefix or --before-flush",
                        "--replay sends the commands in the file unchanged");
        Console console(context_);
        const bool overrides_memory = std::ranges::count(restore_.overrides, "memory") > 0;
        const ReplayOptions replay{options_.what.front(), restore_.dir,     restore_.no_safety_backup,
                                   options_.skip_deletes, overrides_memory, restore_.passphrase_file};
        return console.ended(replay_saved_writes(context_, replay, console));
    }

    Result<void> read_until() {
        const std::string& text = options_.until;
        until_ = parse_int(text) ? parse_int(text) : parse_rfc3339(text);
        if (!until_ || *until_ <= 0 || *until_ > std::time(nullptr))
            return fail(ErrorCode::usage, fmt::format("--until: '{}' is not a time in the past", printable(text)),
                        "it must be RFC 3339 with a time zone, or Unix seconds", Hint::again("--until", rfc3339_now()));
        // Timestamps are whole seconds, and the rest of this second may have the write that is to be undone.
        if (text.find('.') != std::string::npos) --*until_;
        return {};
    }

    std::vector<std::string> words_again(const backup::Named& chosen) const {
        // "latest" may be another backup by then.
        const bool is_latest = options_.what.front() == "latest" && chosen.manifest;
        const std::string& what = is_latest ? chosen.manifest->id : options_.what.front();
        std::error_code failed;
        std::vector<std::string> words{std::filesystem::exists(what, failed) ? storage::absolute(what) : what};
        const auto add = [&](const char* flag, const std::string& value) {
            if (!value.empty()) words.insert(words.end(), {flag, value});
        };
        add("--until", options_.until);
        if (options_.before_flush) add("--before-flush", std::to_string(*options_.before_flush));
        add("--work-dir", options_.work_dir);
        add("--load-wait", options_.load_wait);
        if (options_.truncated) words.emplace_back("--truncated");
        return words;
    }

    Result<backup::Named> fetch(const RestorePlace& place) {
        TRY(might_be_done(place));
        TRY_ASSIGN(const backup::Named named, choose(place.state));
        restore_.words = words_again(named);
        TRY_ASSIGN(AofSet set, backup::aof_set(named));
        context_.output().progress(fmt::format("reading {}", printable(set.path)));
        TRY(backup::verify(set));
        TRY_ASSIGN(loading_.program, find_server_program(context_.environment(), restore_.server, set.notes));
        TRY(new_enough(loading_.program, set.notes));
        TRY(make_room(set));
        context_.output().progress(fmt::format("copying {}", printable(set.path)));
        loading_.truncated = options_.truncated;
        Result<backup::Named> loaded = copy_and_load(set);
        if (!loaded && loaded.error().reason == reasons::no_space)
            return fail(
                std::move(loaded).error().with_hint("free some space, or use another directory: --work-dir DIR"));
        TRY(loaded);
        context_.output().note(note_of(set));
        loaded->loaded = backup::LoadedAof{set.path, time_reached(set), warnings_of(set)};
        if (loaded->manifest) loaded->manifest->time = loaded->loaded->time;
        return loaded;
    }

    Result<backup::Named> choose(const InstanceState& state) const {
        TRY_ASSIGN(backup::Named chosen, backup_of(context_, state, named_));
        if (!until_ || !chosen.manifest) return chosen;
        const auto latest = std::ranges::find_if(named_, [&](const backup::Named& one) {
            return one.older && backup::is_named_after(one, *chosen.manifest);
        });
        return backup::recording_at(chosen, latest == named_.end() ? chosen : *latest, *until_);
    }

    Result<backup::Named> copy_and_load(const AofSet& set) {
        TRY_ASSIGN(copied_, backup::copy_for_server(set, loading_.folder, {until_, options_.before_flush}));
        return load_aof(context_, set, loading_);
    }

    // A delay matters only if writes arrived at its end.
    const backup::Delay* delay_of(const AofSet& set) const {
        const backup::Delay* delay = until_ && set.manifest ? backup::delay_at(*set.manifest, *until_) : nullptr;
        const bool has_writes =
            delay != nullptr && copied_.stopped_at && *copied_.stopped_at - 1 <= parse_rfc3339(delay->to);
        return has_writes ? delay : nullptr;
    }

    std::string time_reached(const AofSet& set) const {
        if (const backup::Delay* delay = delay_of(set)) return delay->from;
        if (copied_.stopped_at || (until_ && set.manifest)) return rfc3339(*until_);
        if (set.manifest && !copied_.stopped_at_flush) return set.manifest->end_time();
        return copied_.last_time ? rfc3339(*copied_.last_time) : "";
    }

    std::vector<Error> warnings_of(const AofSet& set) const {
        std::vector<Error> warnings;
        const auto warn = [&](const char* reason, std::string message, std::string hint = {}) {
            warnings.push_back({ErrorCode::conflict, std::move(message), {}, std::move(hint), reason});
        };
        const bool ends_later =
            copied_.stopped_at || (set.manifest && parse_rfc3339(set.manifest->end_time()) > until_);
        if (until_ && !ends_later)
            warn("UNTIL_NOT_REACHED",
                 fmt::format("the AOF ends at {}, so any later writes are missing", time_reached(set)));
        if (const backup::Delay* delay = delay_of(set))
            warn(
                "WRITES_DELAYED",
                fmt::format("the writes made from {} to {} were recorded late, so some are missing", delay->from,
                            delay->to),
                "to include all of them: " + Hint::again("--until", std::max(rfc3339(*copied_.stopped_at), delay->to)));
        if (copied_.is_truncated) warn("AOF_TRUNCATED", "the AOF's incomplete last command or transaction is missing");
        if (const auto writer = writer_of(set.notes); writer && writer->server != loading_.program.product)
            warn("OTHER_PRODUCT",
                 fmt::format("{} loaded an AOF of {}, and silently skips writes with options that it does not know",
                             loading_.program.full_name(), writer->server),
                 fmt::format("use {}-server: --server PATH", writer->server));
        if (relative_times(set))
            warn("TTLS_RESTARTED",
                 "the AOF was written by a Redis version before 7.0: TTLs set since the last AOF rewrite start over "
                 "when it is loaded");
        // Redis expires fields while it loads an AOF, before it reads the command that renews them. Valkey does not.
        if (copied_.has_field_expiry && loading_.program.product != "valkey")
            warn("FIELD_EXPIRY",
                 "a hash field that had an expiry may be missing or have a wrong value, because Redis applies an "
                 "earlier expiry while it loads an AOF",
                 "check the hashes that use HEXPIRE or HSETEX");
        return warnings;
    }

    // Such a server replicates relative expiry times unchanged, and converts them only for its own AOF (src/aof.c of
    // 6.2, feedAppendOnlyFile).
    static bool relative_times(const AofSet& set) {
        if (!set.manifest || set.manifest->server != "redis") return false;
        const std::string& version = set.manifest->server_version;
        return parse_int(version.substr(0, version.find('.'))).value_or(7) < 7;
    }

    // What would end it later, and is known before a server has loaded everything.
    Result<void> might_be_done(const RestorePlace& place) {
        const ChangeFlags& flags = context_.globals().change;
        if (flags.dry_run) return {};
        TRY(can_be_confirmed({place.state.ns, place.state.name, place.state.sentinel_master_name()}, flags.confirm));
        if (restore_.mode() != RestoreMode::into_empty) return {};
        Result<Holding> now = std::move(ask_holdings(context_, {&place.master}).front());
        TRY(now);
        const int64_t there = sum_of(now->keys);
        if (there == 0) return {};
        return fail(Error{ErrorCode::refused, fmt::format("{} is not empty", place.master.name),
                          fmt::format("it has {} keys", there), restore_modes_hint(restore_.selection), "NOT_EMPTY"});
    }

    // Needs twice the AOF's size: for a copy of it, and for the resulting RDB, which is rarely larger.
    Result<void> make_room(const AofSet& set) {
        const std::string above = backup::work_directory(context_.environment(), options_.work_dir);
        const uint64_t needed = 2 * set.bytes;
        TRY_ASSIGN(const uint64_t free, backup::free_bytes(above));
        if (free < needed)
            return fail(Error{ErrorCode::refused, fmt::format("not enough free space in {}", printable(above)),
                              fmt::format("{} are free, but {} are needed to copy and load the AOF", human_bytes(free),
                                          human_bytes(needed)),
                              "use another directory: --work-dir DIR", reasons::no_space});
        Result<PrivateFolder> made = PrivateFolder::create(above, "redisctl-restore-aof");
        if (!made) return fail(std::move(made).error().with_hint("use another directory: --work-dir DIR"));
        work_.emplace(std::move(*made));
        loading_.folder = work_->path();
        return {};
    }

    std::string note_of(const AofSet& set) const {
        std::string text = fmt::format("{} loaded {}", loading_.program.full_name(), printable(set.path));
        if (copied_.stopped_at_flush)
            return fmt::format("{} up to the write before flush {}", text, *options_.before_flush);
        if (!copied_.stopped_at) return text;
        return fmt::format("{} up to {}; writes made at or after {} are skipped", text, rfc3339(*until_),
                           rfc3339(*copied_.stopped_at));
    }

    Context& context_;
    const RestoreAofOptions& options_;
    RestoreOptions restore_;
    AofLoading loading_;
    std::optional<int64_t> until_;  // Unix seconds
    backup::AofContents copied_;
    std::vector<backup::Named> named_;
    std::optional<PrivateFolder> work_;  // until all is restored
};

}  // namespace

void bind_restore_aof(Spec& spec) {
    auto options = std::make_shared<RestoreAofOptions>();
    options->restore.command = "restore aof";
    spec.options = restore_options(options->restore);
    const std::vector<Option> own = {
        {"--until", "TIME", "Restore writes up to and including this second (RFC 3339 or Unix time)", &options->until},
        {"--before-flush", "N", "Stop before the Nth FLUSHALL, FLUSHDB or SWAPDB",
         AtLeast{1, &options->before_flush, 1}},
        {"--work-dir", "DIR", "Needs twice the AOF's size (default: $TMPDIR)", &options->work_dir},
        {"--load-wait", "DURATION", "Timeout for loading (default: 10m without progress)", &options->load_wait},
        {"--truncated", "", "Accept an AOF whose last command is truncated", &options->truncated},
        {"--replay", "", "Replay the divergent writes saved by `heal`", &options->replay},
        {"--skip-deletes", "", "With --replay: omit deletions, expiries and pops", &options->skip_deletes}};
    spec.options.insert(spec.options.end(), own.begin(), own.end());
    spec.positionals = {
        {"BACKUP", "Backup ID, 'latest', an AOF file or directory, or - for stdin", &options->what, true}};
    spec.examples = {"redisctl restore aof latest --before-flush 1 --only-missing --dry-run",
                     "redisctl restore aof /srv/redis/appendonlydir --until 2026-11-22T09:14:59Z --replace-all",
                     "redisctl restore aof appendonly.aof --server /opt/redis/bin/redis-server --confirm redis --json"};
    spec.run = [options](Context& context) { return RestoreAof(context, *options).run(); };
}

}  // namespace redisctl
