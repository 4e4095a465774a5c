#include "harden/file_leftovers.h"

#include "base/hint.h"
#include "base/text.h"
#include "kube/pod_exec.h"
#include "runner/task_run.h"
#include "session/node_container.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string_view>
#include <utility>

namespace redisctl::harden {

namespace {

constexpr Millis file_listing_timeout{15'000}, file_deletion_timeout{60'000};

// Both take the data directory as $0. Only what the hooks write is listed, so any other file stays.
constexpr const char* list_hook_files = R"(cd "$0" || exit
for file in redisctl.pid redisctl/boot redisctl/history redisctl/master redisctl/pid redisctl/position \
  redisctl/history.new redisctl/position.new \
  redisctl/previous redisctl/saved redisctl/saved.[0-9] redisctl/source redisctl/start-hook.log redisctl/stop \
  redisctl/stop-hook.log redisctl/was-replica; do
  [ ! -e "$file" ] || echo "$file"
done)";
constexpr const char* delete_hook_files = R"(cd "$0" && rm -rf -- "$@" || exit
rmdir redisctl 2>/dev/null || true)";

// Returns the script's output.
Result<std::string> run_in_pod(Context& context, kube::ExecQuestion question, Millis timeout) {
    const std::string pod = question.pod;
    const Deadline deadline = Deadline::after(timeout);
    kube::PodExec script(*context.client(), std::move(question), deadline);
    TRY(context.loop().run([&] { return script.ended(); }, deadline));
    TRY_ASSIGN(const int exit_code, Result<int>(script.result()));
    if (exit_code == 0) return script.take_output();
    return fail(ErrorCode::server, fmt::format("sh exited with {} in pod {}", exit_code, pod),
                printable(trim(script.take_error_output())), Hint("shell", pod));
}

// The start hook keeps the files of a replica in saved.1. They are only an older copy.
bool may_have_unique_writes(std::string_view file) {
    return file.starts_with("redisctl/saved") && file != "redisctl/saved.1";
}

Error unknown_files(const std::string& pod, const Error& why) {
    return {why.code, fmt::format("the hooks' files stay in {}, if there are any: {}", pod, why.message), why.cause,
            why.hint, "HOOK_FILES_UNKNOWN"};
}

}  // namespace

Result<FileCleanup> plan_file_cleanup(Context& context, const InstanceState& state) {
    FileCleanup cleanup;
    for (const NodeState& node : state.nodes) {
        const kube::Pod* pod = pod_of(state, node);
        if (pod == nullptr) continue;
        // As in read_release(): `harden` assumes /data where CONFIG is disabled.
        const std::string* setting = node.find_setting("dir");
        const std::string directory = setting == nullptr || setting->empty() ? "/data" : *setting;
        kube::ExecQuestion question{
            node.ns, node.pod, container_of(*pod, node), {"sh", "-c", list_hook_files, directory}, false};
        const Result<std::string> listed = run_in_pod(context, question, file_listing_timeout);
        if (!listed && listed.error().code == ErrorCode::interrupted) return fail(listed.error());
        if (!listed) {
            cleanup.unread.push_back(unknown_files(node.pod, listed.error()));
            continue;
        }
        if (trim(*listed).empty()) continue;

        const std::vector<std::string_view> files = split(trim(*listed), '\n');
        question.command = {"sh", "-c", delete_hook_files, directory};
        for (const std::string_view file : files) {
            question.command.emplace_back(file);
            if (may_have_unique_writes(file))
                cleanup.saved.push_back(fmt::format("{}:{}/{}", node.pod, directory, file));
        }
        const auto remove = [&context, question](changes::TaskRun& run) -> Result<void> {
            run.mark_changed();
            TRY(run_in_pod(context, question, file_deletion_timeout));
            return {};
        };
        cleanup.tasks.push_back({.id = "delete-files-" + node.pod,
                                 .why = fmt::format("Delete the hooks' files in {} of {}.", directory, node.pod),
                                 .lines = {fmt::format("rm -rf {}", fmt::join(files, " "))},
                                 .node = node.name,
                                 .no_return = true,
                                 .run = remove});
    }
    return cleanup;
}

}  // namespace redisctl::harden
