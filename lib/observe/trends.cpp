#include "observe/trends.h"

#include "base/text.h"
#include "health/trends.h"
#include "redis/client_list.h"
#include "topology/findings.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::observe {

namespace {

constexpr Millis trend_interval{1'000}, trend_timeout{3'000};

struct SampledInstance {
    const fleet::Instance& instance;
    topology::Picture& picture;
    std::vector<health::Samples> samples;
    health::Trends trends = {};
};

std::vector<health::Samples> first_samples(const topology::Picture& picture) {
    std::vector<health::Samples> samples(picture.nodes.size());
    for (size_t i = 0; i < samples.size(); i++)
        if (const auto& view = picture.nodes[i].view; view && view->statistics) samples[i] = {*view->statistics};
    return samples;
}

std::vector<redis::Request> sample_requests() {
    return {{"INFO", "all"}, {"CLIENT", "LIST", "TYPE", "replica"}, {"CONFIG", "GET", "auto-aof-rewrite-percentage"}};
}

void add_sample(const std::vector<redis::Value>& replies, health::Samples& samples) {
    Result<redis::InfoFields> info = redis::read_info(replies[0], "server");
    if (!info) return;
    // Counters cannot be compared across a restart or a change of role.
    for (const char* field : {"run_id", "role"})
        if (redis::text_of(*info, field) != redis::text_of(samples.front().info, field)) return;
    redis::Statistics sample{SteadyClock::now(), std::move(*info)};
    if (const auto replicas = redis::read_client_list(replies[1]); replicas && !replicas->empty())
        sample.newest_link_seconds = std::ranges::min(*replicas, {}, &redis::ConnectedClient::age_seconds).age_seconds;
    sample.aof_rewrite_percentage = parse_int(redis::config_get_value(replies[2]));
    samples.push_back(std::move(sample));
}

// False if no instance needs another sample.
Result<bool> sample_suspects(Context& context, std::vector<SampledInstance>& all) {
    std::vector<fleet::Call> calls;
    std::vector<health::Samples*> asked;
    TimePoint newest;
    for (SampledInstance& one : all)
        for (size_t i = 0; i < one.samples.size(); i++) {
            if (!one.trends.needs_sample || one.samples[i].empty()) continue;
            calls.push_back({&one.instance.nodes[i], sample_requests()});
            asked.push_back(&one.samples[i]);
            newest = std::max(newest, one.samples[i].back().read_at);
        }
    if (calls.empty()) return false;
    context.fleet().keep_connections();
    TRY(context.loop().pause(Deadline(newest + trend_interval)));
    TRY_ASSIGN(const auto outcomes, context.fleet().exec_unless_interrupted(calls, Deadline::after(trend_timeout)));
    for (size_t i = 0; i < outcomes.size(); i++)
        if (outcomes[i].replies) add_sample(*outcomes[i].replies, *asked[i]);
    return true;
}

// Another check may have reported the same problem. The more severe finding stays.
void merge_trends(topology::Picture& picture, const std::vector<Finding>& trends) {
    std::vector<Finding> added;
    for (const Finding& trend : trends) {
        const auto is_same = [&](const Finding& other) { return other.code == trend.code && other.node == trend.node; };
        std::erase_if(picture.findings,
                      [&](const Finding& other) { return is_same(other) && other.severity < trend.severity; });
        if (std::ranges::none_of(picture.findings, is_same) && std::ranges::none_of(added, is_same))
            added.push_back(trend);
    }
    picture.findings.insert(picture.findings.begin(), added.begin(), added.end());
    critical_first(picture.findings);
    topology::judge(picture);
}

}  // namespace

Result<void> add_trends(Context& context, Look& seen) {
    std::vector<SampledInstance> all;
    all.reserve(seen.pictures.size());
    for (size_t i = 0; i < seen.pictures.size(); i++)
        all.push_back({seen.found.inventory.instances[i], seen.pictures[i], first_samples(seen.pictures[i])});
    for (size_t round = 1;; round++) {
        for (SampledInstance& one : all)
            if (round == 1 || one.trends.needs_sample)
                one.trends = health::find_trends(one.instance, one.picture, one.samples);
        if (round == health::max_samples) break;
        TRY_ASSIGN(const bool sampled, sample_suspects(context, all));
        if (!sampled) break;
    }
    for (SampledInstance& one : all) merge_trends(one.picture, one.trends.findings);
    return {};
}

}  // namespace redisctl::observe
