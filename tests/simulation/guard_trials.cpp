#include "guard_trials.h"

#include "guard.h"
#include "guard_setup.h"
#include "progress.h"
#include "seeds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <random>
#include <stdexcept>
#include <utility>
#include <vector>

namespace redisctl::simulation {

namespace {

constexpr Millis time_to_repair{300'000};
constexpr size_t faults_per_trial = 4;

class GuardTrial {
  public:
    GuardTrial(const GuardSetup& setup, bool is_traced, const Environment& environment)
        : setup_(setup), model_(model_for(setup)), guard_(client_, environment, options_for(setup)) {
        constexpr int first_polls = 6;
        model_.after_tick = [this] { progress_.observe(guard_.is_active()); };
        for (int i = 0; i < first_polls; i++) guard_.step();
        client_.requests = 0;
        client_.is_traced = is_traced;
        if (is_traced) fmt::print("{}\n", describe(setup));
    }

    void run_separate_faults(std::mt19937& random) {
        for (size_t i = 0; i < faults_per_trial && model_.violations.empty() && is_healthy(); i++) {
            const Writes replicated = model_.nodes.at((model_.selected() + 1) % model_.nodes.size()).writes;
            run({{client_.requests, &draw_fault(random)}});
            // Without the flag, the guard promotes no node.
            if (!setup_.failover_after) continue;
            if (!is_healthy()) model_.violations.insert("a single fault was not repaired");
            if (!std::ranges::includes(model_.nodes.at(model_.selected()).writes, replicated))
                model_.violations.insert("a single fault lost a replicated write");
        }
    }

    void run_overlapping_faults(std::mt19937& random) {
        constexpr size_t longest_gap = 40;  // requests
        model_.has_many_faults = true;
        Schedule schedule;
        for (size_t request = 0; schedule.size() < faults_per_trial;) {
            request += 1 + random() % longest_gap;
            schedule[request] = &draw_fault(random);
        }
        run(schedule);
    }

    // Returns the number of requests until the instance was repaired, or else until it was left to a person.
    size_t run(const Schedule& schedule) {
        constexpr int quiet_polls = 3, idle_polls = 45;
        for (const auto& [request, fault] : schedule) client_.schedule(request, *fault);
        const size_t last_fault = schedule.rbegin()->first;
        while (client_.requests <= last_fault) guard_.step();

        const Deadline end = Deadline::after(longest_fault + time_to_repair);
        size_t busy_until = client_.requests;
        for (int quiet = 0, idle = 0; quiet < quiet_polls && idle < idle_polls && !end.passed();) {
            const size_t commands = client_.commands;
            guard_.step();
            const bool has_ended = model_.later.empty() && std::ranges::all_of(model_.nodes, &Node::responds) &&
                                   guard_.is_active() && (!model_.release || model_.is_rolled_out()) &&
                                   SteadyClock::now() >= model_.locked_by_user_until;
            quiet = has_ended && is_healthy() && !guard_.has_alarm() ? quiet + 1 : 0;
            idle = has_ended && client_.commands == commands && !guard_.is_saving() ? idle + 1 : 0;
            if (idle == 0) busy_until = client_.requests;
        }
        if (!is_healthy() && !is_working_chain() && !guard_.has_alarm())
            model_.violations.insert("a fault remains without an alarm");
        if (is_healthy() && guard_.has_alarm()) model_.violations.insert("a healthy instance has an alarm");
        check_minimum_is_restored();
        if (client_.is_traced) fmt::print("afterwards:\n{}", model_.describe());
        return busy_until;
    }

    // As in the upgrade of a node pool: the pods stop cleanly, one after another, and can take long to start.
    void run_staggered_restarts(std::mt19937& random) {
        const TimePoint began = SteadyClock::now();
        for (size_t node = 0; node < model_.nodes.size(); node++) {
            const Millis delay(2'000 + random() % 20'000), downtime(1'000 + random() % 35'000);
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
    void stop_saves() { model_.slow_save_time = std::chrono::days(1); }
    bool is_saving() const { return guard_.is_saving(); }

  private:
    bool writes_work() const {
        return std::ranges::all_of(model_.services, [&](const auto& entry) {
            return model_.accepts_writes(node_at(entry.second.pod).value());
        });
    }

    // A replica that was attached by name can outlast its master's role. The guard leaves a link that works.
    bool is_working_chain() const {
        const auto replicates = [](const Node& node) { return node.link_up && node.responds(); };
        return writes_work() && std::ranges::count_if(model_.nodes, replicates) + 1 == std::ssize(model_.nodes);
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

    static const Fault& draw_fault(std::mt19937& random) {
        return faults_for_guard().at(random() % faults_for_guard().size());
    }

    const GuardSetup setup_;
    Model model_;
    SimulatedClient client_{model_, {}};
    SimulatedGuard guard_;
    ProgressCheck progress_{client_, setup_.failover_after};
    std::map<TimePoint, Writes> past_writes_;  // of the current master, before each poll
};

GuardSetup main_setup_named(const std::string& name) {
    for (GuardSetup& setup : main_setups())
        if (setup.name == name) return std::move(setup);
    throw std::invalid_argument("there is no setup " + name);
}

const Fault& fault_named(const std::string& name) {
    const auto fault = std::ranges::find(faults_for_guard(), name, &Fault::name);
    if (fault == faults_for_guard().end()) throw std::invalid_argument("there is no fault " + name);
    return *fault;
}

}  // namespace

bool guard_trials_pass(unsigned long first_seed, unsigned long count, const Environment& environment) {
    SeedsByViolation violations;
    Seeds unrepaired;
    for (unsigned long seed = first_seed; seed < first_seed + count; seed++) {
        std::mt19937 random(seed);
        GuardSetup setup = draw_setup(random);
        setup.key_count = key_count_of_seed(seed);
        {
            GuardTrial trial(setup, count == 1, environment);
            if (seed % 2 == 0)
                trial.run_separate_faults(random);
            else
                trial.run_overlapping_faults(random);
            for (const std::string& violation : trial.model().violations) violations[violation].push_back(seed);
            if (!trial.is_healthy() && setup.failover_after) unrepaired.push_back(seed);
        }
        if (setup.is_hardened || !setup.failover_after) continue;
        GuardTrial staggered(setup, count == 1, environment);
        staggered.run_staggered_restarts(random);
        for (const std::string& violation : staggered.model().violations) violations[violation].push_back(seed);
    }
    print_violations(violations);
    fmt::print("guard: {} trials from seed {}, {} left to a person [{}]\n", count, first_seed, unrepaired.size(),
               first_examples(unrepaired));
    return violations.empty();
}

bool guard_pairs_pass(const std::string& name, size_t stride, size_t offset, const Environment& environment) {
    const GuardSetup setup = main_setup_named(name);
    std::map<std::string, size_t> failures;
    size_t schedules = 0, position = 0;
    for (const Fault& first : faults_for_guard()) {
        const size_t requests = GuardTrial(setup, false, environment).run({{0, &first}});
        for (const Fault& second : faults_for_guard())
            for (size_t request = 1; request <= requests; request++) {
                if (position++ % stride != offset % stride) continue;
                GuardTrial trial(setup, false, environment);
                trial.run({{0, &first}, {request, &second}});
                schedules++;
                for (const std::string& violation : trial.model().violations)
                    if (failures[violation + first.name + second.name]++ == 0)
                        fmt::print("{}: simulation pair {} '{}' {} '{}'\n", violation, name, first.name, request,
                                   second.name);
            }
    }
    size_t failed = 0;
    for (const auto& [kind, count] : failures) failed += count;
    fmt::print("{}: {} of {} schedules, {} violations\n", name, schedules, position, failed);
    return failures.empty();
}

bool stuck_saves_pass(const Environment& environment) {
    size_t stuck = 0, violations = 0;
    for (const Fault& fault : faults_for_guard()) {
        GuardTrial trial(main_setup_named("stock-aof"), false, environment);
        trial.stop_saves();
        trial.run({{0, &fault}});
        if (trial.is_saving()) stuck++;
        for (const std::string& violation : trial.model().violations) fmt::print("{}: {}\n", violation, fault.name);
        violations += trial.model().violations.size();
    }
    fmt::print("stuck saves: {} schedules with one, {} violations\n", stuck, violations);
    return stuck > 0 && violations == 0;
}

bool trace_guard_pair(const std::vector<std::string>& words, const Environment& environment) {
    GuardTrial trial(main_setup_named(words.at(0)), true, environment);
    trial.run({{0, &fault_named(words.at(1))}, {std::stoul(words.at(2)), &fault_named(words.at(3))}});
    for (const std::string& violation : trial.model().violations) fmt::print("violation: {}\n", violation);
    return trial.model().violations.empty();
}

}  // namespace redisctl::simulation
