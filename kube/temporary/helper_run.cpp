#include "kube/temporary/helper_run.h"

#include "base/hint.h"
#include "base/json_parse.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/own_objects.h"
#include "kube/recorded_event.h"
#include "kube/request.h"
#include "kube/temporary/helper_job.h"
#include "kube/temporary/helper_resources.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <string_view>
#include <utility>

namespace redisctl::kube {

namespace {

using nlohmann::json;

constexpr Resource limit_range_resource{"", "v1", "limitranges"};
constexpr Millis helper_request_timeout{10'000}, admission_poll_interval{200};
// Without the Events, only the time tells that a pod was rejected.
constexpr Millis unexplained_admission_timeout{10'000};
constexpr const char *pod_rejected = "POD_REJECTED", *pod_not_started = "NOT_STARTED";

Result<json> list_for_helper(Client& client, const Resource& kind, const std::string& ns, const std::string& query) {
    TRY_ASSIGN(const std::string body,
               ask(client, list_question(kind, ns, query), Deadline::after(helper_request_timeout)));
    return parse_json<json>(body);
}

Error helper_rejection(const HelperRun& run, std::string_view cause, std::string hint) {
    return {ErrorCode::refused, fmt::format("the temporary pod was rejected in namespace {}", run.ns), printable(cause),
            std::move(hint), pod_rejected};
}

// The Job controller's next attempt passes: a new quota or namespace is not set up yet, or two pods raced for a quota.
bool is_transient_rejection(std::string_view message) {
    const auto says = [&](std::string_view words) { return message.find(words) != std::string_view::npos; };
    return says("status unknown for quota") || says("the object has been modified") ||
           says("serviceaccount \"default\" not found");
}

// Empty if no pod of the Job was rejected.
Result<std::string> read_rejection(Client& client, const HelperRun& run) {
    const std::string query = "?fieldSelector=" + url_escaped("reason=FailedCreate,involvedObject.uid=" + run.uid);
    TRY_ASSIGN(const json listed, list_for_helper(client, resource::events, run.ns, query));
    const json& items = list_at(listed, "items");
    return items.empty() ? std::string() : text_at(items.back(), "message");
}

// `unexplained_deadline` applies while the Events cannot be read.
Result<void> await_admission(Client& client, const HelperRun& run, Deadline deadline, Deadline unexplained_deadline) {
    Error late{ErrorCode::timeout, fmt::format("the temporary pod in namespace {} was not created", run.ns),
               "the Job controller has reported nothing", admission_hint(run.ns), pod_not_started};
    for (;;) {
        TRY_ASSIGN(const HelperPodState pod, read_helper_pod(client, run));
        if (pod.exists) return {};
        const Result<std::string> rejection = read_rejection(client, run);
        if (!rejection) {
            late.cause = "the reason is unknown: " + rejection.error().message;
            if (!rejection.error().hint.empty()) late.hint = rejection.error().hint;
            if (unexplained_deadline.passed()) return fail(late);
        } else if (is_transient_rejection(*rejection)) {
            late.cause = printable(*rejection);
        } else if (!rejection->empty()) {
            return fail(helper_rejection(run, *rejection, admission_hint(run.ns)));
        }
        if (deadline.passed()) return fail(late);
        TRY(client.loop().pause(Deadline::after(admission_poll_interval).earlier(deadline)));
    }
}

Result<void> create_helper_job(Client& client, const json& job, HelperRun& run) {
    TRY_ASSIGN(const std::string created, create_object(client, helper_jobs, run.ns, run.name, dumped(job),
                                                        Deadline::after(helper_request_timeout)));
    TRY_ASSIGN(const Meta meta, parse_meta(created));
    run.uid = meta.uid;
    run.created_at = SteadyClock::now();
    return {};
}

// A LimitRange says "minimum cpu usage per Container is …", or "cpu max limit to request ratio per Pod is …".
bool may_be_limit_range(const Error& error) {
    if (error.reason == pod_not_started) return true;
    const auto says = [&](std::string_view words) { return error.cause.find(words) != std::string::npos; };
    return error.reason == pod_rejected && (says(" usage per ") || says(" ratio per "));
}

HelperPodState helper_pod_state(const json& status) {
    HelperPodState pod;
    pod.exists = true;
    pod.ip = text_at(status, "podIP");
    for (const json& condition : list_at(status, "conditions")) {
        const bool holds = text_at(condition, "status") == "True";
        if (text_at(condition, "type") == "Ready") pod.ready = holds;
        if (text_at(condition, "type") == "PodScheduled" && !holds) pod.message = text_at(condition, "message");
    }
    for (const json& container : list_at(status, "containerStatuses")) {
        const json& state = member(container, "state");
        if (const json& waiting = member(state, "waiting"); waiting.is_object())
            pod.message = fmt::format("{}: {}", text_at(waiting, "reason"), text_at(waiting, "message"));
        if (const json& ended = member(state, "terminated"); ended.is_object()) {
            pod.exit_code = integer_at(ended, "exitCode");
            pod.message = text_at(ended, "message");
        }
    }
    return pod;
}

}  // namespace

Result<void> start_helper_job(Client& client, const json& job, HelperRun& run, Deadline deadline) {
    const Result<json> ranges = list_for_helper(client, limit_range_resource, run.ns, {});
    json small_job = job;
    json& resources = small_job["spec"]["template"]["spec"]["containers"][0]["resources"];
    resources = small_resources(ranges ? *ranges : json(), resources);
    TRY(create_helper_job(client, small_job, run));
    if (ranges) return await_admission(client, run, deadline, deadline);

    Result<void> admitted = await_admission(client, run, deadline, Deadline::after(unexplained_admission_timeout));
    if (admitted || deadline.passed() || !may_be_limit_range(admitted.error())) return admitted;
    TRY(delete_object(client, helper_jobs, run.ns, run.name, run.uid, Deadline::after(helper_request_timeout)));
    run.uid.clear();
    TRY(create_helper_job(client, job, run));
    Result<void> retried = await_admission(client, run, deadline, deadline);
    if (!retried && retried.error().reason == pod_rejected)
        retried.error().hint += "\nto let redisctl fit the pod to the LimitRanges, add this rule to your Role: " +
                                rbac_rule(access_to("list", limit_range_resource, run.ns, {}));
    return retried;
}

Result<HelperPodState> read_helper_pod(Client& client, const HelperRun& run) {
    const std::string query = "?labelSelector=" + url_escaped(fmt::format("{}={}", helper_label, run.operation));
    TRY_ASSIGN(const json listed, list_for_helper(client, resource::pods, run.ns, query));
    const auto is_job = [&](const json& owner) { return text_at(owner, "uid") == run.uid; };
    for (const json& pod : list_at(listed, "items")) {
        if (std::ranges::none_of(list_at(member(pod, "metadata"), "ownerReferences"), is_job)) continue;
        const json& status = member(pod, "status");
        const std::string reason = text_at(status, "reason");
        if (text_at(status, "phase") != "Failed" || reason.empty()) return helper_pod_state(status);
        return fail(helper_rejection(run, reason + ": " + text_at(status, "message"),
                                     Hint::kubectl("describe node", text_at(member(pod, "spec"), "nodeName"))));
    }
    HelperPodState missing;
    missing.message = "the Job has no pod";
    return missing;
}

std::string admission_hint(const std::string& ns) {
    return "check the namespace's quotas, limits and policy labels: " + Hint::kubectl("describe namespace", ns);
}

}  // namespace redisctl::kube
