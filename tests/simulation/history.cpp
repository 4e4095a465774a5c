#include "history.h"

#include "changes/plan/steps.h"
#include "observation.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <random>
#include <utility>

namespace redisctl::simulation {

namespace {

constexpr size_t initial_keys = 500, most_events = 7;
constexpr std::array platform_names{"hosts", "hosts with Sentinels", "Kubernetes", "Kubernetes with Sentinels"};
constexpr std::array persistence_names{"RDB", "AOF"};
constexpr std::array writer_names{"a writer on every master", "a writer on the routed master", "no writer"};
constexpr std::array restart_names{"empty", "from an older file", "with all its data"};

// Each random number is drawn in a statement of its own, because compilers evaluate arguments in different orders.
class RandomHistory {
  public:
    RandomHistory(unsigned long seed, bool is_printed)
        : random_(seed), is_printed_(is_printed), model_(pick_platform()) {
        model_.key_count = key_count_of_seed(seed);
        model_.initial_keys = initial_keys;
    }

    Model generate() {
        configure();
        for (size_t left = 1 + below(most_events); left > 0; left--) {
            wait(pick({1, 1, 1'000, 6'000, 15'000, 70'000}));
            using Self = RandomHistory;
            const auto event = pick({&Self::fail_over, &Self::fail_over, &Self::promote, &Self::restart_any,
                                     &Self::restart_master, &Self::restart_master, &Self::roll_out, &Self::write,
                                     &Self::save, &Self::cut_link, &Self::repoint, &Self::reset_selectors});
            (this->*event)();
        }
        if (below(5) == 0) stop_one();
        wait(pick({1, 500, 3'000}));
        return std::move(model_);
    }

  private:
    size_t below(size_t limit) { return random_() % limit; }

    template <class Value>
    Value pick(std::initializer_list<Value> values) {
        return values.begin()[below(values.size())];
    }

    // Sentinels repair most states themselves, so they get a smaller share.
    Platform pick_platform() {
        using enum Platform;
        return pick({hosts, hosts, kubernetes, kubernetes, hosts_with_sentinels, kubernetes_with_sentinels});
    }

    size_t pick_master() {
        const std::vector<size_t> masters = model_.masters();
        return masters.empty() ? below(node_count) : masters[below(masters.size())];
    }

    template <class... Args>
    void log(fmt::format_string<Args...> format, Args&&... args) const {
        if (is_printed_) fmt::print("  {}\n", fmt::format(format, std::forward<Args>(args)...));
    }

    void configure() {
        const size_t persistence = below(persistence_names.size());
        const size_t writer = below(writer_names.size());
        model_.persistence = static_cast<Persistence>(persistence);
        model_.writer = static_cast<Writer>(writer);
        model_.full_resync_time = Millis(pick({0, 5, 2'000, 5'000}));
        model_.longest_retry = Millis(pick({0, 20, 1'000}));
        model_.retry_random.seed(random_());
        if (model_.sentinels) {
            model_.sentinels->down_after = Millis(pick({5'000, 30'000}));
            model_.sentinels->preferred = below(node_count);
        }
        log("{}, {}, {}", platform_names.at(static_cast<size_t>(model_.platform)), persistence_names.at(persistence),
            writer_names.at(writer));
        log("a full resync takes {} ms; replicas retry within {} ms", model_.full_resync_time.count(),
            model_.longest_retry.count());
        model_.write(0, initial_keys);
        wait(1);
        for (size_t i = 0; i < node_count; i++) model_.save(i);
        write();
    }

    void wait(int milliseconds) {
        if (milliseconds > 1) log("{} ms pass", milliseconds);
        model_.advance(Millis(milliseconds));
    }

    void write() {
        const size_t index = pick_master();
        if (!model_.accepts_writes(index)) return;
        const auto count = pick<size_t>({1, 20, 300});
        log("{} takes {} writes", index, count);
        model_.write(index, count);
    }

    void save() {
        const size_t index = below(node_count);
        log("{} saves its file", index);
        model_.save(index);
    }

    void promote() {
        const size_t index = below(node_count);
        if (model_.nodes.at(index).is_master()) return;
        log("{} is promoted by hand", index);
        model_.promote_by_hand(index);
    }

    void repoint() {
        const size_t index = below(node_count);
        const size_t source = below(node_count);
        log("{} is pointed at {} by hand", index, source);
        model_.follow(model_.nodes.at(index), host_of(source));
    }

    // A node that misses the failover keeps its role, as after a network partition.
    void fail_over() {
        if (model_.sentinels) {
            log("the Sentinels fail over");
            model_.force_sentinel_failover();
            return wait(200);
        }
        const size_t target = (pick_master() + 1 + below(node_count - 1)) % node_count;
        const size_t missed = below(2 * node_count);
        log("failover to {}", target);
        model_.promote_by_hand(target);
        for (size_t i = 0; i < node_count; i++) {
            Node& node = model_.nodes[i];
            if (i != target && i == missed) {
                log("{} misses it", i);
                continue;
            }
            if (i != target) model_.follow(node, host_of(target));
            if (!model_.in_kubernetes()) node.master_in_file = node.master;
        }
        for (auto& [name, service] : model_.services) {
            service = {name_of(model_.platform, target), {}};
            if (target != 0)
                service.annotations[changes::drift_annotation] = changes::drift_text(service.pod, "redis-0", "earlier");
        }
        write();
    }

    // A deployment tool restores the selectors, and leaves redisctl's annotation.
    void reset_selectors() {
        if (model_.services.empty()) return write();
        log("the selectors are reset to 0");
        for (auto& [name, service] : model_.services) service.pod = name_of(model_.platform, 0);
    }

    // Like a cached DNS answer, the obstacle ends when the replica is given another address.
    void delay_reconnect(size_t index) {
        const Millis delay(pick({3'000, 10'000, 30'000}));
        log("{} cannot connect to its master for {} ms", index, delay.count());
        Node& node = model_.nodes.at(index);
        Model::drop_link(node);
        node.connects_at = SteadyClock::now() + delay + Millis(below(40));
    }

    void cut_link() {
        const size_t index = below(node_count);
        if (!model_.nodes.at(index).is_master()) delay_reconnect(index);
        write();
    }

    void restart(size_t index) {
        Node& node = model_.nodes.at(index);
        const std::string configured = node.master_in_file;
        // A start script that names the current master makes that pod a replica of itself.
        if (node.is_master() && below(3) == 0) node.master_in_file = host_of(index);
        const size_t data = below(restart_names.size());
        model_.restart(index, static_cast<RestartWith>(data), Millis(1'000));
        node.master_in_file = configured;
        const std::string role = node.is_master() ? "a master" : "a replica of " + node.master;
        log("{} restarts {}, as {}", index, restart_names.at(data), role);
        for (size_t i = 0; i < node_count; i++)
            if (i != index && node_at(model_.nodes[i].master) == index && below(2) == 0) delay_reconnect(i);
    }

    void restart_any() {
        restart(below(node_count));
        wait(1'000);
    }

    void restart_master() {
        restart(pick_master());
        wait(1'000);
    }

    // A deployment replaces the first pod or all of them, and may apply the Services too.
    void roll_out() {
        if (below(2) == 0) reset_selectors();
        const auto count = pick<size_t>({1, node_count});
        for (size_t i = 0; i < count; i++) restart(i);
        wait(1'000);
    }

    void stop_one() {
        const size_t index = below(2) == 0 ? pick_master() : below(node_count);
        log("{} goes down for good", index);
        model_.restart(index, RestartWith::all_data, std::chrono::hours(24));
    }

    std::mt19937 random_;
    const bool is_printed_;
    Model model_;
};

}  // namespace

Model generate_state(unsigned long seed, bool prints_history) {
    set_virtual_time(TimePoint(std::chrono::hours(1)));
    return RandomHistory(seed, prints_history).generate();
}

}  // namespace redisctl::simulation
