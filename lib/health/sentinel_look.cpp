#include "health/sentinel_look.h"

#include "fleet/finder.h"
#include "health/facts.h"
#include "health/inspect.h"
#include "health/link_findings.h"
#include "health/node_questions.h"
#include "redis/sentinel_memory.h"
#include "session/reported_nodes.h"
#include "session/views.h"
#include "topology/addresses.h"
#include "topology/join.h"
#include "topology/lag.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl {

namespace {

using Memories = std::vector<Result<redis::SentinelMemory>>;

// One for each Sentinel of the instance.
Memories memories_of(const topology::Picture& picture) {
    const Error unrelated{
        ErrorCode::not_found, "it is not monitoring this instance's master", {}, {}, "WATCHES_NOTHING"};
    Memories memories;
    for (const topology::SentinelPicture& sentinel : picture.sentinels)
        memories.push_back(!sentinel.master ? fail(sentinel.error.value_or(unrelated))
                           : sentinel.master->memory
                               ? Result<redis::SentinelMemory>(*sentinel.master->memory)
                               : fail(ErrorCode::server, "it refuses SENTINEL REPLICAS or SENTINEL SENTINELS"));
    return memories;
}

// What the nodes would refuse of a Sentinel's failover: rights and names of commands, by which every one of them fails.
std::vector<topology::Refusals> ask_refusals(Context& context, const Look& look) {
    struct Asked {
        size_t instance = 0;
        const fleet::Node* node = nullptr;
        failover::NodeFacts facts = {};
    };
    std::vector<Asked> asked;
    const auto ask = [&](auto questions, auto take) {
        std::vector<fleet::Call> calls;
        for (const Asked& one : asked) calls.push_back({one.node, questions(one)});
        const std::vector<fleet::Outcome> outcomes = context.ask(calls);
        for (size_t i = 0; i < asked.size(); i++)
            if (outcomes[i].replies) take(asked[i], *outcomes[i].replies);
    };
    for (size_t i = 0; i < look.pictures.size(); i++)
        for (size_t n = 0; n < look.pictures[i].nodes.size(); n++)
            if (look.pictures[i].nodes[n].view) asked.push_back({i, &look.found.inventory.instances[i].nodes[n]});
    ask([](const Asked&) { return failover::first_questions(); },
        [](Asked& one, const std::vector<redis::Value>& replies) {
            if (auto facts = failover::read_first(replies, {})) one.facts = std::move(*facts);
        });
    std::erase_if(asked, [](const Asked& one) { return failover::permission_questions(one.facts).empty(); });
    ask([](const Asked& one) { return failover::permission_questions(one.facts); },
        [](Asked& one, const std::vector<redis::Value>& replies) { failover::read_permissions(replies, one.facts); });
    std::vector<topology::Refusals> refusals(look.pictures.size());
    for (const Asked& one : asked)
        if (std::string why = failover::why_no_orders(one.facts); !why.empty())
            refusals[one.instance].emplace(one.node->name, std::move(why));
    return refusals;
}

// The live master of another system that this Sentinel watches; empty when it watches ours, or nobody's.
std::string foreign_master(const redis::SentinelView& view, const fleet::Node& sentinel,
                           const fleet::Instance& instance, const topology::Picture& picture,
                           const topology::Council& council) {
    std::string foreign;
    const topology::NodePicture* ours = picture.node(council.master);
    for (const redis::SentinelMaster& master : view.masters) {
        if (!master.port || redis::has_flag(master.flags, "s_down") || redis::has_flag(master.flags, "disconnected"))
            continue;
        const net::HostPort address = as_we_see(master.host, master.port, sentinel);
        foreign = net::to_string(address);
        for (size_t i = 0; i < instance.nodes.size(); i++) {
            if (!known_as(instance.nodes[i], address)) continue;
            const topology::NodePicture& node = picture.nodes[i];
            if (!node.is_master() || !ours || !ours->view || topology::related_histories(*node.view, *ours->view))
                return {};
        }
    }
    return foreign;
}

// Plain hosts: what the Sentinels of the instance's master remember and nobody named. Those that answer, each process
// once, are added. One that watches another master remembers that one's Sentinels, and they are not ours.
// Nor is one that nobody named and that watches another system's master; it is told of in `strangers`, by its address.
bool add_remembered(Context& context, Look& look, const topology::Council& council,
                    std::map<std::string, std::string>& strangers) {
    fleet::Instance& instance = look.found.inventory.instances.front();
    const Memories memories = memories_of(look.pictures.front());
    std::vector<fleet::Node> nodes, sentinels;
    const auto add = [](std::vector<fleet::Node>& to, const std::vector<fleet::Node>& known,
                        const redis::Remembered& told, const fleet::Node& speaker, fleet::NodeKind kind) {
        if (told.host.empty() || !told.port || *told.port == 0) return;
        const net::HostPort address = as_we_see(told.host, told.port, speaker);
        if (!any_known_as(known, address) && !any_known_as(to, address)) to.push_back(fleet::host_node(address, kind));
    };
    for (size_t i = 0; i < memories.size(); i++) {
        if (!memories[i] || !council.members[i].on_master) continue;
        const fleet::Node& speaker = instance.sentinels[i];
        for (const redis::Remembered& told : memories[i]->sentinels)
            add(sentinels, instance.sentinels, told, speaker, fleet::NodeKind::sentinel);
        for (const redis::Remembered& told : memories[i]->replicas)
            add(nodes, instance.nodes, told, speaker, fleet::NodeKind::redis);
    }
    if (nodes.empty() && sentinels.empty()) return false;

    Views views = topology::reported_views(look.pictures.front());
    std::set<std::string> run_ids;
    for (const auto& view : views.nodes)
        if (view) run_ids.insert(view->run_id);
    for (const auto& view : views.sentinels)
        if (view) run_ids.insert(view->run_id);
    std::vector<fleet::Instance> asked(1);
    asked.front().nodes = std::move(nodes);
    asked.front().sentinels = std::move(sentinels);
    std::vector<Views> answers(1);
    ask_views(context, asked, answers);
    bool added = false;
    const auto keep = [&](auto& answered, std::vector<fleet::Node>& from, auto& all, std::vector<fleet::Node>& to) {
        for (size_t i = 0; i < answered.size(); i++) {
            if (!answered[i] || !run_ids.insert(answered[i]->run_id).second) continue;
            all.push_back(std::move(answered[i]));
            to.push_back(std::move(from[i]));
            added = true;
        }
    };
    for (size_t i = 0; i < answers.front().sentinels.size(); i++) {
        Result<redis::SentinelView>& view = answers.front().sentinels[i];
        if (!view) continue;
        const fleet::Node& node = asked.front().sentinels[i];
        const std::string foreign = foreign_master(*view, node, instance, look.pictures.front(), council);
        if (foreign.empty()) continue;
        strangers[net::to_string(node.address)] = fmt::format("a Sentinel of {}", foreign);
        view = fail(ErrorCode::not_found, "it belongs to another instance");
    }
    keep(answers.front().nodes, asked.front().nodes, views.nodes, instance.nodes);
    keep(answers.front().sentinels, asked.front().sentinels, views.sentinels, instance.sentinels);
    if (added) look.pictures.front() = picture_of(context, instance, views);
    return added;
}

Result<void> keep_those_with_sentinels(Look& look) {
    std::vector<fleet::Instance>& instances = look.found.inventory.instances;
    std::string names;
    for (const fleet::Instance& instance : instances) names += (names.empty() ? "" : ", ") + instance.full_name();
    const bool hosts = !instances.empty() && instances.front().ns.empty();
    for (size_t i = instances.size(); i-- > 0;) {
        if (!instances[i].sentinels.empty()) continue;
        instances.erase(instances.begin() + static_cast<std::ptrdiff_t>(i));
        look.pictures.erase(look.pictures.begin() + static_cast<std::ptrdiff_t>(i));
    }
    if (!instances.empty()) return {};
    return fail(ErrorCode::not_found, "no Sentinel was found", fmt::format("instances without Sentinels: {}", names),
                hosts ? Hint::again("--sentinel", "HOST:26379") : Hint("status"));
}

}  // namespace

// The address books of all instances, also of those without Sentinels.
struct SentinelLook::Others {
    struct One {
        std::string name, ns;
        std::vector<std::string> nodes, sentinels;
        topology::AddressBook node_book, sentinel_book;
    };
    std::vector<One> all;
    std::map<std::string, std::string> strangers;  // plain hosts: what has this address
};

namespace {

// A short name ("redis-2") is another pod in every namespace.
bool is_whole(const std::string& host, const std::string& ns) {
    return !topology::is_host_name(host) || (host + ".").find("." + ns + ".") != std::string::npos;
}

Views unasked(const fleet::Instance& instance) {
    const Error why{ErrorCode::not_found, "it was not queried", {}, {}, {}};
    Views views;
    views.nodes.assign(instance.nodes.size(), fail(why));
    views.sentinels.assign(instance.sentinels.size(), fail(why));
    return views;
}

SentinelLook::Others::One books_of(const fleet::Instance& instance, const Views& views) {
    SentinelLook::Others::One one{instance.full_name(),
                                  instance.ns,
                                  {},
                                  {},
                                  {instance, views},
                                  topology::AddressBook::of_sentinels(instance, views)};
    for (const fleet::Node& node : instance.nodes) one.nodes.push_back(node.name);
    for (const fleet::Node& node : instance.sentinels) one.sentinels.push_back(node.name);
    return one;
}

}  // namespace

topology::Whose SentinelLook::whose(size_t instance) const {
    const std::string own = look.found.inventory.instances[instance].full_name();
    return [own, all = others](const std::string& host, int64_t port) -> std::string {
        const auto stranger = all->strangers.find(net::to_string({host, static_cast<uint16_t>(port)}));
        if (stranger != all->strangers.end()) return stranger->second;
        if (topology::is_loopback(host)) return {};
        const fleet::Node nobody;
        for (const Others::One& one : all->all) {
            if (one.name == own || !is_whole(host, one.ns)) continue;
            if (const auto node = one.node_book.find(host, port, nobody)) return one.name + "/" + one.nodes[*node];
            if (const auto node = one.sentinel_book.find(host, port, nobody))
                return one.name + "/" + one.sentinels[*node];
        }
        return {};
    };
}

std::vector<Finding> SentinelLook::findings(size_t instance) const {
    const topology::Picture& picture = look.pictures[instance];
    std::vector<Finding> findings = topology::find_about_council(look.found.inventory.instances[instance], picture,
                                                                 councils[instance], whose(instance));
    // Those of `status` about single Sentinels.
    for (const Finding& finding : picture.findings) {
        const auto is_same = [&](const Finding& other) {
            return other.code == finding.code && other.node == finding.node;
        };
        if (std::ranges::count(picture.sentinels, finding.node, &topology::SentinelPicture::name) > 0 &&
            std::ranges::none_of(findings, is_same))
            findings.push_back(finding);
    }
    if (!inspected.empty())
        health::explain_link_findings(inspected[instance], health::faulty_links(inspected[instance]), findings);
    critical_first(findings);
    return findings;
}

Result<void> SentinelLook::inspect(Context& context) {
    for (size_t i = 0; i < look.pictures.size(); i++)
        TRY(health::inspect(context, inspected.emplace_back(health::facts_of(look, i))));
    return {};
}

Result<SentinelLook> look_at_sentinels(Context& context) {
    constexpr int rounds = 3;  // Sentinels that know others that know others
    SentinelLook result;
    TRY_ASSIGN(result.look, look(context));
    auto others = std::make_shared<SentinelLook::Others>();
    for (size_t i = 0; i < result.look.pictures.size(); i++)
        others->all.push_back(
            books_of(result.look.found.inventory.instances[i], topology::reported_views(result.look.pictures[i])));
    for (const fleet::Instance& instance : result.look.found.inventory.unselected)
        others->all.push_back(books_of(instance, unasked(instance)));
    result.others = others;
    TRY(keep_those_with_sentinels(result.look));
    std::vector<topology::Refusals> refusals(result.look.pictures.size());
    const auto compared = [&](size_t i) {
        return topology::compare(result.look.found.inventory.instances[i], result.look.pictures[i],
                                 memories_of(result.look.pictures[i]), result.whose(i), refusals[i]);
    };
    for (int i = 0; i < rounds && !context.in_kubernetes(); i++)
        if (!add_remembered(context, result.look, compared(0), others->strangers)) break;
    refusals = ask_refusals(context, result.look);
    for (size_t i = 0; i < result.look.pictures.size(); i++) result.councils.push_back(compared(i));
    return result;
}

}  // namespace redisctl
