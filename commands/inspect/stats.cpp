#include "base/interrupt.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/info_fields.h"
#include "output/live.h"
#include "output/spark.h"
#include "report/node_rows.h"
#include "session/views.h"

#include <fmt/core.h>

#include <charconv>
#include <deque>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

using redis::InfoFields;

struct StatsOptions {
    std::vector<std::string> nodes;
    Millis interval{1'000};
    std::optional<Millis> duration;
    bool watch = false;
};

constexpr size_t kShownLooks = 30;

const std::vector<std::string_view> kSections{"server", "clients", "memory", "cpu", "stats"};

std::vector<redis::Request> requests() {
    std::vector<redis::Request> all = observe::info_requests(kSections);
    all.push_back({"TIME"});
    return all;
}

struct Sample {
    InfoFields info;
    double time;  // the server's own clock, in seconds
};

Result<Sample> sample_of(const Result<std::vector<redis::Value>>& replies) {
    TRY_ASSIGN(InfoFields info, observe::info_of(replies, kSections));
    const redis::Value& time = replies->back();
    TRY_ASSIGN(const auto* parts, time.as_array());
    if (parts->size() != 2) return fail(ErrorCode::protocol, "the reply to TIME is not a valid timestamp");
    TRY_ASSIGN(const int64_t seconds, parts->at(0).as_integer());
    TRY_ASSIGN(const int64_t micros, parts->at(1).as_integer());
    return Sample{std::move(info), static_cast<double>(seconds) + static_cast<double>(micros) / 1e6};
}

// Of all its threads since its start, of its own children's nothing.
std::optional<double> cpu_seconds(const InfoFields& info) {
    double sum = 0;
    for (const std::string_view key : {"used_cpu_sys", "used_cpu_user"}) {
        const std::string text = redis::text_of(info, key);
        double part = 0;
        const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), part);
        if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
        sum += part;
    }
    return sum;
}

// Per second between the two looks; unknown when the process is another one, or CONFIG RESETSTAT came between.
class Rates {
  public:
    Rates(const Sample& before, const Sample& after) : before_(before), after_(after) {
        seconds_ = after.time - before.time;
        same_ = redis::text_of(before.info, "run_id") == redis::text_of(after.info, "run_id") && seconds_ > 0;
    }

    std::optional<int64_t> more(std::string_view key) const {
        const auto from = redis::count_of(before_.info, key), to = redis::count_of(after_.info, key);
        return same_ && from && to && *to >= *from ? std::optional(*to - *from) : std::nullopt;
    }

    std::optional<double> rate(std::string_view key) const {
        const auto difference = more(key);
        return difference ? std::optional(static_cast<double>(*difference) / seconds_) : std::nullopt;
    }

    // Of the reads that looked for a key; unknown without any.
    std::optional<double> hit_percent() const {
        const auto hits = more("keyspace_hits"), misses = more("keyspace_misses");
        if (!hits || !misses || *hits + *misses == 0) return std::nullopt;
        return 100.0 * static_cast<double>(*hits) / static_cast<double>(*hits + *misses);
    }

    // Of one core.
    std::optional<double> cpu_percent() const {
        const auto from = cpu_seconds(before_.info), to = cpu_seconds(after_.info);
        return same_ && from && to && *to >= *from ? std::optional(100.0 * (*to - *from) / seconds_) : std::nullopt;
    }

    double seconds() const { return seconds_; }

  private:
    const Sample& before_;
    const Sample& after_;
    double seconds_;
    bool same_;
};

output::Cell rate_cell(double rate) {
    return fmt::format("{:.{}f}", rate, rate < 9.95 && rate > 0 ? 1 : 0);
}

template <int decimals>
output::Cell percent_cell(double percent) {
    return fmt::format("{:.{}f}%", percent, decimals);
}

struct Samples {
    Result<Sample> before, after;
    std::deque<std::optional<double>> commands = {};  // per second, of the looks so far
};

void rate_fields(Fields& out, const Rates& rates) {
    out.add("commands", rates.rate("total_commands_processed"),
            "null if the server was restarted or its counters were reset during the interval")
        .column("COMMANDS/S", rate_cell);
    out.add("connections", rates.rate("total_connections_received"));
    out.add("inputBytes", rates.rate("total_net_input_bytes")).column("IN/S", bytes_cell).if_room();
    out.add("outputBytes", rates.rate("total_net_output_bytes")).column("OUT/S", bytes_cell).if_room();
    out.add("expiredKeys", rates.rate("expired_keys")).column("EXPIRED/S", rate_cell).if_room();
    out.add("evictedKeys", rates.rate("evicted_keys")).column("EVICTED/S", rate_cell);
}

void total_fields(Fields& out, const InfoFields& info) {
    const auto total = [&](std::string_view key) { return redis::count_of(info, key); };
    out.add("commands", total("total_commands_processed"));
    out.add("rejectedConnections", total("rejected_connections")).column("REJECTED").wide();
    out.add("expiredKeys", total("expired_keys"));
    out.add("evictedKeys", total("evicted_keys"));
    out.add("hits", total("keyspace_hits"));
    out.add("misses", total("keyspace_misses"));
    out.add("fullSyncs", total("sync_full"), "number of full resyncs").column("FULL-SYNCS").wide();
    out.add("partialSyncs", total("sync_partial_ok")).column("PARTIAL-SYNCS").wide();
    out.add("partialSyncsRefused", total("sync_partial_err")).column("REFUSED").wide();
}

void stats_fields(Fields& out, const Samples& samples) {
    const Rates rates(or_empty(samples.before), or_empty(samples.after));
    const InfoFields& info = or_empty(samples.after).info;
    out.role(observe::role_of(info));
    out.add("overSeconds", known_if(samples.before && samples.after, rates.seconds()),
            "length of the interval, according to the server's clock");
    out.object("perSecond", rate_fields, rates);
    out.add("hitPercent", rates.hit_percent(), "keyspace hit rate during the interval; null if there were no reads")
        .column("HITS", percent_cell<1>);
    out.add("cpuPercent", rates.cpu_percent(), "CPU usage relative to one core, excluding child processes")
        .column("CPU", percent_cell<0>);
    out.add("memoryBytes", redis::count_of(info, "used_memory_rss"),
            "resident memory, as reported by the operating system")
        .column("RSS", bytes_cell)
        .if_room();
    out.add("clients", redis::count_of(info, "connected_clients")).column("CLIENTS");
    out.add("blockedClients", redis::count_of(info, "blocked_clients"));
    out.move_to_end({"COMMANDS/S", "HITS", "IN/S", "OUT/S", "CLIENTS", "EXPIRED/S", "EVICTED/S"});
    out.object("total", total_fields, info);
}

class Stats {
  public:
    Stats(Context& context, const StatsOptions& options)
        : context_(context),
          options_(options),
          json_(output::is_document(context.output().settings().format)),
          live_(options.watch && context.output().settings().out.tty && !json_) {}

    Result<ExitCode> run() {
        TRY(read_options());
        // Connections stay open from one look to the next.
        if (options_.watch) context_.begin_operation("stats");
        TRY_ASSIGN(asked_, observe::ask_each(context_, options_.nodes, requests(), observe::Sentinels::left_out));
        for (const observe::AskedNode& node : asked_.nodes) {
            samples_.push_back({fail(ErrorCode::unreachable, ""), sample_of(node.replies)});
            calls_.push_back({node.node, requests()});
        }
        Answered answered;
        bool seen = false;  // one look at least, by one node
        do {
            // Rates over the short rest of --duration would be misleading.
            const Deadline shortest = Deadline::after(options_.interval * 4 / 5);
            const Result<void> paused = context_.loop().pause(Deadline::after(options_.interval).earlier(end_));
            if (seen && interrupt::count() > 0) break;
            TRY(paused);
            if (seen && !shortest.passed()) break;
            look_again();
            if (seen && interrupt::count() > 0) break;
            TRY_ASSIGN(answered, show());
            seen = options_.watch && (seen || answered.yes > 0);
        } while (options_.watch && !end_.passed() && !context_.output().closed());
        return seen ? ExitCode::ok : shown(answered);
    }

  private:
    Result<void> read_options() {
        if (options_.duration && !options_.watch)
            return fail(ErrorCode::usage, "--duration works only with --watch",
                        "without --watch, stats measures only once", Hint::again("--watch"));
        if (options_.duration) end_ = Deadline::after(*options_.duration);
        if (options_.interval.count() > 0) return {};
        return fail(ErrorCode::usage, "--interval must be more than 0", "rates are measured over this interval",
                    Hint::again("--interval", "1s"));
    }

    void look_again() {
        const std::vector<fleet::Outcome> outcomes = ask_with_retry(context_, calls_);
        for (size_t i = 0; i < outcomes.size(); i++) {
            Samples& of = samples_[i];
            of.before = std::move(of.after);
            of.after = sample_of(outcomes[i].replies);
            if (!of.before || !of.after)
                of.commands.emplace_back();
            else
                of.commands.push_back(Rates(*of.before, *of.after).rate("total_commands_processed"));
            if (of.commands.size() > kShownLooks) of.commands.pop_front();
        }
    }

    Result<Answered> show() {
        output::Document document("Stats", context_.kube_context());
        const Answered answered = fill_rows(document, asked_, [&](const observe::AskedNode& node, Fields& row) {
            const Samples& of = samples_[static_cast<size_t>(&node - asked_.nodes.data())];
            stats_fields(row, of);
            if (live_) row.extra_column({"COMMANDS"}, output::spark_line({of.commands.begin(), of.commands.end()}));
            return error_if_failed(of.after);
        });
        if (options_.watch && json_) {
            TRY(context_.output().print_line(document.json()));
            return answered;
        }
        if (live_) TRY(context_.output().clear_screen());
        TRY(context_.output().print(document));
        if (live_) TRY(context_.output().write(output::rhythm(options_.interval)));
        return answered;
    }

    Context& context_;
    const StatsOptions& options_;
    const bool json_, live_;
    Deadline end_ = Deadline::never();
    observe::Asked asked_;
    std::vector<fleet::Call> calls_;
    std::vector<Samples> samples_;  // as asked_.nodes
};

}  // namespace

void bind_stats(Spec& spec) {
    auto options = std::make_shared<StatsOptions>();
    spec.options = {
        {"--interval,--over", "DURATION", "Interval over which rates are measured (default: 1s)", &options->interval},
        {"--watch", "", "Repeat until Ctrl-C, with a graph of each node's command rate", &options->watch},
        {"--duration", "DURATION", "With --watch: stop after this long", &options->duration}};
    spec.positionals = {nodes_to_show(options->nodes)};
    spec.examples = {"redisctl stats", "redisctl stats --interval 10s redis-0", "redisctl stats -o wide",
                     "redisctl stats --watch --interval 2s"};
    spec.documents = {{"Stats", {rows_schema<stats_fields>}}};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return Stats(context, *options).run(); };
}

}  // namespace redisctl
