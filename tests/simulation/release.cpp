// The StatefulSet controller with its default policy, OrderedReady, and the kubelet.
#include "model.h"

#include <algorithm>
#include <utility>

namespace redisctl::simulation {

namespace {

constexpr Millis pod_creation_time{1'000}, shortest_termination{500}, readiness_delay{10'000};
// As in the cluster of tests/cluster.
constexpr Millis not_ready_after{20'000}, evicted_after{50'000};

}  // namespace

void Model::install(Release values) {
    values.pods.assign(nodes.size(), Pod{.has_hooks = values.is_hardened, .deleted_at = std::nullopt});
    release = std::move(values);
    for (Node& node : nodes) {
        for (const auto& [name, value] : configured) node.settings[name] = value;
        if (release->is_hardened && !node.is_master()) node.master = master_service;
    }
    advance(readiness_delay);
}

void Model::terminate(size_t index) {
    Pod& pod = release->pods.at(index);
    if (!pod.is_missing && !pod.deleted_at) pod.deleted_at = SteadyClock::now();
}

// The page cache outlives the process, so an AOF is complete.
void Model::crash(size_t index, Millis downtime) {
    Pod& pod = release->pods.at(index);
    if (nodes.at(index).is_down()) return;
    if (persistence == Persistence::aof) save(index);
    pod.has_crashed = true;
    pod.has_lost_power = pod.was_replica = false;
    start_server(index, downtime);
}

void Model::boot(size_t index, const Writes& unsynced) {
    constexpr Millis boot_time{3'000};
    Node& node = nodes.at(index);
    if (node.is_down()) return;
    const size_t erased =
        std::erase_if(node.writes, [&](int write) { return std::ranges::binary_search(unsynced, write); });
    node.offset -= static_cast<int64_t>(erased * stream_bytes(1).size());
    if (persistence == Persistence::aof) save(index);
    Pod& pod = release->pods.at(index);
    pod.has_crashed = pod.has_lost_power = true;
    pod.was_replica = false;
    start_server(index, boot_time);
}

// A snapshot of a running pod looks like a power loss.
void Model::replace_volume(size_t index, DataFile file) {
    Node& node = nodes.at(index);
    node.writes = file.writes;
    node.file = std::move(file);
    node.hook.source_run_id.clear();
    Pod& pod = release->pods.at(index);
    pod.has_crashed = pod.has_lost_power = true;
    pod.was_replica = false;
    pod.saved.clear();
}

void Model::stop_api_server(Millis duration) {
    api_down_until = SteadyClock::now() + duration;
}

// After an API outage, the EndpointSlice controller fails on its outdated cache, and backs off for minutes. Any change
// of the Service makes it try again.
void Model::patch_service(const std::string& name, const std::string& pod) {
    constexpr Millis cache_delay{12'000}, controller_back_off{140'000};
    Service& service = services.at(name);
    const bool is_cache_outdated = release && SteadyClock::now() < api_down_until + cache_delay;
    const std::string routed = service.routed_pod();
    service.pod = pod;
    service.stale_pod = is_cache_outdated && routed != pod ? routed : "";
    if (service.stale_pod.empty()) return;
    later.emplace(SteadyClock::now() + controller_back_off,
                  [name](Model& then) { then.services.at(name).stale_pod.clear(); });
}

void Model::start_server(size_t index, Millis downtime) {
    Node& node = nodes.at(index);
    const std::string source_on_volume = node.hook.source_run_id;
    restart(index, RestartWith::older_file, downtime);
    node.loading_until = node.down_until + (node.writes.empty() ? Millis(0) : release->load_time);
    node.password = node.second_password = node.masterauth = release->password;
    if (!release->pods.at(index).has_hooks) {
        node.settings = Node().settings;
        return;
    }
    node.hook.source_run_id = source_on_volume;
    begin_start_hook(index);
}

void Model::stop_pod(size_t index) {
    Node& node = nodes.at(index);
    Pod& pod = release->pods.at(index);
    if (!node.is_down() && !node.is_running()) {  // it hangs, and is killed
        if (persistence == Persistence::aof) save(index);
        pod.has_crashed = true;
    } else if (!node.is_down()) {
        // A master waits up to 10 s for its replicas (redis src/server.c, prepareForShutdown).
        constexpr Millis shutdown_timeout{10'000};
        for (Node& replica : nodes) {
            const auto delay = delays.find(static_cast<size_t>(&replica - nodes.data()));
            const bool is_in_time = delay != delays.end() && delay->second < shutdown_timeout;
            if (is_in_time && replica.link_up && replica.responds() && source_of(replica) == index)
                receive_stream(replica, node, SteadyClock::now());
        }
        save(index);
        pod.has_crashed = pod.has_lost_power = false;
        pod.was_replica = pod.has_hooks && node.link_up;
    }
    disconnect_replicas_of(node);
    drop_link(node);
    node.down_until = TimePoint::max();
    pod.deleted_at.reset();
    pod.is_missing = true;
    note_change();
}

bool Model::is_worker_not_ready(size_t index) const {
    return nodes.at(index).is_cut_off() && SteadyClock::now() >= release->pods.at(index).cut_since + not_ready_after;
}

bool Model::is_ready(size_t index) const {
    const Node& node = nodes.at(index);
    if (node.is_down() || is_worker_not_ready(index) || node.hook.delays_readiness) return false;
    return SteadyClock::now() >= node.started + readiness_delay;
}

bool Model::is_rolled_out() const {
    for (size_t i = 0; i < nodes.size(); i++) {
        const Pod& pod = release->pods[i];
        if (!is_ready(i) || pod.deleted_at || pod.revision != release->revision) return false;
    }
    return true;
}

void Model::run_release(Millis tick) {
    const TimePoint now = SteadyClock::now();
    const size_t master = selected();
    if (!has_writer(master) || !accepts_writes(master) || nodes[master].is_cut_off()) ledger.downtime += tick;

    bool are_lower_ordinals_ready = true;
    std::optional<size_t> highest_outdated;
    for (size_t i = 0; i < nodes.size(); i++) {
        Pod& pod = release->pods[i];
        const bool has_kubelet = !nodes[i].is_cut_off() && now >= api_down_until;
        if (nodes[i].is_cut_off() && now >= pod.cut_since + evicted_after) terminate(i);
        const bool is_due = pod.deleted_at && now >= *pod.deleted_at + shortest_termination;
        if (has_kubelet && is_due && !does_stop_hook_wait(i)) stop_pod(i);
        if (has_kubelet && pod.is_missing && !release->is_scaled_to_zero && are_lower_ordinals_ready) {
            pod.is_missing = false;
            pod.revision = release->revision;
            pod.has_hooks = release->is_hardened;
            nodes[i].pod_generation++;
            start_server(i, pod_creation_time + release->attach_time);
        }
        run_start_hook(i);
        are_lower_ordinals_ready = are_lower_ordinals_ready && is_ready(i) && !pod.deleted_at;
        if (pod.revision != release->revision) highest_outdated = i;
    }
    if (are_lower_ordinals_ready && highest_outdated) terminate(*highest_outdated);
    size_t remaining = nodes.size();
    while (remaining > 0 && release->pods[remaining - 1].is_missing) remaining--;
    if (release->is_scaled_to_zero && remaining > 0) terminate(remaining - 1);
}

}  // namespace redisctl::simulation
