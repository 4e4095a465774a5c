#include "commands/status/mermaid.h"

#include "base/text.h"
#include "kube/reads.h"
#include "session/node_container.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl {

namespace {

constexpr Millis machines_read_in{5'000};
constexpr std::string_view zone_label = "topology.kubernetes.io/zone";

// Escapes text for a quoted label: a quote would end the label, and # starts a character code.
std::string in_quotes(std::string_view text) {
    std::string out = "\"";
    for (const char c : printable(text))
        out += c == '"' ? "#quot;" : c == '#' ? "#35;" : c == '<' ? "#lt;" : std::string(1, c);
    return out + '"';
}

class Drawing {
  public:
    explicit Drawing(const Places& places) : places_(places) {}

    std::string text() const { return out_; }

    void add(const InstanceState& state) {
        const size_t box = boxes_++;
        out_ += fmt::format("  subgraph i{} [{}]\n", box, in_quotes(state.full_name()));
        std::map<std::string, std::string> ids;
        for (const NodeState& node : state.nodes) {
            const std::string id = fmt::format("i{}n{}", box, ids.size());
            ids.emplace(node.name, id);
            out_ += fmt::format("    {}[{}]{}\n", id, label_of(state, node), style_of(node));
        }
        for (const NodeState& node : state.nodes) add_link(node, ids);
        add_sentinels(state, box, ids);
        add_services(state, box, ids);
        out_ += "  end\n";
    }

  private:
    std::string label_of(const InstanceState& state, const NodeState& node) const {
        std::vector<std::string> lines{node.name};
        lines.emplace_back(node.view ? redis::role_name(node.view->role) : "no answer");
        if (const auto place = places_.find({state.full_name(), node.name}); place != places_.end()) {
            if (!place->second.zone.empty()) lines.push_back("zone " + place->second.zone);
            for (const std::string& volume : place->second.volumes) lines.push_back("volume " + volume);
        }
        std::string label;
        for (const std::string& line : lines) {
            const std::string one = in_quotes(line);
            label += (label.empty() ? "" : "<br/>") + one.substr(1, one.size() - 2);
        }
        return '"' + label + '"';
    }

    static std::string_view style_of(const NodeState& node) {
        if (!node.view) return ":::silent";
        return node.view->role == redis::Role::master ? ":::master" : "";
    }

    void add_link(const NodeState& node, const std::map<std::string, std::string>& ids) {
        const auto master = ids.find(node.master_node);
        if (master == ids.end() || !node.view) return;
        const bool up = node.view->link_up.value_or(false);
        const std::string says = !up              ? "no link"
                                 : node.lag_bytes ? human_bytes(static_cast<uint64_t>(*node.lag_bytes)) + " behind"
                                                  : "";
        out_ += fmt::format("    {} {}{} {}\n", master->second, up ? "-->" : "-.-x",
                            says.empty() ? "" : fmt::format("|{}|", in_quotes(says)), ids.at(node.name));
    }

    void add_sentinels(const InstanceState& state, size_t box, const std::map<std::string, std::string>& ids) {
        std::map<std::string, std::vector<std::string>> by_master;
        for (const SentinelState& sentinel : state.sentinels) by_master[sentinel.master_node].push_back(sentinel.name);
        size_t number = 0;
        for (const auto& [master, names] : by_master) {
            const std::string id = fmt::format("i{}s{}", box, number++);
            out_ += fmt::format(
                "    {}{{{{{}}}}}\n", id,
                in_quotes(fmt::format("{}: {}", names.size() == 1 ? "Sentinel" : "Sentinels", fmt::join(names, ", "))));
            if (const auto found = ids.find(master); found != ids.end())
                out_ += fmt::format("    {} -.-> {}\n", id, found->second);
        }
    }

    void add_services(const InstanceState& state, size_t box, const std::map<std::string, std::string>& ids) {
        size_t number = 0;
        for (const ServiceState& service : state.routes) {
            if (service.type != "master" && service.type != "replicas") continue;
            const std::string id = fmt::format("i{}v{}", box, number++);
            out_ += fmt::format("    {}([{}])\n", id, in_quotes("Service " + service.name));
            for (const std::string& name : service.ready)
                if (const auto found = ids.find(name); found != ids.end())
                    out_ += fmt::format("    {} --> {}\n", id, found->second);
        }
    }

    const Places& places_;
    std::string out_ = "flowchart TB\n  classDef master stroke-width:3px\n  classDef silent stroke-dasharray:4\n";
    size_t boxes_ = 0;
};

}  // namespace

Result<Places> places_of(Context& context, const fleet::Found& found) {
    Places places;
    if (context.client() == nullptr) return places;
    const Deadline deadline = Deadline::after(machines_read_in);
    std::map<std::string, kube::Reading<kube::K8sNode>> machines;
    for (const fleet::Instance& instance : found.inventory.instances)
        for (const fleet::Node& node : instance.nodes)
            if (!node.k8s_node.empty() && !machines.contains(node.k8s_node))
                machines.emplace(node.k8s_node, kube::read_k8s_node(*context.client(), node.k8s_node, deadline));
    const auto done = [](const auto& read) { return read.second.done(); };
    const Result<void> waited = context.loop().run([&] { return std::ranges::all_of(machines, done); }, deadline);
    if (!waited && waited.error().code == ErrorCode::interrupted) return fail(waited.error());
    std::map<std::string, std::string> zones;
    for (auto& [name, read] : machines)
        if (read.done())
            if (const auto machine = read.take()) zones[name] = kube::label(machine->meta, zone_label);
    for (const fleet::Instance& instance : found.inventory.instances)
        for (const fleet::Node& node : instance.nodes) {
            Place& place = places[{instance.full_name(), node.name}];
            place.zone = zones[node.k8s_node];
            if (const kube::Pod* pod = pod_of(instance, node))
                for (const kube::Volume& volume : pod->volumes)
                    if (!volume.pvc.empty()) place.volumes.push_back(volume.pvc);
        }
    return places;
}

std::string mermaid(const std::vector<InstanceState>& states, const Places& places) {
    Drawing drawing(places);
    for (const InstanceState& state : states) drawing.add(state);
    return drawing.text();
}

}  // namespace redisctl
