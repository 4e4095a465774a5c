#include "session/leftovers.h"

#include "changes/executor/live_instance_client.h"
#include "changes/executor/switch_record.h"
#include "topology/findings.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

namespace {

using SettingValues = std::map<std::string, std::string, std::less<>>;

std::vector<SettingValues> read_temporary_settings(changes::InstanceClient& client,
                                                   const std::vector<std::string>& nodes) {
    std::vector<changes::Words> requests;
    for (const std::string& name : changes::temporary_setting_names()) requests.push_back({"CONFIG", "GET", name});
    std::vector<changes::Ask> asks;
    asks.reserve(nodes.size());
    for (const std::string& node : nodes) asks.push_back({node, requests});
    std::vector<SettingValues> all;
    for (const changes::Answer& answer : client.ask(asks, Deadline::after(Millis(2'000)))) {
        SettingValues& values = all.emplace_back();
        if (!answer) continue;
        for (const redis::Value& reply : *answer)
            if (reply.elements.size() == 2) values.emplace(reply.elements[0].text, reply.elements[1].text);
    }
    return all;
}

}  // namespace

std::vector<Finding> leftover_findings(Context& context, const fleet::Instance& instance,
                                       const topology::Picture& picture) {
    const bool disagreement = std::ranges::count(picture.findings, "MASTER_DISAGREEMENT", &Finding::code) > 0;
    const bool suspect = std::ranges::any_of(picture.nodes, [](const topology::NodePicture& node) {
        return node.view && (node.view->good_replicas || node.view->priority == 0);
    });
    if (!suspect && !disagreement) return {};
    std::vector<size_t> indexes;
    std::vector<std::string> names, masters;
    for (size_t i = 0; i < picture.nodes.size(); i++) {
        if (!picture.nodes[i].view) continue;
        indexes.push_back(i);
        names.push_back(picture.nodes[i].name);
        if (picture.nodes[i].view->role == redis::Role::master) masters.push_back(names.back());
    }
    changes::LiveInstanceClient client(context.loop(), context.fleet(), instance, context.client());
    const auto record = changes::read_switch_record(client, masters.empty() ? names : masters);
    if (record && changes::is_running(client, names, *record)) return {};

    topology::Findings out(instance, picture);
    const std::vector<SettingValues> settings = read_temporary_settings(client, names);
    for (size_t n = 0; n < indexes.size(); n++) {
        const fleet::Node& node = instance.nodes[indexes[n]];
        const redis::NodeView& view = *picture.nodes[indexes[n]].view;
        for (const changes::Leftover& one : changes::find_leftovers(node, view.run_id, settings[n], record))
            out.add(Severity::critical, "CHANGE_LEFTOVER", one.node,
                    fmt::format("{} still has the temporary {} {} of an interrupted switch: {}", one.node, one.name,
                                one.found,
                                one.name == "replica-priority" ? "the Sentinels cannot promote it"
                                                               : "as the master it may refuse writes"),
                    out.command("heal"));
        if (disagreement && record && view.role == redis::Role::master && record->to.is(node, view.run_id))
            out.add(Severity::critical, "CHANGE_LEFTOVER", node.name,
                    fmt::format("switch {} promoted {}, and was interrupted before it redirected the clients",
                                record->operation(), node.name),
                    out.command("heal"));
    }
    return out.take();
}

}  // namespace redisctl
