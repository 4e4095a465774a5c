#include "commands/flags.h"
#include "password/change.h"
#include "report/console.h"
#include "session/command.h"

#include <memory>
#include <utility>

namespace redisctl {

namespace {

struct PasswordChangeFlags {
    password::PasswordOptions options;
    bool finish = false;
    std::string trial;
};

void bind_password_rotate(Spec& spec) {
    auto flags = std::make_shared<PasswordChangeFlags>();
    spec.options = {
        {"--new-password-file",
         "FILE",
         "Read the new password from FILE (-: stdin). Default: make one; outside Kubernetes it is saved in "
         "FILE, which must not exist then",
         &flags->options.file,
         {},
         "file"},
        {"--acl-user", "NAME", "Change this ACL user's password (default: the user that redisctl logs in as)",
         &flags->options.user},
        {"--sentinels", "", "Also change the password that the Sentinels themselves ask for",
         &flags->options.sentinels},
        {"--finish", "", "Remove the old password, when all clients have the new one", &flags->finish},
        {"--trial", "DURATION",
         "With --finish: how long one replica is watched for failed logins first (default: 5s; 0s: not at all)",
         &flags->trial},
        {"--override", "CHECK", "Ignore this failed check (only pods-restarted, with --finish)",
         &flags->options.overrides}};
    spec.examples = {"redisctl password rotate --dry-run", "redisctl password rotate --instance redis --yes",
                     "redisctl password rotate --host db1:6379 --password-file FILE --new-password-file NEW-FILE",
                     "redisctl password rotate --finish"};
    spec.run = [flags](Context& context) -> Result<ExitCode> {
        if (!flags->finish && !flags->trial.empty())
            return fail(ErrorCode::usage, "--trial needs --finish", "it is part of removing the old password");
        TRY(read_duration(flags->trial, flags->options.trial));
        const auto change = flags->finish ? password::finish_rotation : password::rotate_password;
        Console console(context);
        return console.ended(change(context, flags->options, console));
    };
}

struct UserCopyFlags {
    std::vector<std::string> users;
    std::string like;
};

void bind_password_sync(Spec& spec) {
    auto flags = std::make_shared<UserCopyFlags>();
    spec.options = {
        {"--copy-user", "NAME", "Instead, copy this ACL user with its passwords and rules to the other nodes",
         &flags->users},
        {"--like", "NODE", "Copy the user from this node or Sentinel (default: the master)", &flags->like, {}, "node"}};
    spec.examples = {"redisctl password sync --to-password-file FILE --dry-run",
                     "redisctl password sync --host db1:6379 --host db2:6379 --to-password-file FILE",
                     "redisctl password sync --copy-user shop"};
    spec.run = [flags](Context& context) -> Result<ExitCode> {
        if (flags->users.empty() && !flags->like.empty())
            return fail(ErrorCode::usage, "--like needs --copy-user", {}, Hint::again("--copy-user", "NAME"));
        Console console(context);
        if (!flags->users.empty())
            return console.ended(password::copy_users(context, flags->users, flags->like, console));
        return console.ended(password::sync_passwords(context, {}, console));
    };
}

}  // namespace

extern const Command password_rotate_command{"password rotate",
                                             Group::change,
                                             "Change the password while clients with the old and with the new one work",
                                             Uses::target,
                                             {},
                                             bind_password_rotate,
                                             "OperationResult"};

extern const Command password_sync_command{
    "password sync",
    Group::change,
    "Let nodes that have another password accept that of the others (--to-password-file: theirs)",
    Uses::target,
    {},
    bind_password_sync,
    "OperationResult"};

}  // namespace redisctl
