#include "health/trends.h"

#include "base/text.h"
#include "redis/client_list.h"
#include "rules/findings.h"
#include "rules/trends.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::health {

namespace {

constexpr Millis trend_interval{1'000}, trend_timeout{3'000};

struct SampledInstance {
    InstanceState& state;
    std::vector<rules::Samples> samples;
    rules::Trends trends = {};
};

std::vector<rules::Samples> first_samples(const InstanceState& state) {
    std::vector<rules::Samples> samples(state.nodes.size());
    for (size_t i = 0; i < samples.size(); i++)
        if (const auto& view = state.nodes[i].view; view && view->statistics)
            samples[i].push_back(redis::parse_statistics(*view->statistics));
    return samples;
}

std::vector<redis::Request> sample_requests() {
    return {{"INFO", "all"}, {"CLIENT", "LIST", "TYPE", "replica"}, {"CONFIG", "GET", "auto-aof-rewrite-percentage"}};
}

void add_sample(const std::vector<redis::Value>& replies, rules::Samples& samples) {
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
    std::vector<rules::Samples*> asked;
    TimePoint newest;
    for (SampledInstance& one : all)
        for (size_t i = 0; i < one.samples.size(); i++) {
            if (!one.trends.needs_sample || one.samples[i].empty()) continue;
            calls.push_back({&one.state.nodes[i], sample_requests()});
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
void merge_trends(InstanceState& state, const std::vector<Finding>& trends) {
    std::vector<Finding> added;
    for (const Finding& trend : trends) {
        const auto is_same = [&](const Finding& other) { return other.code == trend.code && other.node == trend.node; };
        const auto is_weaker = [&](const Finding& other) { return is_same(other) && other.severity < trend.severity; };
        std::erase_if(state.findings, is_weaker);
        std::erase_if(added, is_weaker);
        if (std::ranges::none_of(state.findings, is_same) && std::ranges::none_of(added, is_same))
            added.push_back(trend);
    }
    state.findings.insert(state.findings.begin(), added.begin(), added.end());
    critical_first(state.findings);
    rules::judge(state);
}

}  // namespace

Result<void> add_trends(Context& context, Observation& seen) {
    std::vector<SampledInstance> all;
    all.reserve(seen.instances.size());
    for (InstanceState& state : seen.instances) all.push_back({state, first_samples(state)});
    for (size_t round = 1;; round++) {
        for (SampledInstance& one : all)
            if (round == 1 || one.trends.needs_sample) one.trends = rules::find_trends(one.state, one.samples);
        if (round == rules::max_samples) break;
        TRY_ASSIGN(const bool sampled, sample_suspects(context, all));
        if (!sampled) break;
    }
    for (SampledInstance& one : all) merge_trends(one.state, one.trends.findings);
    return {};
}

void add_standing_risks(InstanceState& state) {
    const std::vector<Finding> risks = rules::find_standing_risks(state, first_samples(state));
    if (!risks.empty()) merge_trends(state, risks);
}

}  // namespace redisctl::health
