#include "data_diff/diff.h"

#include "data_diff/node_reader.h"
#include "data_diff/recheck.h"
#include "data_diff/throttle.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <utility>

namespace redisctl::data_diff {

namespace {

// Suspects are collected first, because each recheck waits for the replica. WATCH is quadratic in its keys.
constexpr size_t recheck_keys = 500;
constexpr int64_t max_page_keys = 1000, min_database_sample = 100;
// Each page costs a round trip. A SCAN of this size takes the server a few milliseconds.
constexpr int64_t max_distant_page_keys = 5000;

class Comparer {
  public:
    Comparer(Context& context, const Side& source, const std::vector<Side>& targets, const Options& options)
        : context_(context),
          options_(options),
          throttle_(context.loop(), options.rate, [this] { show_progress(); }),
          source_(connect(source)) {
        targets_.reserve(targets.size());
        for (const Side& side : targets) {
            Target& target = targets_.emplace_back(Target{connect(side), {}, {}});
            target.result.target = side.node->name;
            if (!source_.error()) target.result.source_keys = source_.key_count();
            if (!target.node.error()) target.result.target_keys = target.node.key_count();
        }
        // That costs a request for each key, so it is done only if a node has such keys.
        const auto has_blessed_keys = [](const Target& target) { return target.node.has_blessed_keys(); };
        if (!source_.has_blessed_keys() && std::ranges::none_of(targets_, has_blessed_keys)) return;
        source_.read_key_flags();
        for (Target& target : targets_) target.node.read_key_flags();
    }

    std::vector<Comparison> run() {
        std::map<int64_t, int64_t> databases = source_.databases();
        for (Target* target : active()) {
            pair_of(*target).synchronize(throttle_);
            target->result.complete = true;
            for (const auto& [database, count] : target->node.databases())
                databases[database] = std::max(databases[database], count);
        }
        for (const auto& [database, count] : databases) total_ += count;
        for (const auto& [database, count] : databases) compare_database(database, quota(count));
        context_.messages().progress({});

        std::vector<Comparison> results;
        results.reserve(targets_.size());
        for (Target& target : targets_) {
            if (const NodeReader& node = target.node.error() ? target.node : source_; node.error()) {
                target.result.error = node.error();
                target.result.failed_node = node.name();
                target.result.complete = false;
            }
            results.push_back(std::move(target.result));
        }
        return results;
    }

  private:
    struct Target {
        NodeReader node;
        Keys suspects;
        Comparison result;
    };

    NodeReader connect(const Side& side) {
        const fleet::Waiting waiting{Deadline::never(), context_.globals().timeout.value_or(Millis(10'000))};
        return {context_.pipeline(*side.node, waiting), side.features, side.error};
    }

    Pair pair_of(Target& target) { return {source_, target.node, options_.catch_up}; }

    std::vector<Target*> active() {
        std::vector<Target*> targets;
        for (Target& target : targets_)
            if (!pair_of(target).failed()) targets.push_back(&target);
        return targets;
    }

    // How many keys to visit in a database of this size.
    int64_t quota(int64_t count) const {
        constexpr int64_t all = std::numeric_limits<int64_t>::max();
        if (!options_.sample || *options_.sample >= total_) return all;
        const double share = static_cast<double>(count) / static_cast<double>(total_);
        const int64_t keys = std::max<int64_t>(std::llround(share * static_cast<double>(*options_.sample)),
                                               std::min(min_database_sample, *options_.sample));
        return keys >= count ? all : keys;
    }

    int64_t page_keys() const {
        const auto is_distant = [](const Target& target) { return target.node.features().is_distant; };
        const bool has_distant_node = source_.features().is_distant || std::ranges::any_of(targets_, is_distant);
        return std::clamp<int64_t>(options_.rate / 10, 1, has_distant_node ? max_distant_page_keys : max_page_keys);
    }

    // SCAN returns keys in the order of their hashes, so the first ones are a sample that is unrelated to their names.
    void compare_database(int64_t database, int64_t quota) {
        database_ = database;
        source_.select(database);
        for (Target* target : active()) {
            target->node.select(database);
            if (!target->node.has_database() && source_.databases().contains(database))
                target->result.absent_database = database;
        }
        const auto finished = [&](const Target* target) {
            return source_.scan_finished() && target->node.scan_finished();
        };
        const int64_t page = page_keys();
        while (quota > 0 && !std::ranges::all_of(active(), finished)) {
            const int64_t visited = compare_page(page, quota);
            quota -= visited;
            visited_ += visited;
            if (const Result<void> waited = throttle_.spend(std::max<int64_t>(visited, 1)); !waited)
                source_.set_error(waited.error());
        }
        for (Target* target : active()) {
            recheck_suspects(*target);
            if (!finished(target)) target->result.complete = false;
        }
    }

    // Compares the source's next keys, and looks for the targets' next keys on the source. Returns the longest page.
    int64_t compare_page(int64_t page, int64_t quota) {
        const std::vector<Target*> targets = active();
        std::vector<NodeReader*> nodes{&source_};
        nodes.reserve(1 + targets.size());
        for (Target* target : targets) nodes.push_back(&target->node);
        auto [pages, strings] = NodeReader::scan(nodes, std::min(page, quota));
        int64_t visited = 0;
        for (const Keys& one : pages) visited = std::max<int64_t>(visited, std::ssize(one));
        if (quota > visited) NodeReader::scan_ahead(nodes, std::min(page, quota - visited));
        std::vector<NodeReader::Ticket> existing;
        existing.reserve(targets.size());
        for (size_t t = 0; t < targets.size(); t++) existing.push_back(source_.count_existing(pages[t + 1]));
        const Keys& keys = pages.front();
        const std::vector<std::vector<KeyState>> states = NodeReader::read(nodes, keys, throttle_, strings);
        for (size_t t = 0; t < targets.size(); t++) {
            Target& target = *targets[t];
            if (pair_of(target).failed()) continue;
            const Tolerance tolerance = pair_of(target).tolerance();
            for (size_t i = 0; i < keys.size(); i++) {
                const Verdict verdict = compare(states[0][i], states[t + 1][i], tolerance);
                if (verdict == Verdict::equal || verdict == Verdict::unsupported)
                    record(target.result, keys[i], verdict, states[0][i], states[t + 1][i]);
                else
                    suspect(target, keys[i]);
            }
            for (const std::string& key : source_.absent(std::move(pages[t + 1]), existing[t])) suspect(target, key);
        }
        return visited;
    }

    void suspect(Target& target, const std::string& key) {
        target.suspects.push_back(key);
        if (target.suspects.size() >= recheck_keys) recheck_suspects(target);
    }

    void recheck_suspects(Target& target) {
        recheck(pair_of(target), std::exchange(target.suspects, {}), throttle_,
                [&](const auto&... decided) { record(target.result, decided...); });
    }

    void record(Comparison& result, const std::string& key, Verdict verdict, const KeyState& source,
                const KeyState& target) const {
        if (verdict == Verdict::equal) {
            if (source.exists()) result.equal++;  // not a key that was deleted after the scan
            return;
        }
        (is_difference(verdict) ? result.different : result.not_compared)++;
        std::vector<ListedKey>& list = is_difference(verdict) ? result.differences : result.skipped;
        if (options_.limit == 0 || std::ssize(list) < options_.limit)
            list.push_back({database_, key, verdict, describe(source), describe(target)});
    }

    void show_progress() {
        int64_t different = 0;
        for (const Target& target : targets_) different += target.result.different;
        const int64_t goal = std::max(visited_, std::min(total_, options_.sample.value_or(total_)));
        context_.messages().progress(
            fmt::format("comparing database {}: {} of {} keys, {} different", database_, visited_, goal, different));
    }

    Context& context_;
    const Options& options_;
    Throttle throttle_;
    NodeReader source_;
    std::vector<Target> targets_;
    int64_t database_ = 0, visited_ = 0, total_ = 0;
};

}  // namespace

std::string_view Comparison::result() const {
    if (different > 0) return "different";
    if (error || not_compared > 0) return "unknown";
    return complete ? "identical" : "sample-matches";
}

std::vector<Comparison> compare_nodes(Context& context, const Side& source, const std::vector<Side>& targets,
                                      const Options& options) {
    return Comparer(context, source, targets, options).run();
}

}  // namespace redisctl::data_diff
