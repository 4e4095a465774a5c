#include "client_config/haproxy_check.h"

#include "base/shell_words.h"
#include "client_config/haproxy_match.h"
#include "client_config/haproxy_names.h"
#include "client_config/upstream_from_instance.h"
#include "commands/command.h"
#include "kube/login/local_file.h"
#include "observe/observe.h"
#include "report/answer.h"
#include "report/fields.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>

namespace redisctl {

namespace {

constexpr size_t kMaxBytes = 1u << 20;

struct HaproxyCheckOptions {
    std::vector<std::string> file;
    bool offline = false;
};

using MatchedServer = std::pair<clients::HaproxyServer, std::string>;  // with its node

void matched_server_fields(Fields& out, const MatchedServer& matched) {
    const auto& [server, node] = matched;
    out.add("name", server.name);
    out.add("line", server.line);
    out.add("address", clients::address_text(server), "address as written in the file");
    out.text_or_null("node", node, "the node with this address; null if there is none, or if it is unknown");
}

void backend_fields(Fields& out, const clients::HaproxyJudged& judged) {
    const clients::HaproxyBackend& backend = or_empty(judged.backend);
    std::vector<MatchedServer> servers;
    std::string nodes;
    for (size_t i = 0; i < backend.servers.size(); i++) {
        const std::string& node = judged.nodes[i];
        servers.emplace_back(backend.servers[i], node);
        if (!node.empty()) nodes += (nodes.empty() ? "" : ",") + node;
    }
    out.add("name", backend.name).column("BACKEND");
    out.add("line", backend.line).column("LINE");
    out.one_of("lets", clients::lets_name(judged.lets), {"master", "replicas", "all", "none", "unknown"})
        .column("ROUTES-TO");
    out.list("servers", matched_server_fields, servers);
    out.extra_column(output::numbers("SERVERS"), servers.size());
    out.extra_column({"NODES"}, nodes);
}

void haproxy_problem_fields(Fields& out, const clients::HaproxyProblem& problem) {
    out.add("code", problem.code);
    out.one_of("severity", severity_name(problem.severity), {"info", "warning", "critical"});
    out.add("line", problem.line);
    out.text_or_null("backend", problem.backend);
    out.text_or_null("server", problem.server, "null if the finding applies to the whole backend");
    out.add("message", problem.message);
    out.text_or_null("cause", problem.cause);
    out.text_or_null("hint", problem.hint);
}

void haproxy_check_fields(Fields& out, const std::string& file, const clients::Upstream& upstream,
                          const clients::HaproxyVerdict& verdict) {
    out.text_or_null("instance", upstream.name, "null with --offline");
    out.text_or_null("namespace", upstream.ns);
    out.add("file", file);
    out.list("backends", backend_fields, verdict.backends);
    out.list("problems", haproxy_problem_fields, verdict.problems);
}

// A mistake is usually repeated for each server and backend, so text output states each kind once.
void add_haproxy_findings(output::Document& document, const std::string& file, const std::string& instance,
                          const std::vector<clients::HaproxyProblem>& problems) {
    std::vector<Finding> all, summary;
    for (const clients::HaproxyProblem& problem : problems) {
        std::string message = fmt::format("{}:{}: {}", file, problem.line, problem.message);
        if (!problem.cause.empty()) message += ": " + problem.cause;
        all.push_back({problem.code, problem.severity, instance, "", message, problem.hint});
        const auto first = std::ranges::find_if(summary, [&](const Finding& earlier) {
            return earlier.code == problem.code && earlier.severity == problem.severity;
        });
        if (first == summary.end())
            summary.push_back(all.back());
        else if (first->folded.empty())
            first->folded.push_back(fmt::format("more of this kind (-v shows each): line {}", problem.line));
        else
            first->folded.back() += fmt::format(", {}", problem.line);
    }
    document.add_findings(all, summary);
}

Result<ExitCode> run(Context& context, const HaproxyCheckOptions& options) {
    const std::string& file = options.file.front();
    auto content = kube::read_local_file(file, kMaxBytes);
    if (!content) {
        content.error().code = ErrorCode::usage;
        return fail(std::move(content).error());
    }
    auto sections = clients::parse_haproxy(*content);
    if (!sections) {
        sections.error().message = fmt::format("{}: {}", printable(file), sections.error().message);
        return fail(std::move(sections).error().with_hint(fmt::format("haproxy -c -f {}", shell_word(file))));
    }
    const std::vector<clients::HaproxyBackend> backends = clients::haproxy_backends(*sections);

    Observation seen;
    std::optional<clients::Upstream> upstream;
    if (!options.offline) {
        context.needs_own_addresses = true;
        TRY_ASSIGN(seen, observe::observe(context, {.scope = observe::Scope::one}));
        upstream = upstream_of(context, seen, 0);
        clients::resolve_server_names(backends, *upstream);
        add_server_rules(context, seen.state(), backends, *upstream);
    }
    const clients::HaproxyVerdict verdict = clients::check_haproxy(backends, upstream);

    output::Document document("HaproxyCheck", context.kube_context());
    const std::string instance = upstream ? upstream->full_name() : std::string();
    for (const InstanceState& state : seen.instances) add_node_errors(document, state);
    document.add_item(fields_of(haproxy_check_fields, file, or_empty(upstream), verdict).json);
    document.add_table(tabulate(file, backend_fields, verdict.backends));
    for (const clients::HaproxyJudged& judged : verdict.backends) document.add_name(judged.backend->name);
    add_haproxy_findings(document, file, instance, verdict.problems);
    TRY(context.output().print(document));
    Answered answered = count_answers(seen);
    // The file was checked, even if no server responded.
    if (answered.yes == 0 && answered.no == 0) answered.yes = 1;
    return judged(answered, document.findings(), context.globals());
}

}  // namespace

void bind_haproxy_check(Spec& spec) {
    auto options = std::make_shared<HaproxyCheckOptions>();
    spec.options = {{"--offline", "", "Check only the file, without connecting to any server", &options->offline}};
    spec.positionals = {{"FILE", "The haproxy.cfg to check", &options->file, true}};
    spec.examples = {"redisctl haproxy check /etc/haproxy/haproxy.cfg",
                     "redisctl haproxy check haproxy.cfg --offline --fail-on warning"};
    spec.documents = {{"HaproxyCheck", {schema_of<haproxy_check_fields>}}};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
