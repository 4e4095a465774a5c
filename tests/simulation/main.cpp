// Runs the real failover plans and the real executor on the model, with faults at their requests.
//
// usage: simulation             a seeded sample
//        simulation SEED PAIRS  every fault at every request, and so many pairs of faults for each scenario
#include "changes/executor/executor.h"
#include "changes/runner/final_state.h"
#include "client.h"
#include "failover/planner.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <random>

namespace redisctl::simulation {

namespace {

using namespace changes;

struct Scenario {
    const char* name;
    Plan (*planner)(const failover::SwitchInput&, const failover::SwitchOptions&);
    const char* sentinels_prefer;  // nullptr: there are no Sentinels
};

class Unattended final : public Observer {
  public:
    void on(const Step&, const StepReport&) override {}
    bool may_continue(const Step&) override { return true; }
};

SwitchNode participant(const Model& model, const std::string& name) {
    SwitchNode node;
    node.name = node.pod = node.host = node.listed_host = name;
    node.port = node.listed_port = redis_port;
    node.addresses = {fmt::format("{}:{}", name, redis_port)};
    node.run_id = model.nodes.at(name).run_id;
    node.version = "7.2.5";
    node.min_replicas = "0";
    node.can_pause = node.has_config_file = true;
    return node;
}

failover::SwitchInput switch_input(const Model& model) {
    failover::SwitchInput input;
    input.old = participant(model, "m");
    input.target = participant(model, "a");
    input.others = {participant(model, "b")};
    input.services = {{"master", {{"pod", "m"}}, {{"pod", "a"}}}};
    input.baseline.replid = model.nodes.at("a").replid;
    for (const auto& [name, node] : model.nodes)
        if (node.responds()) input.baseline.run_ids[name] = node.run_id;
    if (!model.sentinels) return input;
    failover::SentinelWatch& watch = input.watch.emplace();
    watch.master = "mymaster";
    watch.sentinels = {"s1", "s2", "s3"};
    for (const std::string& name : watch.sentinels)
        watch.words.push_back({name, "peer", 26379, "id", "m", redis_port, "a", redis_port});
    return input;
}

// One failover, followed by `resume` or `abort` until its operation is over.
class Trial {
  public:
    Trial(const Scenario& scenario, const Schedule& schedule, const Environment& environment)
        : model_(scenario.sentinels_prefer ? std::optional(Sentinels{scenario.sentinels_prefer}) : std::nullopt),
          client_(model_, schedule),
          journal_(Journal::create(environment, new_operation(), {}).value()) {
        if (scenario.planner == failover::plan_emergency) model_.restart("m", true, std::chrono::hours(1));
        plan_ = scenario.planner(switch_input(model_), {});
    }

    // Returns the violations.
    std::set<std::string> run() {
        bool is_over = false, aborts = false;
        for (int runs = 0; runs < 5 && !is_over; runs++) {
            try {
                is_over = run_once(std::exchange(aborts, false));
                if (!is_over) model_.advance(Millis(20'000));
            } catch (const Killed& killed) {
                model_.advance(killed.delay);
                aborts = killed.aborts;
            }
        }
        if (!is_over) model_.violations.insert("resume does not end the operation: " + last_error_);
        std::filesystem::remove(journal_.path());
        return model_.violations;
    }

    size_t requests() const { return client_.requests; }
    Outcome outcome() const { return outcome_; }

  private:
    bool run_once(bool aborts) {
        // resume and abort refuse in this state, and heal closes the operation.
        const std::vector<std::string> masters = model_.masters();
        if (std::ranges::count(masters, "m") > 0 && std::ranges::count(masters, "a") > 0) return true;

        const Recorded recorded = read_journal(journal_.path()).value();
        Readings known;
        known.promoted = recorded.promoted;
        Unattended observer;
        Report report = (aborts ? undo : execute)(client_, journal_, observer, plan_, recorded.intended, known);
        if (report.superseded) return true;
        const bool is_undone = report.outcome == Outcome::rolled_back;
        client_.counts_requests = false;
        observe_final_state(client_, plan_, report);
        client_.counts_requests = true;

        outcome_ = report.outcome;
        if (outcome_ == Outcome::done) verify_end_state(plan_.to);
        if (outcome_ == Outcome::rolled_back && plan_.mode == Mode::planned) verify_end_state(plan_.from);
        if (!report.errors.empty()) last_error_ = report.errors.front().message;
        return is_undone || outcome_ == Outcome::done || (outcome_ == Outcome::refused && !aborts) || report.superseded;
    }

    void verify_end_state(const std::string& master) {
        const auto require = [&](bool holds, const char* what) {
            if (!holds) model_.violations.insert(fmt::format("{}, but {}", outcome_name(outcome_), what));
        };
        require(model_.has_just_changed() || model_.masters() == std::vector{master}, "another node is a master");
        require(!model_.nodes.at(master).was_restarted, "the master was restarted");
        require(!model_.sentinels || model_.sentinels->master == master, "the Sentinels report another node");
        require(model_.selected_pod == master, "the Service selects another pod");
        require(model_.nodes.at("m").min_replicas == "0", "the fence is left");
    }

    Model model_;
    SimulatedClient client_;
    Journal journal_;
    Plan plan_;
    Outcome outcome_ = Outcome::unknown;
    std::string last_error_;
};

struct Extent {
    unsigned long seed = 1;
    size_t pairs = 60;
    size_t one_in = 6;  // of the single faults
};

std::vector<Schedule> schedules_for(size_t requests, const Extent& extent) {
    std::mt19937 random(extent.seed);
    const std::vector<Fault>& faults = all_faults();
    std::vector<Schedule> schedules;
    for (size_t request = 0; request < requests; request++)
        for (const Fault& fault : faults)
            if (random() % extent.one_in == 0) schedules.push_back({{request, &fault}});
    for (size_t pair = 0; pair < extent.pairs; pair++) {
        const size_t first = random() % requests;
        const size_t second = first + 1 + random() % 20;
        schedules.push_back({{first, &faults[random() % faults.size()]}, {second, &faults[random() % faults.size()]}});
    }
    return schedules;
}

// Prints each kind of violation once, with the first schedule that shows it.
bool passes(const Scenario& scenario, const Extent& extent, const Environment& environment) {
    Trial undisturbed(scenario, {}, environment);
    if (!undisturbed.run().empty() || undisturbed.outcome() != Outcome::done) {
        fmt::print("{}: fails without a fault\n", scenario.name);
        return false;
    }
    const std::vector<Schedule> schedules = schedules_for(undisturbed.requests(), extent);
    std::set<std::string> seen;
    size_t failed = 0;
    for (const Schedule& schedule : schedules) {
        const std::set<std::string> violations = Trial(scenario, schedule, environment).run();
        failed += violations.empty() ? 0 : 1;
        for (const std::string& violation : violations) {
            if (!seen.insert(violation).second) continue;
            for (const auto& [request, fault] : schedule) fmt::print("  [{} at request {}]", fault->name, request);
            fmt::print(" {}\n", violation);
        }
    }
    fmt::print("{}: {} schedules, {} with a violation\n", scenario.name, schedules.size(), failed);
    return failed == 0;
}

bool all_pass(const Extent& extent) {
    // In memory, because each intent is synced.
    const std::string directory = "/dev/shm/redisctl-simulation-" + new_operation();
    const Environment environment = [&directory](const char*) { return std::optional(directory); };
    bool passed = true;
    for (const Scenario& scenario :
         {Scenario{"failover-command", failover::plan_failover_command, nullptr},
          Scenario{"sentinel-ahead, b preferred", failover::plan_failover_command, "b"},
          Scenario{"sentinel-ahead, m preferred", failover::plan_failover_command, "m"},
          Scenario{"fenced", failover::plan_fenced, nullptr}, Scenario{"emergency", failover::plan_emergency, nullptr}})
        passed = passes(scenario, extent, environment) && passed;
    std::filesystem::remove_all(directory);
    return passed;
}

}  // namespace

}  // namespace redisctl::simulation

int main(int argc, char** argv) try {
    redisctl::simulation::Extent extent;
    if (argc == 3) extent = {std::stoul(argv[1]), std::stoul(argv[2]), 1};
    return redisctl::simulation::all_pass(extent) ? 0 : 1;
} catch (const std::exception& error) {
    std::fputs(error.what(), stderr);
    return 2;
}
