// Saves are beside the journals, which may be on a volume that ends with the guard's pod. This has a job copy each file
// to durable storage, and notes it on the master Services for `status`, as it does the files of start hooks.
#pragma once

#include "guard/decision.h"
#include "guard/guard_io.h"
#include "guard/hook_files.h"
#include "guard/options.h"

#include <deque>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

namespace redisctl::guard {

class SavedWritesKeeper {
  public:
    SavedWritesKeeper(GuardIo& io, const GuardOptions& options, model::GuardRecord& record)
        : io_(io), directory_(options.save_directory), passphrase_file_(options.passphrase_file), record_(record) {}

    // Call it at each poll. The alarm lasts until the files are copied. The actions refer to `state`.
    void on_poll(const InstanceState& state, Reconciliation& out);
    // Looks for new files, and deletes incomplete ones, if that is due. Do not call it while a save is running.
    void search(const InstanceState& state);
    void expect_files() { search_at_ = Deadline::after(Millis(0)); }
    // Whether a file is being copied or announced, and has not failed so far.
    bool is_busy() const { return !files_.empty() && !failure_; }
    // Call it when the guard stops, because the files may end with its pod.
    void warn_of_uncopied_files();

  private:
    Result<bool> advance_copy(const std::filesystem::path& file);
    Result<std::string> place_of(const InstanceState& state, const std::filesystem::path& file);
    std::string name_of_copy(const std::filesystem::path& file);
    Result<void> finish(const InstanceState& state, const std::filesystem::path& file);
    Result<void> finish_hook_files(const InstanceState& state, const std::string& node, const std::string& path);
    Result<void> announce(const InstanceState& state, const std::string& path);
    void fail_with(const Error& why);

    GuardIo& io_;
    const std::string directory_;  // empty if the files stay where they are
    const std::string passphrase_file_;
    model::GuardRecord& record_;
    HookFiles hook_files_;
    std::deque<std::filesystem::path> files_;  // the first one is being handled
    std::unique_ptr<Job> copy_;
    TimePoint copy_began_;
    bool is_copied_ = false;
    Deadline search_at_ = Deadline::after(Millis(0)), retry_at_ = search_at_;
    std::optional<Error> failure_;
};

}  // namespace redisctl::guard
