// Repairs save writes beside the journals, which may be on a volume that ends with the guard's pod. This copies each
// file to durable storage, and notes it on the master Services for `status`, as it does the files of start hooks.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "guard/alarms.h"
#include "guard/hook_files.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <filesystem>
#include <optional>
#include <string>
#include <utility>

namespace redisctl::guard {

class SavedWritesKeeper {
  public:
    // `directory`: of --save-dir; empty if the files stay where they are.
    SavedWritesKeeper(Context& context, std::string directory, model::GuardRecord& record)
        : context_(context), directory_(std::move(directory)), record_(record) {}

    // Call it after each poll. The alarm lasts until the files are copied.
    std::optional<Alarm> on_poll(const InstanceState& state);
    // Call it after a repair.
    void expect_files() { search_at_ = Deadline::after(Millis(0)); }

  private:
    Result<void> keep_all(const InstanceState& state);
    void announce_hook_files(const InstanceState& state);
    Result<std::string> copy(const InstanceState& state, const std::filesystem::path& file);
    Result<void> announce(const InstanceState& state, const std::string& path);

    Context& context_;
    const std::string directory_;
    model::GuardRecord& record_;
    HookFiles hook_files_;
    Deadline search_at_ = Deadline::after(Millis(0));
    std::optional<Alarm> alarm_;
};

}  // namespace redisctl::guard
