// What a healthy system risks: writes that a failover loses, data that anybody can delete.
#include "health/facts.h"
#include "health/findings.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

// Of the Sentinels' settings the longest: what one of them waits for before it calls the master down.
std::optional<int64_t> seconds_until_noticed(const topology::Picture& picture) {
    int64_t longest = 0;
    for (const topology::SentinelPicture& sentinel : picture.sentinels)
        if (sentinel.master) longest = std::max(longest, sentinel.master->down_after_ms.value_or(0));
    return longest > 0 ? std::optional((longest + 999) / 1000) : std::nullopt;
}

// With one replica the setting would stop all writes as soon as that one is away.
void about_lost_writes(topology::Findings& out, const Facts& facts) {
    const topology::Picture& picture = facts.picture;
    const bool others_promote = !picture.sentinels.empty() || picture.traits().has_sentinels();
    const std::optional<size_t> master = facts.index_of(facts.master);
    if (!others_promote || !master || !facts.nodes[*master].view) return;
    if (setting_count(facts.nodes[*master], "min-replicas-to-write") != 0) return;
    const auto linked = std::ranges::count_if(facts.nodes, [](const NodeFacts& node) {
        return node.view && node.view->role == redis::Role::replica && node.view->link_up == true;
    });
    if (linked < 2) return;
    const std::optional<int64_t> seconds = seconds_until_noticed(picture);
    out.add(Severity::info, "FAILOVER_CAN_LOSE_WRITES", facts.master,
            fmt::format("min-replicas-to-write is 0: if {} is cut off from its replicas, it keeps accepting writes, "
                        "which a failover {}then discards",
                        facts.master, seconds ? fmt::format("(after {} s) ", *seconds) : ""),
            out.command("config set", "min-replicas-to-write", "1"));
}

// Where pods are made from a chart or by an operator, a password that is only set on the servers is gone with the pods.
std::string line_that_sets_a_password(const topology::Findings& out, const Facts& facts) {
    const fleet::Instance& instance = facts.instance;
    const std::string_view values = facts.picture.traits().password_values;
    if (!instance.ns.empty() && !values.empty())
        return fmt::format("{} {}", Hint::helm("upgrade", instance.name, "CHART", "-n", instance.ns, "--reuse-values"),
                           values);
    if (!instance.ns.empty() && facts.picture.traits().has_operator())
        return out.kubectl("patch redisfailover", instance.name, "--type", "merge", "-p",
                           R"({"spec":{"auth":{"secretPath":"SECRET"}}})");
    return out.command("password rotate", "--new-password-file", "FILE");
}

void about_password(topology::Findings& out, const Facts& facts, const std::vector<std::string>& open) {
    if (open.empty()) return;
    out.add(Severity::info, "NO_PASSWORD", open.size() == 1 ? open.front() : "",
            fmt::format("{} need{} no password: any client that reaches the port can read and delete all keys",
                        topology::some_of(open), open.size() == 1 ? "s" : ""),
            line_that_sets_a_password(out, facts));
}

}  // namespace

void find_about_risks(topology::Findings& out, const Facts& facts, const Surroundings& surroundings) {
    about_lost_writes(out, facts);
    about_password(out, facts, surroundings.open_nodes);
}

}  // namespace redisctl::failover
