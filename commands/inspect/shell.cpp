#include "base/reasons.h"
#include "commands/command.h"
#include "commands/inspect/shell_session.h"
#include "observe/observe.h"
#include "report/console.h"
#include "session/node_container.h"
#include "session/node_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <sys/stat.h>

#include <algorithm>
#include <memory>

#include <unistd.h>

namespace redisctl {

namespace {

// bash where there is one, and nothing is said where there is none.
const std::vector<std::string> kUsualShell{"sh", "-c", "command -v bash >/dev/null && exec bash || exec sh"};

struct ShellOptions {
    std::vector<std::string> node, command;
    std::string container;
};

std::string kubectl_exec(const kube::ExecQuestion& question) {
    Hint exec = Hint::kubectl("exec", "-n", question.ns);
    if (question.terminal || question.input) exec = exec.with(question.terminal ? "-it" : "-i");
    return exec.with(question.pod, "-c", question.container, "--", question.command);
}

// Then the command is given no input at all, and a server that cannot close one need not.
bool is_nothing(int fd) {
    struct stat input {}, nothing {};
    return ::fstat(fd, &input) == 0 && ::stat("/dev/null", &nothing) == 0 && input.st_rdev == nothing.st_rdev &&
           S_ISCHR(input.st_mode);
}

class Shell {
  public:
    Shell(Context& context, const ShellOptions& options) : context_(context), options_(options) {}

    Result<ExitCode> run() {
        TRY(check_flags());
        TRY(choose_node());
        TRY_ASSIGN(const kube::ExecQuestion question, question_for());
        if (context_.globals().change.dry_run) return show(question);
        TRY(check_running(question));
        Console console(context_);
        TRY(console.agree(instance_.substr(instance_.find('/') + 1), {.is_implied = true, .ns = node_.ns}));
        TRY(console.may_continue(kubectl_exec(question)));
        context_.output().detail(kubectl_exec(question));
        Result<int> ended = run_shell_session(context_.loop(), *context_.client(), context_.output(), question);
        if (ended) return static_cast<ExitCode>(*ended);
        Error error = std::move(ended).error();
        if (error.reason == reasons::no_such_program)
            error.hint = !options_.command.empty()
                             ? Hint("shell", node_.name) + ", to see which programs are available"
                             : "if the image has no shell: " + Hint::kubectl("debug", "-n", question.ns, "-it",
                                                                             question.pod, "--image=busybox",
                                                                             "--target=" + question.container);
        return fail(std::move(error));
    }

  private:
    Result<void> check_flags() const {
        const Globals& globals = context_.globals();
        if (output::is_document(context_.output().settings().format) && !context_.globals().change.dry_run)
            return fail(ErrorCode::usage, "a shell has no JSON or YAML output",
                        "the output of the command is passed on unchanged",
                        Hint("shell", "--dry-run", "--json") + ", or " + Hint("shell", "--", "COMMAND"));
        if (globals.redis.from_stdin || globals.sentinel.from_stdin)
            return fail(ErrorCode::usage, "the password and the command's input cannot both be read from stdin", {},
                        Hint::again("--password-file", "FILE"));
        if (globals.nodes.size() + options_.node.size() > 1)
            return fail(ErrorCode::usage, "a shell can be opened in only one pod", "several nodes were given",
                        Hint("shell", "NODE"));
        if (!globals.without_kubernetes()) return {};
        const net::HostPort& host = (globals.hosts.empty() ? globals.sentinels : globals.hosts).front();
        return fail(Error{ErrorCode::refused, "plain hosts have no pods to open a shell in",
                          "the shell uses the Kubernetes API, which --host and --sentinel do not use",
                          fmt::format("ssh {}", host.host), "NO_POD"});
    }

    // By name nobody but the API is asked: a shell is wanted where Redis does not answer, too.
    Result<void> choose_node() {
        const std::vector<std::string>& named = options_.node.empty() ? context_.globals().nodes : options_.node;
        if (!named.empty()) {
            TRY_ASSIGN(found_, context_.find());
            TRY(NodeNames::among(found_, named));
            return take(named.front());
        }
        TRY_ASSIGN(Observation seen, observe::observe(context_, {.scope = observe::Scope::one}));
        const InstanceState& state = seen.state();
        if (state.masters.agreed.empty()) return fail(observe::unknown_master(state, Hint("shell", "NODE")));
        found_ = std::move(seen.found);
        return take(state.masters.agreed);
    }

    Result<void> take(const std::string& name) {
        std::vector<std::string> instances;
        for (const fleet::Instance& instance : found_.inventory.instances)
            for (const auto* nodes : {&instance.nodes, &instance.sentinels})
                for (const fleet::Node& node : *nodes) {
                    if (node.name != name) continue;
                    instances.push_back(instance.full_name());
                    node_ = node;
                    instance_ = instance.full_name();
                    if (const kube::Pod* pod = pod_of(instance, node)) pod_ = *pod;
                }
        if (instances.size() > 1)
            return fail(ErrorCode::not_found, fmt::format("several nodes have the name {}", name),
                        fmt::format("they belong to {}", fmt::join(instances, ", ")), "name the node as NAMESPACE/POD");
        if (instances.empty() || pod_.meta.name.empty())
            return fail(Error{ErrorCode::refused, fmt::format("{} has no pod in this namespace", name),
                              "the shell command needs a pod, because it connects through the Kubernetes API",
                              fmt::format("ssh {}", name), "NO_POD"});
        return {};
    }

    Result<kube::ExecQuestion> question_for() const {
        kube::ExecQuestion question{pod_.meta.ns, pod_.meta.name, options_.container, options_.command};
        const std::vector<std::string> names = container_names(pod_);
        if (question.container.empty()) question.container = container_of(pod_, node_);
        if (std::ranges::find(names, question.container) == names.end())
            return fail(ErrorCode::not_found,
                        fmt::format("pod {} has no container {}", question.pod, question.container),
                        fmt::format("available containers: {}", fmt::join(names, ", ")));
        if (question.command.empty()) question.command = kUsualShell;
        question.input = !is_nothing(STDIN_FILENO);
        // A terminal would make two bytes of each newline and one stream of two: not for what goes into a file.
        question.terminal = ::isatty(STDIN_FILENO) == 1 && context_.output().settings().out.tty;
        return question;
    }

    Result<void> check_running(const kube::ExecQuestion& question) const {
        const auto status = std::ranges::find(pod_.statuses, question.container, &kube::ContainerStatus::name);
        if (status == pod_.statuses.end() || status->running) return {};
        return fail(Error{ErrorCode::unreachable,
                          fmt::format("container {} of pod {} is not running", question.container, question.pod),
                          status->waiting_reason, Hint("logs", node_.name, "-c", question.container),
                          reasons::not_running});
    }

    Result<ExitCode> show(const kube::ExecQuestion& question) {
        output::Document document("Shell", context_.kube_context());
        document.add_item({{"instance", instance_.substr(instance_.find('/') + 1)},
                           {"namespace", question.ns},
                           {"node", node_.name},
                           {"pod", question.pod},
                           {"container", question.container},
                           {"command", question.command},
                           {"terminal", question.terminal},
                           {"kubectl", kubectl_exec(question)}});
        document.add_name(node_.name);
        document.set_text(kubectl_exec(question) + '\n');
        TRY(context_.output().print(document));
        return ExitCode::ok;
    }

    Context& context_;
    const ShellOptions& options_;
    fleet::Found found_;
    fleet::Node node_;
    kube::Pod pod_;
    std::string instance_;
};

}  // namespace

void bind_shell(Spec& spec) {
    auto options = std::make_shared<ShellOptions>();
    spec.options = {{"-c,--container", "NAME", "Container name (default: the Redis container)", &options->container}};
    spec.positionals = {{"NODE", "Node whose pod runs the shell or command (default: the master)", &options->node}};
    spec.rest_is_argv = spec.rest_is_optional = true;
    spec.rest = &options->command;
    spec.examples = {"redisctl shell", "redisctl shell redis-1 -c metrics", "redisctl shell redis-1 -- df -h /data",
                     "redisctl shell -- cat /data/dump.rdb"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return Shell(context, *options).run(); };
}

}  // namespace redisctl
