#include "backup/aof_copy.h"
#include "backup/aof_set.h"
#include "backup/private_folder.h"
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
    bool truncated = false, replay = false;
};

class RestoreAof {
  public:
    RestoreAof(Context& context, const RestoreAofOptions& options)
        : context_(context), options_(options), restore_(options.restore) {}

    Result<ExitCode> run() {
        TRY(check_restore_options(restore_));
        if (options_.replay) return replay_writes();
        TRY(read_duration(options_.load_wait, loading_.load_wait));
        if (!options_.until.empty()) TRY(read_until());
        // Long before it is known where to: what is named must be there.
        TRY_ASSIGN(named_, backup::find_backups(context_, options_.what.front(),
                                                {restore_.dir, restore_.passphrase_file, "aof"}));
        TRY_ASSIGN(AofSet first, backup::aof_set(named_.front()));
        if (restore_.dir.empty()) restore_.dir = first.above();
        restore_.words = words_again();
        return restore_and_show(context_, restore_, [&](const RestorePlace& place) { return fetch(place); });
    }

  private:
    Result<ExitCode> replay_writes() {
        if (restore_.merge || restore_.replace_all || options_.truncated || !options_.until.empty())
            return fail(ErrorCode::usage, "--replay cannot be used with --merge, --replace-all, --truncated or --until",
                        "--replay sends the commands in the file unchanged");
        Console console(context_);
        return console.ended(replay_saved_writes(context_, options_.what.front(), console));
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

    std::vector<std::string> words_again() const {
        // "latest" may be another backup by then.
        const bool is_latest = options_.what.front() == "latest" && named_.size() == 1 && named_.front().manifest;
        const std::string& what = is_latest ? named_.front().manifest->id : options_.what.front();
        std::error_code failed;
        std::vector<std::string> words{std::filesystem::exists(what, failed) ? storage::absolute(what) : what};
        const auto add = [&](const char* flag, const std::string& value) {
            if (!value.empty()) words.insert(words.end(), {flag, value});
        };
        add("--until", options_.until);
        add("--work-dir", options_.work_dir);
        add("--load-wait", options_.load_wait);
        if (options_.truncated) words.emplace_back("--truncated");
        return words;
    }

    Result<backup::Named> fetch(const RestorePlace& place) {
        TRY(might_be_done(place));
        TRY_ASSIGN(const backup::Named named, backup_of(context_, place.instance, named_));
        TRY_ASSIGN(AofSet set, backup::aof_set(named));
        const bool of_valkey = set.manifest && set.manifest->server == "valkey";
        TRY_ASSIGN(loading_.program,
                   find_server_program(context_.environment(), restore_.server, of_valkey ? "valkey" : "redis"));
        context_.output().progress(fmt::format("reading {}", printable(set.path)));
        TRY(backup::verify(set));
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
        if (relative_times(set))
            context_.output().note(
                "the AOF was written by a Redis version before 7.0: TTLs set since the last AOF rewrite start over "
                "when it is loaded");
        return loaded;
    }

    Result<backup::Named> copy_and_load(const AofSet& set) {
        TRY_ASSIGN(left_out_from_, backup::copy_for_server(set, loading_.folder, until_));
        TRY_ASSIGN(backup::Named loaded, load_aof(context_, set, loading_));
        if (left_out_from_ && loaded.manifest) loaded.manifest->time = rfc3339(*until_);
        return loaded;
    }

    // What it sends to replicas is what it was told; for its own AOF it makes it an end in time (src/aof.c of 6.2,
    // feedAppendOnlyFile).
    static bool relative_times(const AofSet& set) {
        if (!set.manifest || set.manifest->server != "redis") return false;
        const std::string& version = set.manifest->server_version;
        return parse_int(version.substr(0, version.find('.'))).value_or(7) < 7;
    }

    // What would end it later, and is known before a server has loaded everything.
    Result<void> might_be_done(const RestorePlace& place) {
        const ChangeFlags& flags = context_.globals().change;
        if (flags.dry_run) return {};
        TRY(can_be_confirmed(place.picture.name, flags.confirm));
        if (restore_.merge || restore_.replace_all) return {};
        Result<Holding> now = std::move(ask_holdings(context_, {&place.master}).front());
        TRY(now);
        const int64_t there = sum_of(now->keys);
        if (there == 0) return {};
        return fail(Error{
            ErrorCode::refused, fmt::format("{} is not empty", place.master.name), fmt::format("it has {} keys", there),
            "use --merge to keep the keys that are not in the AOF, or --replace-all to delete them", "NOT_EMPTY"});
    }

    // Twice its size: its copy, and the RDB of it, which is smaller than what made it or not much larger.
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
        if (left_out_from_)
            return fmt::format("{} up to {}; writes made at or after {} are skipped", text, rfc3339(*until_),
                               rfc3339(*left_out_from_));
        if (until_) text += " in full: the AOF ends before the --until time, so any later writes are missing";
        if (set.manifest && set.manifest->aof)
            text += fmt::format(", including the writes made after its base file, up to {}",
                                printable(set.manifest->aof->time));
        return text;
    }

    Context& context_;
    const RestoreAofOptions& options_;
    RestoreOptions restore_;
    AofLoading loading_;
    std::optional<int64_t> until_, left_out_from_;  // Unix seconds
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
        {"--work-dir", "DIR", "Temporary directory; needs twice the AOF size (default: $TMPDIR)", &options->work_dir},
        {"--load-wait", "DURATION", "Timeout for loading the AOF (default: 30m)", &options->load_wait},
        {"--truncated", "", "Accept an AOF whose last command is truncated", &options->truncated},
        {"--replay", "", "Replay the divergent writes saved by `heal`", &options->replay}};
    spec.options.insert(spec.options.end(), own.begin(), own.end());
    spec.positionals = {
        {"BACKUP", "Backup ID, 'latest', an AOF file or directory, or - for stdin", &options->what, true}};
    spec.examples = {"redisctl restore aof 20261122T033000Z-1a2b3c4d --dir /var/backups/redis --dry-run",
                     "redisctl restore aof /srv/redis/appendonlydir --until 2026-11-22T09:14:59Z --replace-all",
                     "redisctl restore aof appendonly.aof --server /opt/redis/bin/redis-server --confirm redis --json"};
    spec.run = [options](Context& context) { return RestoreAof(context, *options).run(); };
}

}  // namespace redisctl
