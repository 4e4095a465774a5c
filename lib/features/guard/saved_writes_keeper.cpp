#include "guard/saved_writes_keeper.h"

#include "base/sealed_name.h"
#include "base/text.h"
#include "changes/plan/journal.h"
#include "guard/saved_data.h"
#include "model/guard_timing.h"
#include "model/services.h"
#include "rules/saved_writes.h"
#include "storage/storage.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <system_error>

namespace redisctl::guard {

namespace {

constexpr Millis saved_writes_search_interval{3'600'000}, saved_writes_retry_interval{30'000};
// An empty file with this suffix marks a file as done, also for the next guard with the same volume.
constexpr const char* kept_suffix = ".kept";

bool is_named_after(const InstanceState& state, const std::string& path) {
    const auto names_it = [&](const NodeState& node) { return path.find(node.name) != std::string::npos; };
    return path.find(state.name) != std::string::npos || std::ranges::any_of(state.nodes, names_it);
}

std::set<std::filesystem::path> new_saved_files(const std::string& directory, const InstanceState& state) {
    std::set<std::filesystem::path> files;
    std::error_code failed;
    for (std::filesystem::recursive_directory_iterator entry(directory, failed), end; entry != end;
         entry.increment(failed)) {
        const std::filesystem::path& path = entry->path();
        if (path.extension() != ".rdb" && path.extension() != ".resp") continue;
        std::error_code unreadable;
        const bool is_done = std::filesystem::exists(path.string() + kept_suffix, unreadable);
        if (is_done || entry->file_size(unreadable) == 0) continue;
        if (is_named_after(state, path.lexically_relative(directory))) files.insert(path);
    }
    return files;
}

ActionRule announcement_rule(const std::string& path) {
    return {.key = "announce " + path,
            .subject = "saved-writes",
            .order = ActionRule::Order::report,
            .exclusion = ActionRule::Exclusion::not_needed,
            .evidence = ActionRule::Evidence::own_reads,
            .outdates_poll = false};
}

}  // namespace

void SavedWritesKeeper::search(const InstanceState& state) {
    if (!search_at_.passed()) return;
    search_at_ = Deadline::after(saved_writes_search_interval);
    const std::string journals = changes::journal_directory(io_.environment());
    remove_incomplete_saves(journals, state.names());
    for (const std::filesystem::path& file : new_saved_files(journals, state))
        if (std::ranges::count(files_, file) == 0) files_.push_back(file);
    if (!files_.empty()) return;
    for (const std::string& path : prune_saved_data(journals, state.names()))
        io_.messages().note(
            fmt::format("deleted {}, which was saved over {} days ago", path, saved_data_retention.count()));
}

void SavedWritesKeeper::on_poll(const InstanceState& state, Reconciliation& out) {
    for (const auto& [node, path] : hook_files_.find(io_, state, record_))
        out.actions.emplace_back(action::Prepared{announcement_rule(node), [this, &state, node = node, path = path] {
                                                      return finish_hook_files(state, node, path);
                                                  }});

    if (!files_.empty() && retry_at_.passed()) {
        const std::filesystem::path file = files_.front();
        const Result<bool> is_copied = advance_copy(file);
        const auto write = [this, &state, file] {
            if (const Result<void> done = finish(state, file); !done) fail_with(done.error());
            return Result<void>();
        };
        if (!is_copied) fail_with(is_copied.error());
        if (is_copied.value_or(false)) out.actions.emplace_back(action::Prepared{announcement_rule(file), write});
    }
    if (failure_) out.alarms.push_back({"saved-writes", *failure_});
}

void SavedWritesKeeper::warn_of_uncopied_files() {
    if (directory_.empty()) return;
    for (const std::filesystem::path& file : files_ | std::views::drop(is_copied_ ? 1 : 0))
        io_.messages().warn({ErrorCode::io, fmt::format("{} was not copied to {}", file.string(), directory_),
                             "the guard is stopping", "if the file still exists, a guard that starts there copies it",
                             "SAVE_NOT_COPIED"});
}

void SavedWritesKeeper::fail_with(const Error& why) {
    retry_at_ = Deadline::after(saved_writes_retry_interval);
    const std::string journals = changes::journal_directory(io_.environment());
    failure_ = {why.code, fmt::format("writes that are saved in {} could not be copied or announced", journals),
                why.cause.empty() ? why.message : why.message + ": " + why.cause,
                "fix the cause before the guard's pod is replaced; the guard keeps trying", "SAVE_NOT_COPIED"};
    // A person may have removed the file.
    std::error_code unreadable;
    if (std::filesystem::exists(files_.front(), unreadable) || unreadable) return;
    copy_.reset();
    files_.pop_front();
    is_copied_ = false;
    failure_.reset();
}

std::string SavedWritesKeeper::name_of_copy(const std::filesystem::path& file) {
    std::string name = file.lexically_relative(changes::journal_directory(io_.environment()));
    std::ranges::replace(name, '/', '-');
    return passphrase_file_.empty() ? name : name + sealed_suffix;
}

// Returns whether the file is where it belongs.
Result<bool> SavedWritesKeeper::advance_copy(const std::filesystem::path& file) {
    if (directory_.empty() || is_copied_) return true;
    if (!copy_) {
        TRY_ASSIGN(copy_, io_.start(job::Copy{file, directory_, name_of_copy(file), passphrase_file_}));
        copy_began_ = SteadyClock::now();
    }
    const std::optional<JobResult> result = copy_->poll();
    if (!result && SteadyClock::now() - copy_began_ >= timing::overdue_job)
        return fail(ErrorCode::timeout, fmt::format("the copy to {} has been running for over {} minutes", directory_,
                                                    timing::overdue_job.count()));
    if (!result) return false;
    copy_.reset();
    TRY(*result);
    is_copied_ = true;
    io_.messages().note(fmt::format("copied {} to {}", file.string(), storage::join(directory_, name_of_copy(file))));
    return true;
}

// Where a user finds the file. A path in a pod is as `kubectl cp` takes it.
Result<std::string> SavedWritesKeeper::place_of(const InstanceState& state, const std::filesystem::path& file) {
    std::string path = directory_.empty() ? file.string() : storage::join(directory_, name_of_copy(file));
    TRY_ASSIGN(const std::optional<OwnPod> pod, io_.own_pod());
    if (!pod || storage::is_url(directory_)) return path;
    return fmt::format("{}{}:{}", pod->ns == state.ns ? "" : pod->ns + "/", pod->name, path);
}

Result<void> SavedWritesKeeper::finish(const InstanceState& state, const std::filesystem::path& file) {
    TRY_ASSIGN(const std::string place, place_of(state, file));
    if (!is_marked_as_older_copy(file)) TRY(announce(state, place));
    TRY(storage::write_file(file.parent_path(), file.filename().string() + kept_suffix, ""));
    files_.pop_front();
    is_copied_ = false;
    failure_.reset();
    if (files_.empty()) expect_files();  // for the pruning
    return {};
}

// HookFiles repeats a node whose announcement has failed.
Result<void> SavedWritesKeeper::finish_hook_files(const InstanceState& state, const std::string& node,
                                                  const std::string& path) {
    if (!path.empty()) {
        if (!announce(state, path)) return {};
        io_.messages().note(fmt::format("the start hook has saved data that the master may lack in {}", path));
    }
    record_.nodes.at(node).replaced_at.reset();
    record_.nodes.at(node).succession.reset();
    return {};
}

Result<void> SavedWritesKeeper::announce(const InstanceState& state, const std::string& path) {
    for (const kube::Service* service : model::master_services(state)) {
        TRY_ASSIGN(kube::Service current, io_.client().service(service->meta.name));
        const std::string text =
            rules::with_saved_file(current.meta.annotations[rules::saved_writes_annotation], rfc3339_now(), path);
        TRY(io_.client().annotate(service->meta.name, {{rules::saved_writes_annotation, text}}));
    }
    return {};
}

}  // namespace redisctl::guard
