#include "fleet/grouping.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

namespace redisctl::fleet {

namespace {

constexpr std::array role_words = {"master",   "primary",   "slave", "slaves", "replica", "replicas", "secondary",
                                   "sentinel", "sentinels", "node",  "nodes",  "leader",  "follower"};

// What tells pods of one system apart; everything else that they carry is common to them.
constexpr std::array own_labels = {"controller-revision-hash",
                                   "pod-template-hash",
                                   "statefulset.kubernetes.io/pod-name",
                                   "apps.kubernetes.io/pod-index",
                                   "role",
                                   "component",
                                   "app.kubernetes.io/component",
                                   "redis-role",
                                   "isMaster",
                                   "redisfailovers-role"};

bool same_label(const kube::Meta& a, const kube::Meta& b, std::string_view key) {
    return !kube::label(a, key).empty() && kube::label(a, key) == kube::label(b, key);
}

// A group while groups are still being put together.
struct Draft {
    std::string name;
    bool firm = false;  // a chart or an operator has said what it is
    bool has_redis = false;
    std::vector<size_t> members;
};

struct Key {
    std::string id, name;
    bool firm = false;
};

Key key_of(const kube::Pod& pod) {
    if (auto name = kube::label(pod.meta, "redisfailovers.databases.spotahome.com/name"); !name.empty())
        return {"failover/" + name, name, true};
    bool chart = !kube::label(pod.meta, "helm.sh/chart").empty() ||
                 kube::label(pod.meta, "app.kubernetes.io/managed-by") == "Helm";
    if (auto instance = kube::label(pod.meta, "app.kubernetes.io/instance"); !instance.empty())
        return {"instance/" + instance + "/" + family(kube::label(pod.meta, "app.kubernetes.io/name")), instance,
                chart};
    auto app = family(kube::label(pod.meta, "app"));
    if (auto release = kube::label(pod.meta, "release"); !release.empty())
        return {"release/" + release + "/" + app, release, true};
    if (auto whole = kube::label(pod.meta, "app.kubernetes.io/part-of"); !whole.empty())
        return {"part-of/" + whole + "/" + family(kube::label(pod.meta, "app.kubernetes.io/name")), whole};
    auto name = family(workload(pod));
    if (name.empty()) name = app.empty() ? workload(pod) : app;
    return {"name/" + name, name};
}

// Labels but for pod and role, as one text; empty when none of them says which application it is.
std::string signature(const kube::Pod& pod) {
    if (kube::label(pod.meta, "app").empty() && kube::label(pod.meta, "app.kubernetes.io/name").empty()) return {};
    std::string out;
    for (const auto& [key, value] : pod.meta.labels)
        if (std::find(own_labels.begin(), own_labels.end(), key) == own_labels.end()) out += key + "=" + value + "\n";
    return out;
}

// The hosts that a pod's arguments and environment call its master: first DNS labels only.
std::set<std::string> named_masters(const Member& member) {
    std::set<std::string> out;
    auto add = [&](std::string_view host) {
        auto first = host.substr(0, host.find_first_of(".: "));
        if (!first.empty() && first.find('$') == std::string_view::npos) out.insert(lower(first));
    };
    for (const auto& process : member.processes) {
        auto list = words(*process.container);
        for (size_t i = 0; i + 1 < list.size(); i++) {
            if (list[i] == "--replicaof" || list[i] == "--slaveof" || list[i] == "replicaof" || list[i] == "slaveof")
                add(list[i + 1]);
            if (list[i] == "monitor" && i + 2 < list.size()) add(list[i + 2]);
        }
        for (const auto& variable : process.container->env)
            if (variable.name.ends_with("MASTER_HOST") && variable.name.find("EXTERNAL") == std::string::npos)
                add(variable.value);
    }
    return out;
}

// The groups of one namespace.
class Assembly {
  public:
    explicit Assembly(std::vector<Member>& members) : members_(members) {}

    void add(size_t member) {
        const auto& pod = *members_[member].pod;
        auto key = key_of(pod);
        auto [it, fresh] = by_id_.try_emplace(key.id, drafts_.size());
        if (fresh) {
            drafts_.push_back({key.name, key.firm, false, {}});
            parent_.push_back(it->second);
        }
        auto& draft = drafts_[it->second];
        draft.firm = draft.firm || key.firm;
        draft.has_redis = draft.has_redis || members_[member].processes.front().kind != NodeKind::sentinel;
        draft.members.push_back(member);
    }

    void join(const std::vector<const kube::Service*>& services) {
        join_same_labels();
        join_named(services);
        join_lone_sentinels();
    }

    std::vector<Group> take(const std::string& ns) {
        std::vector<Group> groups(drafts_.size());
        for (size_t i = 0; i < drafts_.size(); i++)
            for (auto member : drafts_[i].members) groups[root(i)].members.push_back(members_[member]);
        std::vector<Group> out;
        for (size_t i = 0; i < drafts_.size(); i++) {
            if (groups[i].members.empty()) continue;
            groups[i].ns = ns;
            groups[i].name = drafts_[i].name;
            out.push_back(std::move(groups[i]));
        }
        return out;
    }

  private:
    size_t root(size_t i) const {
        while (parent_[i] != i) i = parent_[i];
        return i;
    }

    // The name that stays is that of the group with Redis, the firm one first, else the first's.
    void unite(size_t a, size_t b) {
        a = root(a);
        b = root(b);
        if (a == b) return;
        auto rank = [&](size_t i) { return std::pair(drafts_[i].has_redis, drafts_[i].firm); };
        if (rank(b) > rank(a)) std::swap(a, b);
        parent_[b] = a;
        drafts_[a].has_redis = drafts_[a].has_redis || drafts_[b].has_redis;
        drafts_[a].firm = drafts_[a].firm || drafts_[b].firm;
    }

    bool may_join(size_t a, size_t b) const {
        const auto &x = drafts_[root(a)], &y = drafts_[root(b)];
        return (!x.firm && !y.firm) || !x.has_redis || !y.has_redis;
    }

    void join_same_labels() {
        std::map<std::string, size_t> seen;
        for (size_t i = 0; i < drafts_.size(); i++)
            for (auto member : drafts_[i].members)
                if (auto text = signature(*members_[member].pod); !text.empty())
                    if (auto [it, fresh] = seen.try_emplace(text, i); !fresh && may_join(it->second, i))
                        unite(it->second, i);
    }

    void join_named(const std::vector<const kube::Service*>& services) {
        std::map<std::string, size_t> by_pod;
        for (size_t i = 0; i < drafts_.size(); i++)
            for (auto member : drafts_[i].members) by_pod.emplace(members_[member].pod->meta.name, i);
        for (size_t i = 0; i < drafts_.size(); i++)
            for (auto member : drafts_[i].members)
                for (const auto& host : named_masters(members_[member])) {
                    auto target = by_pod.find(host);
                    if (target == by_pod.end()) target = by_pod.find(pod_behind(host, services));
                    // While the master's pod is gone, the groups that name its Service still belong together.
                    if (target == by_pod.end() && std::ranges::any_of(services, [&](const auto* one) {
                            return one->meta.name == host && !one->selector.empty();
                        }))
                        target = by_pod.emplace(host, i).first;
                    if (target != by_pod.end() && may_join(target->second, i)) unite(target->second, i);
                }
    }

    std::string pod_behind(const std::string& service, const std::vector<const kube::Service*>& services) {
        const auto found = std::ranges::find(services, service, [](const auto* one) { return one->meta.name; });
        if (found == services.end()) return {};
        // After a failover, only the original selector still leads to the initial master's group.
        for (const kube::Labels& selector : {original_selector(**found), (*found)->selector})
            for (const auto& draft : drafts_)
                for (auto member : draft.members)
                    if (selects(selector, members_[member].pod->meta.labels)) return members_[member].pod->meta.name;
        return {};
    }

    void join_lone_sentinels() {
        for (const char* key : {"app.kubernetes.io/instance", "release", "app.kubernetes.io/part-of", "app"})
            for (size_t i = 0; i < drafts_.size(); i++) {
                if (drafts_[root(i)].has_redis) continue;
                auto value = family(kube::label(members_[drafts_[i].members.front()].pod->meta, key));
                std::set<size_t> fitting;
                for (size_t j = 0; !value.empty() && j < drafts_.size(); j++)
                    if (drafts_[j].has_redis &&
                        family(kube::label(members_[drafts_[j].members.front()].pod->meta, key)) == value)
                        fitting.insert(root(j));
                if (fitting.size() == 1) unite(i, *fitting.begin());
            }
    }

    std::vector<Member>& members_;
    std::map<std::string, size_t> by_id_;
    std::vector<Draft> drafts_;
    std::vector<size_t> parent_;
};

void resolve_same_names(std::vector<Group>& groups) {
    std::map<std::pair<std::string, std::string>, int> count;
    for (const auto& group : groups) count[{group.ns, group.name}]++;
    for (auto& group : groups)
        if (count[{group.ns, group.name}] > 1) {
            auto owner = workload(*group.members.front().pod);
            auto base = family(owner);
            group.name = base.empty() ? owner : base;
        }
}

}  // namespace

const kube::OwnerReference* controller_of(const kube::Pod& pod) {
    for (const auto& owner : pod.meta.owners)
        if (owner.controller) return &owner;
    return nullptr;
}

std::string workload(const kube::Pod& pod) {
    const auto* owner = controller_of(pod);
    if (owner == nullptr || owner->kind == "Node") return pod.meta.name;
    if (owner->kind != "ReplicaSet") return owner->name;
    auto hash = "-" + kube::label(pod.meta, "pod-template-hash");
    if (hash.size() > 1 && owner->name.size() > hash.size() && owner->name.ends_with(hash))
        return owner->name.substr(0, owner->name.size() - hash.size());
    return owner->name;  // a ReplicaSet without a Deployment
}

std::string family(std::string_view workload) {
    for (std::string_view word : role_words) {
        if (workload == word) return {};
        if (workload.size() > word.size() + 1 && workload.ends_with("-" + std::string(word)))
            return std::string(workload.substr(0, workload.size() - word.size() - 1));
    }
    return std::string(workload);
}

bool selects(const kube::Labels& selector, const kube::Labels& labels) {
    return !selector.empty() && std::ranges::all_of(selector, [&](const auto& wanted) {
        auto it = labels.find(wanted.first);
        return it != labels.end() && it->second == wanted.second;
    });
}

bool is_chart(const kube::Pod& pod) {
    const std::string chart = kube::label(pod.meta, "helm.sh/chart");
    return chart.starts_with("redis-") || chart.starts_with("valkey-");
}

bool same_release(const kube::Meta& a, const kube::Meta& b) {
    return same_label(a, b, "app.kubernetes.io/instance") || same_label(a, b, "release");
}

bool same_application(const kube::Meta& a, const kube::Meta& b) {
    return (same_label(a, b, "app.kubernetes.io/instance") && same_label(a, b, "app.kubernetes.io/name")) ||
           (same_label(a, b, "release") && same_label(a, b, "app"));
}

uint16_t target_port(const kube::ServicePort& port, const kube::Pod& pod) {
    if (port.target_port.empty()) return port.port;
    for (const kube::Container& container : pod.containers)
        for (const kube::ContainerPort& declared : container.ports)
            if (declared.name == port.target_port) return declared.port;
    return parse_port(port.target_port).value_or(0);
}

std::vector<Group> group_members(std::vector<Member> members, const std::vector<kube::Service>& services) {
    std::map<std::string, Assembly> by_namespace;
    for (size_t i = 0; i < members.size(); i++)
        by_namespace.try_emplace(members[i].pod->meta.ns, members).first->second.add(i);
    std::map<std::string, std::vector<const kube::Service*>> services_in;
    for (const auto& service : services) services_in[service.meta.ns].push_back(&service);

    std::vector<Group> groups;
    for (auto& [ns, assembly] : by_namespace) {
        assembly.join(services_in[ns]);
        for (auto& group : assembly.take(ns)) groups.push_back(std::move(group));
    }
    resolve_same_names(groups);
    std::stable_sort(groups.begin(), groups.end(), [](const auto& a, const auto& b) {
        return a.ns != b.ns ? natural_less(a.ns, b.ns) : natural_less(a.name, b.name);
    });
    return groups;
}

kube::Labels original_selector(const kube::Service& service) {
    const auto recorded = service.meta.annotations.find(original_selector_annotation);
    if (recorded == service.meta.annotations.end() || !service.selector.contains(kube::pod_name_label)) return {};
    kube::Labels selector;
    for (const std::string_view pair : split(recorded->second, ',')) {
        const size_t equals = pair.find('=');
        if (equals == std::string_view::npos) return {};
        selector.emplace(pair.substr(0, equals), pair.substr(equals + 1));
    }
    return selector;
}

}  // namespace redisctl::fleet
