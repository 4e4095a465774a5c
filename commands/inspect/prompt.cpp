#include "commands/inspect/prompt.h"

#include "backup_store/private_folder.h"
#include "base/child_process.h"
#include "base/interrupt.h"
#include "commands/inspect/forward_target.h"
#include "fleet/relay.h"
#include "output/output.h"
#include "runner/read_only.h"

#include <fmt/core.h>
#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include <spawn.h>
#include <unistd.h>

namespace redisctl {

namespace {

constexpr Millis exit_poll_interval{50}, master_poll_interval{1'000};

// Starts redis-cli in the socket's directory, so that its prompt shows the short name. The password is in the
// environment, which other users cannot read.
Result<pid_t> start_redis_cli(const std::string& directory, std::vector<std::string> arguments,
                              const std::optional<redis::Login>& login) {
    ::unsetenv("VALKEYCLI_USER");
    ::unsetenv("VALKEYCLI_AUTH");
    ::unsetenv("REDISCLI_AUTH");
    if (login) ::setenv("REDISCLI_AUTH", std::string(login->password.reveal()).c_str(), 1);
    if (login && !login->user.empty()) arguments.insert(arguments.end(), {"--user", login->user});
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_addchdir_np(&actions, directory.c_str());
    pid_t process = 0;
    int error = ENOENT;
    for (std::string program : {"redis-cli", "valkey-cli"}) {
        std::vector<char*> argv{program.data()};
        for (std::string& argument : arguments) argv.push_back(argument.data());
        argv.push_back(nullptr);
        if (error == ENOENT) error = ::posix_spawnp(&process, argv[0], &actions, nullptr, argv.data(), environ);
    }
    ::posix_spawn_file_actions_destroy(&actions);
    ::unsetenv("REDISCLI_AUTH");
    if (error == 0) return process;
    return fail(ErrorCode::usage, "the prompt needs redis-cli or valkey-cli", std::strerror(error),
                "install the package redis-tools, or run one command: " + Hint("cli", "--", "PING"));
}

}  // namespace

Result<ExitCode> run_prompt(Context& context, std::optional<int64_t> database) {
    // redis-cli sends whatever is typed.
    TRY(changes::changes_allowed(context.environment()));
    context.begin_operation("cli");
    TRY_ASSIGN(const ForwardTarget target, first_forward_target(context));
    TRY_ASSIGN(const std::optional<redis::Login> login, context.login(*target.node));
    TRY_ASSIGN(const backup::PrivateFolder directory,
               backup::PrivateFolder::create(backup::work_directory(context.environment()), "redisctl-cli"));
    const std::string socket = context.globals().nodes.empty() ? "master" : "node";
    TRY_ASSIGN(const auto relay,
               fleet::Relay::listen(context.dialer(),
                                    {.host = directory.path() + '/' + socket, .tls = context.tls(*target.node)},
                                    context.dialer().connect_timeout(*target.node)));
    relay->lead_to(target.node);
    context.output().note(fmt::format("connected to {} ({})", target.node->name, target.role_word()));
    TRY_ASSIGN(const pid_t process,
               start_redis_cli(directory.path(), {"-s", socket, "-n", std::to_string(database.value_or(0))}, login));
    // Ctrl-C ends MONITOR or SUBSCRIBE in redis-cli, not the session.
    std::signal(SIGINT, SIG_IGN);
    int status = 0;
    for (Deadline next_poll = Deadline::after(master_poll_interval); ::waitpid(process, &status, WNOHANG) == 0;) {
        if (const Result<void> waited = context.loop().pause(Deadline::after(exit_poll_interval)); !waited) {
            ::kill(process, SIGTERM);
            wait_for_child(process);
            return fail(waited.error());
        }
        if (!next_poll.passed()) continue;
        if (const auto now = poll_forward_target(context, master_poll_interval)) relay->lead_to(now->node);
        next_poll = Deadline::after(master_poll_interval);
    }
    return WIFEXITED(status) ? static_cast<ExitCode>(WEXITSTATUS(status)) : interrupt::exit_code(WTERMSIG(status));
}

}  // namespace redisctl
