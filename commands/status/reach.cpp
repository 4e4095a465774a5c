#include "base/input_text.h"
#include "base/text.h"
#include "base/time.h"
#include "client_config/upstream_from_instance.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "commands/status/reach_job.h"
#include "observe/roles.h"
#include "report/answer.h"
#include "report/fields.h"
#include "runner/read_only.h"
#include "session/node_container.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <set>

namespace redisctl {

namespace {

struct ReachOptions {
    std::string from, image;
    Millis wait{60'000};
    std::vector<std::string> labels;
};

// Returns the image of a running Redis: the cluster has already pulled it, and it contains redis-cli.
std::string image_of(const InstanceState& state) {
    for (const NodeState& node : state.nodes)
        if (const kube::Pod* pod = pod_of(state, node)) {
            const std::string name = container_of(*pod, node);
            for (const kube::Container& container : pod->containers)
                if (container.name == name) return container.image;
        }
    return {};
}

// redisctl has already read this file for its own connections, so a pipe is empty by now.
Result<std::string> text_for_client(const std::string& file, std::string_view flag) {
    if (file.empty())
        return fail(ErrorCode::refused, "the servers require a client certificate", "none was given",
                    "--cert FILE --key FILE");
    TRY_ASSIGN(std::string text, text_of_file(file));
    if (text.empty())
        return fail(ErrorCode::usage, fmt::format("{}: {} is empty", flag, printable(file)), {},
                    "the reach command reads the file twice, so pass a regular file, not a pipe");
    return text;
}

// The CAs that redisctl's own connections trust. Empty if one of them has none, or verifies nothing.
std::string ca_for_client(Context& context, const InstanceState& state) {
    constexpr size_t largest_variable = 120'000;  // Linux starts no program with one of 128 KiB
    std::set<std::string> authorities;
    for (const auto* process : state.processes()) {
        const std::optional<net::TlsOptions> tls = context.tls(*process);
        if (!tls) continue;
        if (tls->insecure || tls->ca_pem.empty()) return {};
        authorities.insert(tls->ca_pem);
    }
    const std::string all = fmt::to_string(fmt::join(authorities, "\n"));
    return all.size() > largest_variable ? std::string() : all;
}

std::string_view tls_verification(const ReachRequest& request) {
    if (!request.tls && !request.sentinel_tls) return {};
    return request.ca.empty() ? "none" : "chain";
}

void note_tls_verification(output::Messages& messages, const ReachRequest& request) {
    if (tls_verification(request) == "chain")
        messages.note("the test client verifies certificates against the CA, but not the host names in them");
    if (tls_verification(request) == "none")
        messages.note("the test client does not verify certificates",
                      "to verify them, give only the servers' CA with --cacert FILE, without --insecure");
}

Result<ReachRequest> request_of(Context& context, const Observation& seen, const ReachOptions& options) {
    const InstanceState& state = seen.state();
    const clients::Upstream upstream = upstream_of(context, seen, 0);
    const clients::Access access = clients::client_settings(upstream, {}).access;
    ReachRequest request;
    request.ns = options.from.empty() ? state.ns : options.from;
    request.image = options.image.empty() ? image_of(state) : options.image;
    request.in_other_namespace = request.ns != state.ns;
    if (const kube::Pod* pod = state.nodes.empty() ? nullptr : pod_of(state, state.nodes.front()))
        request.model = kube::read_model_pod(*context.client(), *pod, container_of(*pod, state.nodes.front()));
    request.labels = options.labels;
    request.targets = clients::reach_targets(access);
    request.master_name = access.master_name;
    request.user = access.user;
    request.sentinel_user = access.sentinel_user;
    request.tls = access.tls;
    request.sentinel_tls = access.sentinel_tls;
    request.ca = ca_for_client(context, state);
    if (upstream.redis.login && upstream.redis.read) request.password = upstream.redis.login->password;
    if (upstream.sentinel.login && upstream.sentinel.read)
        request.sentinel_password = upstream.sentinel.login->password;
    if (request.targets.empty())
        return fail(ErrorCode::not_found, fmt::format("{} has no address that clients could use", state.full_name()),
                    "no Service or node address routes to the master", Hint("uri"));
    // Without any handshake, the need for a client certificate is only a guess.
    const bool has_only_errors = !state.nodes.empty() && std::ranges::all_of(state.nodes, &NodeState::error);
    if (access.client_certificate && has_only_errors && context.globals().cert.empty())
        return fail(*state.nodes.front().error());
    if (access.client_certificate) {
        TRY_ASSIGN(request.certificate, text_for_client(context.globals().cert, "--cert"));
        TRY_ASSIGN(std::string key, text_for_client(context.globals().key, "--key"));
        request.certificate_key = Secret(std::move(key));
    }
    if (request.image.empty())
        return fail(ErrorCode::not_found, "cannot find an image with redis-cli", "no Redis pod was found",
                    Hint::again("--image", "redis:7"));
    return request;
}

using ReachAttempt = std::pair<clients::ReachTarget, clients::Reached>;

void reach_attempt_fields(Fields& out, const ReachAttempt& attempt) {
    const auto& [target, reached] = attempt;
    const bool ok = reached.failed.empty();
    out.add("address", net::to_string(target.address), "host:port").column("ADDRESS");
    out.one_of("for", target.use, {"writes", "reads", "sentinel"}).column("FOR");
    out.add("reached", ok).column("REACHED", {ok ? "yes" : "NO", ok ? output::Tone::good : output::Tone::bad});
    out.text_or_null("failedAt", reached.failed, "name, connection, tls, login, role or client").column("FAILED-AT");
    out.add("says", reached.says).column("DETAILS");
}

void reach_fields(Fields& out, const InstanceState& instance, const ReachRequest& request,
                  const std::vector<ReachAttempt>& attempts) {
    out.add("instance", instance.name);
    out.add("namespace", instance.ns);
    out.add("from", request.ns, "namespace that the client ran in");
    out.text_or_null("tlsVerification", tls_verification(request),
                     "chain (but no host name) or none; null without TLS");
    out.list("addresses", reach_attempt_fields, attempts);
}

Result<ExitCode> run(Context& context, const ReachOptions& options) {
    TRY(changes::changes_allowed(context.environment()));
    TRY(require_kubernetes(context, "reach",
                           "run this where the application runs: " + Hint("ping", "--host", "HOST:PORT")));
    for (const std::string& label : options.labels)
        if (label.find('=') == std::string::npos || label.starts_with("="))
            return fail(ErrorCode::usage, fmt::format("--label: invalid label '{}'", printable(label)), {},
                        Hint::again("--label", "app=shop"));
    context.begin_operation("reach");
    TRY_ASSIGN(const Observation seen, observe::roles_of_one(context));
    const InstanceState& state = seen.state();
    TRY_ASSIGN(const ReachRequest request, request_of(context, seen, options));
    note_tls_verification(context.messages(), request);
    TRY_ASSIGN(const std::vector<std::string> said, ask_from(context, request, Deadline::after(options.wait)));

    output::Document document("Reach", context.kube_context());
    std::vector<ReachAttempt> attempts;
    for (size_t i = 0; i < request.targets.size(); i++) {
        const clients::ReachTarget& target = request.targets[i];
        const clients::Reached reached = clients::judge_reach(target, said[i]);
        const std::string address = net::to_string(target.address);
        attempts.emplace_back(target, reached);
        document.add_name(address);
        if (!reached.failed.empty())
            document.add_finding(
                {"CLIENTS_CANNOT_REACH", Severity::critical, state.full_name(), "",
                 fmt::format("clients in namespace {} cannot reach {}: {}", request.ns, address, reached.says),
                 reached.hint});
    }
    document.add_item(fields_of(reach_fields, state, request, attempts).json);
    document.add_table(
        tabulate(fmt::format("{} from namespace {}", state.full_name(), request.ns), reach_attempt_fields, attempts));
    return print_judged(context, document, seen);
}

}  // namespace

void bind_reach(Spec& spec) {
    auto options = std::make_shared<ReachOptions>();
    spec.options = {
        {"--from-namespace,--from", "NAMESPACE", "Namespace of the application (default: the instance's)",
         &options->from},
        {"--label", "KEY=VALUE", "Label of the application's pods, for NetworkPolicies (repeatable)", &options->labels},
        {"--image", "IMAGE", "Image with sh and redis-cli (default: that of the Redis pods)", &options->image},
        {"--wait", "DURATION", "Timeout for the pod to start and finish (default: 60s)", &options->wait}};
    spec.examples = {"redisctl reach --instance redis --from-namespace shop",
                     "redisctl reach --instance redis --from-namespace shop --label app=checkout"};
    spec.documents = {{"Reach", {schema_of<reach_fields>}}};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
