#include "cli/synonyms.h"

#include "base/text.h"
#include "cli/suggested_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace redisctl::cli {

namespace {

struct Synonym {
    std::string_view meant;
    std::string_view guesses;  // separated by commas
};

constexpr auto command_synonyms = std::to_array<Synonym>({
    {"abort", "undo,cancel,failover abort,switchover abort"},
    {"aof-rewrite", "bgrewriteaof"},
    {"backup list --dir DIR", "backups,backup ls,undelete,undo flush,undo flushall,get backups,list backups"},
    {"backup rdb --dir DIR", "dump,export,cp,create backup,--rdb"},
    {"backup rdb --dir DIR --retain N", "backup delete,backup prune"},
    {"bigkeys", "--bigkeys,--memkeys"},
    {"clients", "client list"},
    {"config get", "show-config,config view,config show,get config"},
    {"config set PARAMETER VALUE", "edit,edit-config,patch,reload"},
    {"config set PARAMETER VALUE --rewrite", "config rewrite"},
    {"data diff", "diff"},
    {"doctor", "check,diagnose,auth can-i"},
    {"evacuate K8S-NODE", "cordon,drain"},
    {"events", "get events"},
    {"exec -- COMMAND", "query"},
    {"failover --promote NODE", "replicaof no,slaveof no"},
    {"guard", "daemon,operator,auto-failover"},
    {"harden", "failover --permanent,switchover --permanent"},
    {"heal", "fix,repair,recover,replicaof,slaveof"},
    {"helm install redisctl packaging/helm -n NAMESPACE --set instance=NAME,image=IMAGE", "install,guard install"},
    {"helm uninstall redisctl -n NAMESPACE", "uninstall,guard uninstall"},
    {"helm upgrade redisctl packaging/helm -n NAMESPACE --reuse-values --set guard.failoverAfter=",
     "pause,guard pause"},
    {"help systems", "config use-context,config get-contexts,config current-context"},
    {"history", "rollout history"},
    {"keys", "scan,--scan"},
    {"latency", "--latency"},
    {"password rotate", "rotate,rotate-password"},
    {"restart", "rollout,rollout restart"},
    {"restart POD", "delete pod"},
    {"restore rdb FILE", "import,backup restore,--pipe"},
    {"resync-replica NODE", "reinit"},
    {"scale replicas N", "remove"},
    {"services", "get svc,get service,get services,get endpoints"},
    {"shell", "attach,debug,exec -it,exec -ti"},
    {"slowlog", "slowlog get"},
    {"snapshot list", "snapshot ls"},
    {"stats", "--stat"},
    {"status", "list,ls,ps,show,members,cluster-info,describe pod,get all,get nodes,get po,get pod,get pods,get redis"},
    {"status --host HOST:PORT", "-u,status -u"},
    {"switchover", "switch,demote,stepdown"},
    {"upgrade manifests FILE", "apply"},
    {"upgrade rollback", "rollback,rollout undo"},
    {"upgrade run --image IMAGE", "set image"},
    {"uri", "dsn"},
    {"wait --for healthy", "rollout status"},
    {"watch", "status -w,status --watch,pods -w,pods --watch"},
});

// The commands that people type into redis-cli, and that have no command of their own.
constexpr std::string_view usual_redis_commands =
    "acl,client kill,cluster,config resetstat,decr,del,eval,exists,expire,get,hdel,hget,hgetall,hkeys,hlen,hset,incr,"
    "llen,lpop,lpush,lrange,memory usage,mget,mset,object,persist,pttl,publish,rpop,rpush,sadd,scard,script,set,setex,"
    "shutdown,smembers,srem,ttl,type,unlink,xadd,xinfo,xlen,xrange,zadd,zcard,zrange,zrem";

constexpr auto flag_synonyms = std::to_array<Synonym>({
    {"--from", "--leader,--master,--primary"},
    {"--output", "--format"},
    {"--outdated", "--pending"},
    {"--promote", "--candidate,--target,--to"},
    {"--yes", "--force,-f,--assume-yes,--no-confirm"},
});

bool is_among(std::string_view guess, std::string_view guesses) {
    return std::ranges::count(split(guesses, ','), guess) > 0;
}

std::optional<std::string> command_for_guess(const std::string& guess) {
    for (const Synonym& synonym : command_synonyms)
        if (is_among(guess, synonym.guesses)) return std::string(synonym.meant);
    // The arguments are not repeated, because they may hold a password.
    if (is_among(guess, usual_redis_commands)) return fmt::format("exec -- {} ARGUMENT...", upper(guess));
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
        const std::optional<std::string> meant = command_for_guess(guess);
        if (!meant) continue;
        const std::string hint = meant->starts_with("helm ")
                                     ? *meant
                                     : "redisctl " + with_typed_target(*meant, guess, words, commands, environment);
        return fail(ErrorCode::usage, fmt::format("unknown command '{}'; did you mean '{}'?", guess, *meant), {}, hint);
    }
    return {};
}

std::optional<std::string> flag_for_synonym(std::string_view flag, const KnownFlags& known) {
    for (const Synonym& synonym : flag_synonyms)
        if (is_among(flag, synonym.guesses) && known.has(synonym.meant)) return std::string(synonym.meant);
    return std::nullopt;
}

}  // namespace redisctl::cli
