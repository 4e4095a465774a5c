#include "redis/reply_error.h"

#include "base/hint.h"
#include "base/reasons.h"
#include "base/text.h"
#include "redis/needed_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace redisctl::redis {

namespace {

// A sentence may name the command as {0}, a hint the ACL rule that permits it as {0} and `next` as {1}.
struct Situation {
    std::string_view begins;  // how the server's text begins
    ErrorCode code;
    std::string_view reason, message, hint;
    Hint (*next)() = nullptr;
    std::string_view about{};  // with this word after "to access"; empty: whatever it says
};

constexpr std::string_view give_password = "use --password-file FILE, or a Secret with --password-secret NAME:KEY";
constexpr std::string_view look_again = "the roles may have changed; check with {1}";
constexpr std::string_view use_cluster = "use redis-cli --cluster instead";
constexpr auto show_replication = [] { return Hint("replication-info"); };

// The first that fits. Texts: redis and valkey src/server.c (shared objects, processCommand), src/acl.c,
// src/networking.c, src/sentinel.c.
constexpr std::array situations{
    Situation{"NOAUTH", ErrorCode::unauthenticated, "NOAUTH", "the node needs a password, but none was given or found",
              give_password},
    Situation{
        "WRONGPASS", ErrorCode::unauthenticated, reasons::wrongpass, "the node rejected the password",
        "use --password-file FILE, or a Secret with --password-secret NAME:KEY; for an ACL user, add --user NAME"},
    Situation{"ERR invalid password", ErrorCode::unauthenticated, reasons::wrongpass, "the node rejected the password",
              give_password},
    Situation{"ERR Client sent AUTH, but no password is set", ErrorCode::unauthenticated, "NO_PASSWORD_SET",
              "a password was given, but the node has no password set", "omit the password"},
    Situation{"ERR AUTH <password> called without any password", ErrorCode::unauthenticated, "NO_PASSWORD_SET",
              "a password was given, but the node has no password set", "omit the password"},
    // "No permissions to access a key", "User app has no permissions to access the 'x' key".
    Situation{"NOPERM", ErrorCode::forbidden, reasons::noperm,
              "the node does not allow this user to access the keys of {0}",
              "ask an administrator to run: ACL SETUSER NAME ~KEY", nullptr, "key"},
    Situation{"NOPERM", ErrorCode::forbidden, reasons::noperm,
              "the node does not allow this user to access the channels of {0}",
              "ask an administrator to run: ACL SETUSER NAME &CHANNEL", nullptr, "channel"},
    Situation{"NOPERM", ErrorCode::forbidden, reasons::noperm, "the node does not allow this user to run {0}",
              "ask an administrator to run: ACL SETUSER NAME +{0}"},
    Situation{"DENIED", ErrorCode::forbidden, "DENIED",
              "the node is in protected mode and accepts only local connections",
              "on its own machine, set a password, or run redisctl there; in Kubernetes, use --via port-forward"},
    Situation{"ERR unknown command", ErrorCode::server, "UNKNOWN_COMMAND",
              "the node does not recognize {0}: the command is renamed or disabled",
              "check rename-command in the node's configuration"},
    Situation{"LOADING", ErrorCode::server, reasons::loading, "the node is loading its dataset into memory",
              "wait until it is done, then try again"},
    Situation{"MASTERDOWN", ErrorCode::server, "MASTERDOWN",
              "the replica has lost its master and does not serve stale data", "find the cause: {1}", show_replication},
    Situation{"NOMASTERLINK", ErrorCode::server, "NOMASTERLINK", "the replica is not connected to its master",
              "find the cause: {1}", show_replication},
    Situation{"READONLY", ErrorCode::server, "READONLY", "the node is a replica and refuses writes", look_again,
              show_replication},
    Situation{"NOREPLICAS", ErrorCode::server, "NOREPLICAS",
              "the master refuses writes: too few replicas are connected",
              "check the replicas: {1}; min-replicas-to-write sets the required number", show_replication},
    Situation{"BUSY", ErrorCode::server, reasons::busy, "the node is busy with a script",
              "wait for the script; if it does not finish and has not written anything, run: SCRIPT KILL"},
    Situation{"MISCONF", ErrorCode::server, "MISCONF", "the node refuses writes: it cannot save its dataset",
              "check the disk and the log of the node"},
    Situation{"OOM", ErrorCode::server, "OOM", "the node has reached its maxmemory", "see {1}",
              [] { return Hint("info", "memory"); }},
    Situation{"CLUSTERDOWN", ErrorCode::server, "CLUSTERDOWN", "the Redis Cluster of this node is down", use_cluster},
    Situation{"MOVED", ErrorCode::server, "CLUSTER_MODE", "the node is part of a Redis Cluster", use_cluster},
    Situation{"ASK", ErrorCode::server, "CLUSTER_MODE", "the node is part of a Redis Cluster", use_cluster},
    Situation{"TRYAGAIN", ErrorCode::server, "CLUSTER_MODE", "the node is part of a Redis Cluster", use_cluster},
    Situation{"CROSSSLOT", ErrorCode::server, "CLUSTER_MODE", "the node is part of a Redis Cluster", use_cluster},
    Situation{"ERR max number of clients", ErrorCode::server, reasons::max_clients,
              "the node has reached its client limit (maxclients)",
              "close some connections, for example by restarting an application, then: {1}",
              [] { return Hint("config set", "maxclients", "N"); }},
    Situation{"EXECABORT", ErrorCode::server, "EXECABORT", "the node discarded the transaction", ""},
    Situation{"UNBLOCKED", ErrorCode::server, "UNBLOCKED", "the node interrupted {0} because its role changed",
              look_again, show_replication},
    Situation{"NOGOODSLAVE", ErrorCode::server, "NO_GOOD_REPLICA", "the Sentinel has no replica that it can promote",
              "list its replicas: SENTINEL REPLICAS NAME"},
    Situation{"INPROG", ErrorCode::server, "IN_PROGRESS", "a failover is already in progress",
              "wait until it is done, then check again"},
    Situation{"NOQUORUM", ErrorCode::server, "NO_QUORUM", "the Sentinels cannot reach their quorum",
              "start the missing Sentinels"},
};

bool starts_with_word(std::string_view text, std::string_view begin) {
    if (!text.starts_with(begin)) return false;
    return text.size() == begin.size() || std::isalnum(static_cast<unsigned char>(text[begin.size()])) == 0;
}

bool denies_access_to(std::string_view text, std::string_view what) {
    const size_t access = text.find(" to access ");
    return access != text.npos && text.find(what, access) != text.npos;
}

// What the server said, fit to print: its first sentence, of bounded length.
std::string quotable(std::string_view text) {
    constexpr size_t longest = 200;
    // "unknown command 'X', with args beginning with: 'secret'"
    text = text.substr(0, text.find(", with args"));
    // DENIED goes on for a page.
    text = text.substr(0, text.find(". "));
    if (text.ends_with('.')) text.remove_suffix(1);
    return printable(text.substr(0, longest)) + (text.size() > longest ? "…" : "");
}

// What stands in quotes may be an argument that the client sent, and that may be a secret; only the command's own name
// is kept.
std::string hide_arguments(std::string_view text, std::string_view command) {
    std::string shown;
    for (size_t i = 0; i < text.size(); ++i) {
        shown += text[i];
        bool inside_word =
            i > 0 && std::isalnum(static_cast<unsigned char>(text[i - 1])) != 0;  // the apostrophe of "can't"
        if (inside_word || std::string_view("'`\"").find(text[i]) == std::string_view::npos) continue;
        auto end = std::min(text.find(text[i], i + 1), text.size());
        auto quoted = text.substr(i + 1, end - i - 1);
        shown += lower(quoted) == command ? std::string(quoted) : "…";
        if (end < text.size()) shown += text[end];
        i = end;
    }
    return shown;
}

// `missing` has no plus sign.
std::string with_other_needed_rules(const std::string& missing) {
    if (missing.starts_with("sentinel")) return missing;
    std::string rules = missing;
    for (const std::string_view rule : split(needed_acl_rules(), ' '))
        if (!rule.empty() && rule.substr(1) != missing) rules += fmt::format(" {}", rule);
    if (rules == "config|get") return rules + " (which reveals the passwords)";
    return rules.find("config|get") == std::string::npos ? rules : rules + " (config|get reveals the passwords)";
}

}  // namespace

Error reply_error(const Value& reply, std::string_view command) {
    auto small = lower(command);
    if (starts_with_word(small, "sentinel") && reply.text.starts_with("ERR unknown command"))
        return Error{ErrorCode::server, fmt::format("the node does not recognize {}: it is not a Sentinel", command),
                     quotable(reply.text), "to query the Sentinels: " + Hint("sentinel"), "UNKNOWN_COMMAND"};
    for (const auto& situation : situations) {
        if (!starts_with_word(reply.text, situation.begins)) continue;
        if (!situation.about.empty() && !denies_access_to(reply.text, situation.about)) continue;
        auto rule = small;  // how ACL rules spell a subcommand
        std::ranges::replace(rule, ' ', '|');
        // A rule for the whole command would also grant its other subcommands.
        if (const size_t at = reply.text.find("'" + rule + "|"); at != std::string::npos)
            rule = printable(reply.text.substr(at + 1, reply.text.find('\'', at + 1) - at - 1));
        if (situation.reason == reasons::noperm) rule = with_other_needed_rules(rule);
        const std::string next = situation.next != nullptr ? situation.next().text() : "";
        return Error{situation.code, fmt::format(fmt::runtime(situation.message), command), quotable(reply.text),
                     fmt::format(fmt::runtime(situation.hint), rule, next), std::string(situation.reason)};
    }
    auto word = reply.error_word();
    bool is_code = word != "ERR" && std::ranges::all_of(word, [](unsigned char c) { return std::isupper(c) != 0; });
    return Error{ErrorCode::server,
                 fmt::format("the node returned an error for {}", command),
                 quotable(hide_arguments(reply.text, small)),
                 {},
                 is_code ? std::string(word) : std::string()};
}

Error as_sentinel_error(Error error) {
    if (error.reason == "NOAUTH" || error.reason == reasons::wrongpass)
        error.hint =
            "use --sentinel-password-file FILE, or a Secret with --sentinel-password-secret NAME:KEY; "
            "for an ACL user, add --sentinel-user NAME";
    if (error.reason == "NOAUTH") error.hint += "; a Sentinel is not sent the servers' password or REDISCLI_AUTH";
    if (error.reason == reasons::max_clients)
        error.hint =
            "close some client connections, or raise maxclients in this Sentinel's configuration file and restart the "
            "Sentinel";
    return error;
}

}  // namespace redisctl::redis
