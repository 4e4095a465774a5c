#include "guard_trials.h"

#include "guard.h"
#include "seeds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <random>
#include <utility>
#include <vector>

namespace redisctl::simulation {

namespace {

constexpr Millis worker_absence{45'000}, time_to_repair{180'000};
constexpr size_t faults_per_trial = 4;

std::vector<size_t> nodes_on_worker_of(const Model& model, size_t node) {
    std::vector<size_t> found;
    for (size_t i = 0; i < model.nodes.size(); i++)
        if (model.workers[i] == model.workers[node]) found.push_back(i);
    return found;
}

void cut_off_worker(Model& model, size_t node) {
    for (const size_t i : nodes_on_worker_of(model, node))
        model.nodes[i].cut_until = SteadyClock::now() + worker_absence;
}

void power_off_worker(Model& model, size_t node) {
    cut_off_worker(model, node);
    for (const size_t i : nodes_on_worker_of(model, node)) {
        model.hang(i, worker_absence);
        model.later.emplace(SteadyClock::now() + worker_absence,
                            [i](Model& then) { then.restart(i, RestartWith::older_file, Millis(1'000)); });
    }
}

// The stock chart's pod is Ready before it has synced.
void roll_out(Model& model) {
    const Millis time_per_pod = Millis(8'000) + model.start_time;
    for (size_t i = 0; i < model.nodes.size(); i++) {
        const auto replace = [i](Model& then) {
            then.restart(then.nodes.size() - 1 - i, RestartWith::all_data, Millis(3'000));
        };
        model.later.emplace(SteadyClock::now() + static_cast<int64_t>(i) * time_per_pod, replace);
    }
}

void reset_selectors(Model& model) {
    for (auto& [name, service] : model.services) service.pod = "redis-0";
}

std::vector<Fault> faults_for_guard() {
    using Client = SimulatedClient;
    std::vector<Fault> faults{
        {"rollout", [](Client& client) { roll_out(client.model); }},
        {"selector reset", [](Client& client) { reset_selectors(client.model); }},
        {"API errors", [](Client& client) { client.api_down_until = SteadyClock::now() + Millis(12'000); }},
        {"answer lost", [](Client& client) { client.loses_answer = true; }},
        {"guard killed", [](Client&) { throw Killed(Killed::Next::status, Millis(0)); }, true},
    };
    for (const size_t distance : {0UL, 1UL}) {
        const auto add = [&](const char* what, const std::function<void(Model&, size_t)>& begin) {
            const auto hit = [=](Client& client) {
                begin(client.model, (client.model.selected() + distance) % client.model.nodes.size());
            };
            faults.push_back({fmt::format("{} {}", distance == 0 ? "master" : "replica", what), hit});
        };
        add("is partitioned", cut_off_worker);
        add("is powered off", power_off_worker);
        add("crashes", [](Model& model, size_t i) { model.restart(i, RestartWith::older_file, Millis(500)); });
        add("restarts empty", [](Model& model, size_t i) { model.restart(i, RestartWith::nothing, Millis(2'000)); });
        add("restarts slowly", [](Model& model, size_t i) { model.restart(i, RestartWith::all_data, Millis(30'000)); });
    }
    return faults;
}

Model guarded_model(std::mt19937& random) {
    set_virtual_time(TimePoint(std::chrono::hours(1)));
    const size_t size = 2 + random() % 3;
    Model model(Platform::kubernetes, size);
    const bool shares_worker = size == 4 || (size == 3 && random() % 4 == 0);
    if (shares_worker) model.workers.back() = random() % (size - 1);
    if (random() % 4 == 0) model.start_time += Millis(30'000);
    if (const bool has_large_data = random() % 3 == 0; has_large_data) {
        model.start_time += Millis(8'000);
        model.full_resync_time = Millis(15'000);
    }
    model.persistence = random() % 2 == 0 ? Persistence::rdb : Persistence::aof;
    model.writer = random() % 4 == 0 ? Writer::idle : Writer::on_routed_master;
    model.forbids_two_writers = true;
    if (size > 2 && random() % 3 != 0)
        model.configured = {{"min-replicas-to-write", "1"}, {"min-replicas-max-lag", "5"}};
    for (Node& node : model.nodes)
        for (const auto& [name, value] : model.configured) node.settings[name] = value;
    model.write(0, 100);
    model.save(0);
    model.write(0, 50);
    model.advance(Millis(1'000));
    return model;
}

class GuardTrial {
  public:
    GuardTrial(unsigned long seed, bool is_traced, const Environment& environment)
        : random_(seed), model_(guarded_model(random_)), guard_(client_, environment) {
        client_.is_traced = is_traced;
        if (is_traced)
            fmt::print("workers {}, a start takes {} ms, a full resync {} ms\n", model_.workers,
                       model_.start_time.count(), model_.full_resync_time.count());
    }

    void run_separate_faults() {
        guard_.step();
        for (size_t i = 0; i < faults_per_trial && model_.violations.empty(); i++) {
            const Writes replicated = model_.nodes.at((model_.selected() + 1) % model_.nodes.size()).writes;
            schedule_fault(client_.requests);
            run_until_quiet(client_.requests);
            if (!is_healthy()) model_.violations.insert("a single fault was not repaired");
            if (!std::ranges::includes(model_.nodes.at(model_.selected()).writes, replicated))
                model_.violations.insert("a single fault lost a replicated write");
        }
    }

    void run_overlapping_faults() {
        constexpr size_t longest_gap = 40;  // requests
        size_t request = 0;
        for (size_t i = 0; i < faults_per_trial; i++) {
            request += 1 + random_() % longest_gap;
            schedule_fault(request);
        }
        run_until_quiet(request);
    }

    // As in the upgrade of a node pool: the pods stop cleanly, one after another, and can take long to start.
    void run_staggered_restarts() {
        const TimePoint began = SteadyClock::now();
        for (size_t node = 0; node < model_.nodes.size(); node++) {
            const Millis delay(2'000 + random_() % 20'000), downtime(1'000 + random_() % 35'000);
            if (client_.is_traced)
                fmt::print("node {} stops at {} ms for {} ms\n", node, delay.count(), downtime.count());
            model_.later.emplace(began + delay,
                                 [=](Model& then) { then.restart(node, RestartWith::all_data, downtime); });
        }
        const auto has_settled = [&] { return model_.later.empty() && is_healthy(); };
        while (SteadyClock::now() < began + time_to_repair && !has_settled()) {
            const size_t master = model_.selected();
            if (model_.accepts_writes(master)) past_writes_.emplace(SteadyClock::now(), model_.nodes.at(master).writes);
            guard_.step();
            if (model_.selected() != master) check_promotion_without_gap(master);
        }
        for (int i = 0; i < 3; i++) guard_.step();
        check_minimum_is_restored();
    }

    bool is_healthy() const {
        return writes_work() && model_.linked_replicas(model_.selected()) == model_.nodes.size() - 1;
    }
    const Model& model() const { return model_; }

  private:
    bool writes_work() const {
        return std::ranges::all_of(model_.services, [&](const auto& entry) {
            return model_.accepts_writes(node_at(entry.second.pod).value());
        });
    }

    // The writes of the last polls are the tail that any failover can lose.
    void check_promotion_without_gap(size_t old_master) {
        constexpr Millis tail{4'000};
        const std::map<TimePoint, Writes> past = std::exchange(past_writes_, {});
        const auto before_tail = past.empty() ? past.begin() : past.upper_bound(past.rbegin()->first - tail);
        if (before_tail == past.begin()) return;
        const Writes& known = std::prev(before_tail)->second;
        if (std::ranges::includes(model_.nodes.at(old_master).writes, known) &&
            !std::ranges::includes(model_.nodes.at(model_.selected()).writes, known))
            model_.violations.insert("a node with a known gap was promoted");
    }

    void check_minimum_is_restored() {
        for (const auto& [name, value] : model_.configured)
            if (is_healthy() && model_.nodes.at(model_.selected()).settings.at(name) != value)
                model_.violations.insert("a repair left " + name + " changed");
    }

    void schedule_fault(size_t request) {
        const Fault& fault = faults_.at(random_() % faults_.size());
        if (client_.is_traced) fmt::print("at request {}: {}\n", request, fault.name);
        client_.schedule(request, fault);
    }

    void run_until_quiet(size_t last_fault) {
        constexpr int quiet_polls = 3;
        while (client_.requests <= last_fault) guard_.step();
        const Deadline end = Deadline::after(worker_absence + time_to_repair);
        for (int quiet = 0; quiet < quiet_polls && !end.passed();) {
            guard_.step();
            const bool has_ended = model_.later.empty() && std::ranges::all_of(model_.nodes, &Node::responds);
            quiet = has_ended && is_healthy() && guard_.alarms().open().empty() ? quiet + 1 : 0;
        }
        const bool has_alarm = !guard_.alarms().open().empty();
        if (!is_healthy() && !has_alarm) model_.violations.insert("a fault remains without an alarm");
        if (is_healthy() && has_alarm) model_.violations.insert("a healthy instance has an alarm");
        check_minimum_is_restored();
        if (client_.is_traced) fmt::print("afterwards:\n{}", model_.describe());
    }

    const std::vector<Fault> faults_ = faults_for_guard();
    std::mt19937 random_;
    Model model_;
    SimulatedClient client_{model_, {}};
    SimulatedGuard guard_;
    std::map<TimePoint, Writes> past_writes_;  // of the current master, before each poll
};

}  // namespace

bool guard_trials_pass(unsigned long first_seed, unsigned long count, const Environment& environment) {
    SeedsByViolation violations;
    Seeds unrepaired;
    for (unsigned long seed = first_seed; seed < first_seed + count; seed++) {
        GuardTrial trial(seed, count == 1, environment);
        if (seed % 2 == 0)
            trial.run_separate_faults();
        else
            trial.run_overlapping_faults();
        for (const std::string& violation : trial.model().violations) violations[violation].push_back(seed);
        if (!trial.is_healthy()) unrepaired.push_back(seed);

        GuardTrial staggered(seed, count == 1, environment);
        staggered.run_staggered_restarts();
        for (const std::string& violation : staggered.model().violations) violations[violation].push_back(seed);
    }
    print_violations(violations);
    fmt::print("guard: {} trials, {} left to a person [{}]\n", count, unrepaired.size(), first_examples(unrepaired));
    return violations.empty();
}

}  // namespace redisctl::simulation
