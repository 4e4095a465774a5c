#include "cli/synonyms.h"

#include "base/hint.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "cli/qualified_names.h"
#include "cli/suggested_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

namespace redisctl::cli {

namespace {

struct Synonym {
    std::string_view meant;
    std::string_view guesses;  // separated by commas
    // The flag for the argument that follows the guess. Without one, that argument is taken for an instance.
    std::string_view argument_flag = {};
};

constexpr auto command_synonyms = std::to_array<Synonym>({
    {"abort", "undo,cancel,revert,stop,failover abort,failover cancel,failover --abort,switchover abort"},
    {"aof-rewrite", "bgrewriteaof"},
    {"backup list --dir DIR", "backups,backup ls,undelete,undo flush,undo flushall"},
    {"backup rdb --dir DIR", "dump,export,cp,create backup,--rdb"},
    {"backup rdb --dir DIR --retain N", "backup delete,backup prune"},
    {"bigkeys", "--bigkeys,--memkeys"},
    {"clients", "client list"},
    {"cli", "connect,console,valkey-cli"},
    {"cli -- COMMAND", "query,run"},
    {"config get", "show-config,config view,config show,config list,config ls"},
    {"config set PARAMETER VALUE", "edit,edit-config,patch,reload"},
    {"config set PARAMETER VALUE --rewrite", "config rewrite"},
    {"data diff", "diff"},
    {"doctor", "check,diagnose,lint,preflight,test,validate,verify"},
    {"drill kill --dry-run", "chaos,crash,kill"},
    {"evacuate K8S-NODE", "cordon,drain"},
    {"failover", "demote,stepdown,step-down", "--from"},
    {"failover", "elect,make-master,set-master,set-primary,switch", "--promote"},
    {"failover --dry-run", "auth,auth can-i,can-i,permissions,plan,preview"},
    {"failover --promote NODE", "replicaof no,slaveof no"},
    {"guard", "daemon,operator,auto-failover"},
    {"guard --print-values", "install,guard install"},
    {"harden", "failover --permanent,switchover --permanent"},
    {"heal", "fix,repair,recover,reconcile,replicaof,slaveof,sync,doctor --fix,status --fix"},
    {"helm uninstall redisctl -n NAMESPACE", "uninstall,guard uninstall"},
    {"helm upgrade redisctl /usr/share/redisctl/chart -n NAMESPACE --reuse-values --set guard.failoverPaused=true",
     "pause,guard pause"},
    {"help systems", "context,init,login,setup,use,config use-context,config get-contexts,config current-context"},
    {"history", "rollout history"},
    {"keys", "scan,--scan"},
    {"latency", "--latency"},
    {"password rotate", "rotate,rotate-password"},
    {"replication-info", "leader,offsets,primary,replicas,slaves"},
    {"restart", "rollout"},
    {"restart", "rollout restart", "--instance"},
    {"restart POD", "delete pod"},
    {"restore rdb FILE", "import,backup restore,--pipe"},
    {"resync-replica NODE", "reinit"},
    {"scale replicas N", "add-replica,remove,remove-replica"},
    {"shell", "attach,debug,exec -it,exec -ti"},
    {"slowlog", "slowlog get"},
    {"snapshot list", "snapshot ls"},
    {"stats", "--stat"},
    {"status", "list,ls,ps,show,state,instances,members,nodes,cluster-info,describe pod"},
    {"status --host HOST:PORT", "-u,status -u"},
    {"upgrade manifests FILE", "apply"},
    {"upgrade rollback", "rollback,rollout undo"},
    {"upgrade run --image IMAGE", "set image"},
    {"uri", "address,dsn,endpoint,url"},
    {"version --client", "version --short"},
    {"wait --for healthy", "rollout status"},
    {"watch", "status -w,status --watch,status --follow,replication-info --watch,pods -w,pods --watch"},
});

// What follows one of kubectl's verbs, as in "get instances".
constexpr std::string_view reading_verbs = "get,list,ls,show";
constexpr auto resource_synonyms = std::to_array<Synonym>({
    {"backup list --dir DIR", "backup,backups"},
    {"clients", "clients,connections"},
    {"config get", "config,configs,settings"},
    {"events", "ev,events"},
    {"history", "changes,failovers,history,operations"},
    {"keys", "keys"},
    {"logs", "log,logs"},
    {"memory", "memory"},
    {"replication-info", "lag,leader,master,masters,primary,replica,replicas,replication,role,roles,slaves,topology"},
    {"sentinel", "sentinel,sentinels"},
    {"services", "endpoints,ep,service,services,svc"},
    {"snapshot list", "snapshots,volumesnapshots"},
    {"status",
     "all,cluster,clusters,health,instance,instances,node,nodes,po,pod,pods,redis,statefulset,statefulsets,"
     "status,sts"},
});

// The commands that people type into redis-cli, and that have no command of their own.
constexpr std::string_view usual_redis_commands =
    "acl,client kill,cluster,config resetstat,decr,del,eval,exists,expire,get,hdel,hget,hgetall,hkeys,hlen,hset,incr,"
    "llen,lpop,lpush,lrange,memory usage,mget,mset,object,persist,pttl,publish,rpop,rpush,sadd,scard,script,set,setex,"
    "shutdown,smembers,srem,ttl,type,unlink,xadd,xinfo,xlen,xrange,zadd,zcard,zrange,zrem";

constexpr auto flag_synonyms = std::to_array<Synonym>({
    {"--apply", "--execute,--fix,--repair"},
    {"--dry-run", "--check,--diff,--plan,--preview"},
    {"--from", "--leader,--master,--primary"},
    {"--host", "--addr,--address,--port,--server,--uri,--url"},
    {"--instance", "--cluster,--name,--release"},
    {"--node", "--pod"},
    {"--output", "--format,--short,--wide,--yaml"},
    {"--outdated", "--pending"},
    {"--promote", "--candidate,--target,--to"},
    {"--step", "--interactive,--manual"},
    {"--timeout", "--wait"},
    {"--tls", "--ssl"},
    {"--verbose", "--debug"},
    {"--yes", "--force,-f,--assume-yes,--no-confirm"},
});

bool is_among(std::string_view guess, std::string_view guesses) {
    return std::ranges::count(split(guesses, ','), guess) > 0;
}

const Synonym* find_synonym(std::span<const Synonym> synonyms, std::string_view guess) {
    const auto found = std::ranges::find_if(synonyms, [&](const Synonym& one) { return is_among(guess, one.guesses); });
    return found == synonyms.end() ? nullptr : &*found;
}

// One edit turns a short word into another word, such as "shop" into "stop". Names of instances are often plurals, or
// have a number.
bool is_misspelling(std::string_view word, std::string_view name) {
    constexpr size_t shortest_with_any_edit = 6;
    if (edit_distance(word, name) != 1) return false;
    if (std::ranges::is_permutation(word, name)) return true;
    const bool is_plural = !name.ends_with('s') && word == fmt::format("{}s", name);
    const bool has_number = word.find_first_of("0123456789") != std::string_view::npos;
    return !is_plural && !has_number && std::max(word.size(), name.size()) >= shortest_with_any_edit;
}

// Removes the argument after the guess from `words`, and returns it without kubectl's prefix TYPE/. Empty if there is
// none. After an unknown flag, a word is that flag's value.
std::string take_argument_after(const std::string& guess, std::vector<Word>& words) {
    const std::string_view last = split(guess, ' ').back();
    const auto is_end_of_guess = [&](const Word& word) { return lower(word.name) == last; };
    auto word = std::ranges::find_if(words, is_end_of_guess);
    if (word == words.end()) return {};
    word = std::find_if(word + 1, words.end(), [](const Word& one) { return !one.value; });
    if (word == words.end() || word->kind != Word::Kind::argument) return {};
    std::string argument = word->name;
    words.erase(word);
    if (argument.find_first_of("@=") != std::string::npos) return "NAME";  // it may contain a password
    const std::optional<QualifiedName> parts = split_qualified_name(argument);
    return shell_word(parts && is_kubectl_type(parts->ns) ? parts->name : argument);
}

std::optional<std::string> command_for_guess(const std::string& guess, std::vector<Word>& words) {
    if (const Synonym* synonym = find_synonym(command_synonyms, guess)) {
        const std::string argument = synonym->argument_flag.empty() ? "" : take_argument_after(guess, words);
        if (argument.empty()) return std::string(synonym->meant);
        return fmt::format("{} {} {}", synonym->meant, synonym->argument_flag, argument);
    }
    const std::vector<std::string_view> parts = split(guess, ' ');
    if (parts.size() == 2 && is_among(parts[0], reading_verbs))
        if (const Synonym* synonym = find_synonym(resource_synonyms, parts[1])) return std::string(synonym->meant);
    // The arguments are not repeated, because they may hold a password.
    if (is_among(guess, usual_redis_commands)) return fmt::format("cli -- {} ARGUMENT...", upper(guess));
    return std::nullopt;
}

}  // namespace

Result<void> check_not_a_synonym(const std::vector<Word>& words, const KnownFlags& shared, const Commands& commands,
                                 const Environment& environment) {
    std::vector<std::string> guesses;  // the first two words, and then the first alone
    for (const Word& word : words) {
        if (shared.has(word.name) || guesses.size() == 2) continue;
        guesses.insert(guesses.begin(), lower(guesses.empty() ? word.name : guesses.front() + ' ' + word.name));
    }
    for (const std::string& guess : guesses) {
        std::vector<Word> others = words;
        const std::optional<std::string> meant = command_for_guess(guess, others);
        if (!meant) continue;
        const std::string hint = meant->starts_with("helm ")
                                     ? *meant
                                     : "redisctl " + with_typed_target(*meant, guess, others, commands, environment);
        return fail(ErrorCode::usage, fmt::format("unknown command '{}'; did you mean '{}'?", guess, *meant), {}, hint);
    }
    return {};
}

std::optional<Error> guessed_subcommand(std::string_view command, std::string_view instance) {
    if (command != "guard" && command != "harden") return std::nullopt;
    const std::string word = lower(instance);
    std::string hint;
    if (is_among(word, "status,state,show,list,ls,get,info,describe,check,health,alarms,alerts,ps,test,verify"))
        hint = "to see how an instance is protected: " + Hint("status");
    else if (is_among(word, "stop,remove,delete,rm,disable,off,down,kill,undo,revert"))
        hint = "follow remove.md of the manual; to see its next step: " + Hint("harden", "--remove", "--dry-run");
    else if (command == "guard" && is_among(word, "log,logs,events"))
        hint = Hint::kubectl("logs", "-l", "app.kubernetes.io/component=guard", "--tail=-1", "-n", "NAMESPACE");
    else if (command == "guard" && is_among(word, "values,config,start,run,enable,on,up,deploy,create,add,setup"))
        hint = "to install a guard, start with its values: " + Hint("guard", "--print-values");
    else
        return std::nullopt;
    return Error{ErrorCode::not_found,
                 fmt::format("{} has no subcommand '{}'", command, word),
                 "and no instance has that name",
                 hint,
                 {}};
}

bool has_other_verb(std::string_view word, std::string_view command) {
    if (word == fmt::format("un{}", command)) return true;
    const std::vector<std::string_view> typed = split(word, '-'), known = split(command, '-');
    const bool has_same_object = typed.size() == 2 && known.size() == 2 && typed.back() == known.back();
    return has_same_object && !nearest(typed.front(), {std::string(known.front())});
}

std::optional<std::string> command_or_flag_like(std::string_view word, const KnownFlags& flags) {
    const std::string typed = lower(word);
    const auto is_like = [&](std::string_view name) { return typed == name || is_misspelling(typed, name); };
    for (const std::string& flag : flags.long_names()) {
        std::string joined = flag;
        std::erase(joined, '-');
        const bool is_shortened = !flags.takes_value("--" + flag) && flag.starts_with(typed + "-");
        if (is_like(flag) || is_like(joined) || is_shortened) return "--" + flag;
    }
    if (std::optional<std::string> flag = flag_for_synonym("--" + typed, flags)) return flag;
    for (const Command* command : all_commands()) {
        const std::string_view name = split(command->name, ' ').front();
        if (is_like(name) || std::ranges::any_of(command->aliases, is_like)) return std::string(name);
    }
    for (const Synonym& synonym : command_synonyms)
        if (std::ranges::any_of(split(synonym.guesses, ','), is_like)) return std::string(synonym.meant);
    if (is_among(typed, reading_verbs)) return "status";
    return std::nullopt;
}

std::optional<std::string> flag_for_synonym(std::string_view flag, const KnownFlags& known) {
    for (const Synonym& synonym : flag_synonyms)
        if (is_among(flag, synonym.guesses) && known.has(synonym.meant)) return std::string(synonym.meant);
    return std::nullopt;
}

}  // namespace redisctl::cli
