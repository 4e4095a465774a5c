#include "drain/evacuation_process.h"

#include "base/child_process.h"
#include "base/platform.h"
#include "base/reasons.h"
#include "base/text.h"
#include "checks/drain_checks.h"

#include <fmt/core.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>
#include <utility>

#include <spawn.h>
#include <unistd.h>

namespace redisctl::drain {

namespace {

Error evacuation_start_error(int number) {
    return {ErrorCode::io, "cannot start the evacuation", std::strerror(number), {}, {}};
}

Result<Fd> memory_file(std::string_view content = {}) {
    Fd file = platform::anonymous_file();
    if (file.get() < 0 || ::pwrite(file.get(), content.data(), content.size(), 0) < 0)
        return fail(evacuation_start_error(errno));
    return file;
}

std::string memory_file_text(const Fd& file) {
    std::string text;
    std::array<char, 16384> buffer{};
    for (;;) {
        const ssize_t size = ::pread(file.get(), buffer.data(), buffer.size(), static_cast<off_t>(text.size()));
        if (size <= 0) return text;
        text.append(buffer.data(), static_cast<size_t>(size));
    }
}

std::vector<std::string> evacuation_words(const Context& context, const fleet::InstanceResources& instance,
                                          const std::vector<std::string>& command,
                                          const std::vector<std::string>& overrides) {
    std::vector<std::string> words{"redisctl"};
    words.insert(words.end(), command.begin(), command.end());
    words.insert(words.end(), {"--yes", "--json"});
    const std::vector<std::string>& typed = context.globals().typed;
    for (size_t i = 0; i < typed.size(); i++) {
        if (typed[i] == "--instance")
            i++;
        else if (typed[i] != "-A" && typed[i] != "--all-namespaces")
            words.push_back(typed[i]);
    }
    words.insert(words.end(), {"--namespace", instance.ns, "--instance", instance.name});
    if (context.globals().change.dry_run) words.emplace_back("--dry-run");
    for (const std::string& name : overrides) words.insert(words.end(), {"--override", name});
    return words;
}

Error reported_error(const Json& error) {
    return {ErrorCode::refused, text_at(error, "message"), text_at(error, "cause"), text_at(error, "hint"),
            text_at(error, "code")};
}

EvacuationReport read_evacuation_report(int status, const std::string& output, const std::string& errors) {
    EvacuationReport report;
    const bool succeeded = WIFEXITED(status) && WEXITSTATUS(status) == 0;
    for (const std::string_view line : split(output, '\n')) {
        Json document = Json::parse(line, nullptr, false);
        if (document.is_object()) report.documents.push_back(std::move(document));
    }
    const Json last = report.documents.empty() ? Json::object() : report.documents.back();
    // A process that was killed may have changed something.
    report.changed = last.value("changed", text_at(last, "kind") == "Event");
    report.from = text_at(last, "from");
    report.to = text_at(last, "to");
    for (const Json& warning : last.value("warnings", Json::array()))
        // This process has read the same configuration file, and has warned already.
        if (text_at(warning, "code") != reasons::unknown_config_key) report.warnings.push_back(reported_error(warning));
    if (succeeded) return report;

    const Json listed = last.value("errors", Json::array());
    if (listed.empty())
        report.unsafe = Error{ErrorCode::refused, "the evacuation ended without a result", std::string(trim(errors)),
                              Hint("history"), "NO_RESULT"};
    else
        report.unsafe = reported_error(listed.front());
    return report;
}

Result<std::unique_ptr<EvacuationProcess>> spawn_evacuation(const Context& context, std::vector<std::string> words) {
    TRY_ASSIGN(const Fd input, memory_file(context.stdin_password().reveal()));
    TRY_ASSIGN(Fd output, memory_file());
    TRY_ASSIGN(Fd errors, memory_file());
    std::vector<char*> argv;
    argv.reserve(words.size() + 1);
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);

    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, input.get(), STDIN_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, output.get(), STDOUT_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, errors.get(), STDERR_FILENO);
    platform::close_from(STDERR_FILENO + 1, actions);
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
    pid_t process = 0;
    const int failure =
        ::posix_spawnp(&process, platform::own_program(), &actions, &attributes, argv.data(), ::environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    if (failure != 0) return fail(evacuation_start_error(failure));
    return std::make_unique<EvacuationProcess>(process, std::move(output), std::move(errors));
}

}  // namespace

Result<std::unique_ptr<EvacuationProcess>> EvacuationProcess::start(const Context& context,
                                                                    const fleet::InstanceResources& instance,
                                                                    const EvacuateOptions& options) {
    return spawn_evacuation(context,
                            evacuation_words(context, instance, {"evacuate", options.k8s_node}, options.overrides));
}

Result<std::unique_ptr<EvacuationProcess>> EvacuationProcess::start_hand_over(const Context& context,
                                                                              const fleet::InstanceResources& instance,
                                                                              const std::string& master,
                                                                              const std::vector<std::string>& avoid,
                                                                              std::vector<std::string> overrides) {
    std::vector<std::string> command{"switchover", "--from", master};
    for (const std::string& node : avoid) command.insert(command.end(), {"--avoid", node});
    for (const std::string_view name : drain_check_names()) std::erase(overrides, name);
    // These checks ask for a better moment or place, and this master cannot wait for one. None of them protects data.
    overrides.insert(overrides.end(),
                     {"drift", "k8s-node", "rollout", "latency", "background-save", "gitops", "users"});
    return spawn_evacuation(context, evacuation_words(context, instance, command, overrides));
}

EvacuationProcess::EvacuationProcess(pid_t process, Fd output, Fd errors)
    : process_(process), output_(std::move(output)), errors_(std::move(errors)) {}

std::optional<EvacuationReport> EvacuationProcess::poll() {
    int status = -1;
    if (::waitpid(process_, &status, WNOHANG) == 0) return std::nullopt;
    return read_evacuation_report(status, memory_file_text(output_), memory_file_text(errors_));
}

void EvacuationProcess::send(int signal) const {
    ::kill(process_, signal);
}

void EvacuationProcess::kill() const {
    send(SIGKILL);
    wait_for_child(process_);
}

Result<void> restore_stdin(const Secret& password) {
    if (password.empty()) return {};
    TRY_ASSIGN(const Fd file, memory_file(password.reveal()));
    if (::dup2(file.get(), STDIN_FILENO) < 0) return fail(evacuation_start_error(errno));
    return {};
}

}  // namespace redisctl::drain
