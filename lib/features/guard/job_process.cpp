#include "guard/job_process.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/platform.h"
#include "base/text.h"
#include "observe/roles.h"
#include "output/output.h"
#include "redis/info_fields.h"
#include "runner/data_replacement.h"
#include "runner/own_process.h"
#include "storage/file.h"
#include "storage/storage.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <filesystem>
#include <system_error>
#include <utility>

namespace redisctl::guard {

namespace {

constexpr const char* job_variable = "REDISCTL_GUARD_JOB";

Json job_request_json(const JobRequest& request) {
    if (const auto* save = std::get_if<job::Save>(&request))
        return {{"node", save->node}, {"master", save->master}, {"directory", save->directory}};
    if (const auto* copy = std::get_if<job::Copy>(&request))
        return {{"file", copy->file},
                {"name", copy->name},
                {"directory", copy->directory},
                {"passphraseFile", copy->passphrase_file}};
    return {{"directory", std::get<job::CheckStore>(request).directory}};
}

Json job_result_json(const JobResult& result) {
    if (result) return {{"saved", changes::to_json(*result)}};
    const Error& error = result.error();
    return {{"code", static_cast<int>(error.code)},
            {"message", error.message},
            {"cause", error.cause},
            {"hint", error.hint},
            {"reason", error.reason}};
}

JobResult read_job_result(const changes::OwnProcess::Exit& exit) {
    const Json result = parse_json(exit.output);
    constexpr const char* no_result = "a child process of the guard ended without a result";
    if (exit.signal != 0)
        return fail(ErrorCode::io, no_result, fmt::format("it was killed by signal {}", exit.signal),
                    "if that repeats, raise the memory limit of the guard's pod");
    if (!exit.has_succeeded || !result.is_object())
        return fail(ErrorCode::io, no_result, std::string(trim(exit.errors)));
    if (auto saved = changes::divergent_writes_from_json(result.value("saved", Json()))) return std::move(*saved);
    return fail(Error{static_cast<ErrorCode>(integer_at(result, "code")), text_at(result, "message"),
                      text_at(result, "cause"), text_at(result, "hint"), text_at(result, "reason")});
}

class JobProcess final : public Job {
  public:
    explicit JobProcess(std::unique_ptr<changes::OwnProcess> process) : process_(std::move(process)) {}
    JobProcess(const JobProcess&) = delete;
    JobProcess& operator=(const JobProcess&) = delete;
    ~JobProcess() override {
        if (process_) process_->kill();
    }

    std::optional<JobResult> poll() override {
        const std::optional<changes::OwnProcess::Exit> exit = process_->poll();
        if (!exit) return std::nullopt;
        process_.reset();
        return read_job_result(*exit);
    }

  private:
    std::unique_ptr<changes::OwnProcess> process_;
};

// A writable replica's own writes are in no backlog.
bool may_have_been_writable_replica(Context& context, const NodeState& node) {
    const std::vector<fleet::Call> calls{{&node, {{"CONFIG", "GET", "replica-read-only"}}}};
    const Result<std::vector<redis::Value>> replies = context.ask(calls).front().replies;
    return !replies || redis::config_get_value(replies->front()) != "yes";
}

JobResult run_save_job(Context& context, const job::Save& save) {
    TRY_ASSIGN(const Observation seen, observe::roles_of_one(context));
    const NodeState* node = seen.state().node(save.node);
    const bool is_whole = node != nullptr && may_have_been_writable_replica(context, *node);
    return changes::save_second_master(context, seen.state(), save.node, save.master, save.directory, is_whole);
}

Result<void> run_copy_job(Context& context, const job::Copy& copy) {
    TRY_ASSIGN(const auto store, storage::storage_for(copy.directory, context.environment(), &context.loop()));
    if (copy.file.empty()) return store->check_writable(copy.directory);
    TRY_ASSIGN(const storage::Encoding encoding, storage::encoding_with(copy.passphrase_file));
    TRY_ASSIGN(auto upload, store->create(copy.directory, copy.name));
    upload->conserve_memory();
    storage::FileWriter writer(std::move(upload), encoding);
    std::error_code unreadable;
    if (const uintmax_t size = std::filesystem::file_size(copy.file, unreadable); !unreadable) writer.expect_size(size);
    TRY(storage::local_storage()->read(copy.file, [&](std::string_view bytes) { return writer.write(bytes); }));
    TRY(writer.finish());
    return writer.commit();
}

JobResult run_requested_job(Context& context, const Json& request) {
    const std::string directory = text_at(request, "directory");
    if (request.contains("node"))
        return run_save_job(context, {text_at(request, "node"), text_at(request, "master"), directory});
    TRY(run_copy_job(
        context, {text_at(request, "file"), directory, text_at(request, "name"), text_at(request, "passphraseFile")}));
    return {};
}

}  // namespace

Result<std::unique_ptr<Job>> start_job(const Context& context, const fleet::InstanceResources& instance,
                                       const JobRequest& request) {
    const std::string text = job_request_json(request).dump(-1, ' ', false, Json::error_handler_t::replace);
    TRY_ASSIGN(auto process,
               changes::OwnProcess::start(context, instance, {"guard"}, fmt::format("{}={}", job_variable, text)));
    return std::make_unique<JobProcess>(std::move(process));
}

bool is_job_process(const Environment& environment) {
    return environment(job_variable).has_value();
}

Result<void> run_job(Context& context) {
    platform::die_with_parent();
    // The stop hook waits for the name "guard", and a switch for that of an operation.
    context.begin_operation("guard-job");
    const Json request = parse_json(context.environment()(job_variable).value_or(""));
    if (!request.is_object())
        return fail(ErrorCode::usage, fmt::format("{} is set", job_variable),
                    "only a guard sets it, for its child processes", fmt::format("unset {}", job_variable));
    return context.output().print_line(job_result_json(run_requested_job(context, request)));
}

}  // namespace redisctl::guard
