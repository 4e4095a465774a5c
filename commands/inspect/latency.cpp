#include "base/interrupt.h"
#include "base/json_values.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/ask_each.h"
#include "observe/info_fields.h"
#include "redis/reply_error.h"
#include "report/node_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <memory>

namespace redisctl {

namespace {

// A round trip that takes longer is none any more.
constexpr Millis lost_after{1'000};

struct LatencyOptions {
    std::vector<std::string> nodes;
    Millis duration{5'000}, interval{10};
};

// What one node was measured at.
class RoundTrips {
  public:
    void add(Micros took) { took_.push_back(took); }
    void lose() { lost_++; }
    // Once all are there.
    void sort() { std::ranges::sort(took_); }

    size_t count() const { return took_.size(); }
    int64_t lost() const { return lost_; }
    // The smallest that at least `percent` of them did not exceed (nearest rank); nullopt without any.
    std::optional<double> milliseconds(double percent) const {
        if (took_.empty()) return std::nullopt;
        const double rank = std::ceil(percent / 100 * static_cast<double>(took_.size()));
        return static_cast<double>(took_[static_cast<size_t>(std::max(1.0, rank)) - 1].count()) / 1000;
    }

  private:
    std::vector<Micros> took_;
    int64_t lost_ = 0;
};

// One of LATENCY LATEST: what made everybody wait in the server itself.
struct Spike {
    std::string event;
    int64_t time = 0, latest_ms = 0, worst_ms = 0;
};

Result<std::vector<Spike>> read_spikes(const redis::Value& reply) {
    if (reply.is_error()) return fail(redis::reply_error(reply, "LATENCY"));
    TRY_ASSIGN(const auto* events, reply.as_array());
    std::vector<Spike> spikes;
    for (const redis::Value& event : *events) {
        TRY_ASSIGN(const auto* parts, event.as_array());
        if (parts->size() < 4)
            return fail(ErrorCode::protocol, "an event in the reply to LATENCY LATEST has fewer than 4 elements");
        Spike spike{parts->at(0).text};
        TRY_ASSIGN(spike.time, parts->at(1).as_integer());
        TRY_ASSIGN(spike.latest_ms, parts->at(2).as_integer());
        TRY_ASSIGN(spike.worst_ms, parts->at(3).as_integer());
        spikes.push_back(std::move(spike));
    }
    return spikes;
}

// What a node says of itself; measured are the round trips.
struct Said {
    redis::Role role = redis::Role::unknown;
    std::optional<int64_t> threshold_ms;  // 0: it records no spikes
    std::vector<Spike> spikes;
    std::string doctor;
};

std::vector<redis::Request> latency_questions() {
    std::vector<redis::Request> all = observe::info_requests({});
    all.push_back({"LATENCY", "LATEST"});
    all.push_back({"LATENCY", "DOCTOR"});
    all.push_back({"CONFIG", "GET", "latency-monitor-threshold"});
    return all;
}

// LATENCY and CONFIG may be denied or renamed: then what they say is unknown.
Result<Said> said_by(const Result<std::vector<redis::Value>>& replies) {
    TRY_ASSIGN(const redis::InfoFields info, observe::info_of(replies, {}));
    Said said;
    said.role = observe::role_of(info);
    const size_t first = replies->size() - 3;
    if (Result<std::vector<Spike>> spikes = read_spikes(replies->at(first))) said.spikes = std::move(*spikes);
    if (const redis::Value& doctor = replies->at(first + 1); !doctor.is_error()) said.doctor = doctor.text;
    if (const auto pairs = redis::read_pairs(replies->at(first + 2), "CONFIG GET"))
        said.threshold_ms = redis::count_of(*pairs, "latency-monitor-threshold");
    return said;
}

// Rounds of PING to all of them until the end, or Ctrl-C. A round waits for the slowest.
void measure(Context& context, std::span<const fleet::Call> calls, const std::vector<RoundTrips*>& trips,
             Millis interval, Deadline end) {
    std::vector<bool> broken(calls.size());  // the next one connects first, which is no round trip
    while (!calls.empty() && !end.passed() && interrupt::count() == 0) {
        const Deadline next = Deadline::after(interval).earlier(end);
        const std::vector<fleet::Outcome> outcomes = context.fleet().exec(calls, Deadline::after(lost_after));
        for (size_t i = 0; i < outcomes.size(); i++) {
            const bool answered = outcomes[i].replies && !outcomes[i].replies->front().is_error();
            if (answered && !broken[i]) trips[i]->add(outcomes[i].took);
            if (!answered && interrupt::count() == 0) trips[i]->lose();
            broken[i] = !answered;
        }
        if (!context.loop().pause(next)) return;
    }
}

output::Cell time_cell(double milliseconds) {
    return fmt::format("{:.2f}ms", milliseconds);
}

output::Cell spikes_cell(const Said& said) {
    if (said.spikes.empty())
        return said.threshold_ms == 0 ? output::Cell("not recorded", output::Tone::dim) : output::Cell();
    std::string text;
    for (const Spike& spike : said.spikes)
        text += fmt::format("{}{} {}ms", text.empty() ? "" : ", ", printable(spike.event), spike.worst_ms);
    return {text, output::Tone::warn};
}

void spike_fields(Fields& out, const Spike& spike) {
    out.add("event", spike.event, "name of the event in LATENCY LATEST");
    out.add("time", rfc3339(spike.time), "RFC 3339; time of the latest spike");
    out.add("latestMs", spike.latest_ms);
    out.add("worstMs", spike.worst_ms, "highest latency since startup or the last LATENCY RESET");
}

void round_trip_fields(Fields& out, const RoundTrips& trips) {
    const output::Tone tone = trips.lost() > 0 ? output::Tone::bad : output::Tone::plain;
    out.add("count", trips.count()).column("PINGS");
    out.add("lost", trips.lost(), "number of requests with no reply within one second")
        .column("LOST", {trips.lost(), tone});
    out.add("minMs", trips.milliseconds(0)).column("MIN", time_cell).if_room();
    out.add("p50Ms", trips.milliseconds(50)).column("P50", time_cell);
    out.add("p95Ms", trips.milliseconds(95)).column("P95", time_cell).if_room();
    out.add("p99Ms", trips.milliseconds(99)).column("P99", time_cell);
    out.add("maxMs", trips.milliseconds(100)).column("MAX", time_cell);
}

void latency_fields(Fields& out, const Said& said, const RoundTrips& trips) {
    out.role(said.role);
    out.object("roundTrips", round_trip_fields, trips);
    out.add("thresholdMs", said.threshold_ms, "latency-monitor-threshold; 0: spikes are not recorded");
    out.list("spikes", spike_fields, said.spikes).column("SPIKES", spikes_cell(said));
    out.text_or_null("doctor", said.doctor, "output of LATENCY DOCTOR");
}

is::Members latency_extra() {
    return {{"overSeconds", is::number_or_null("duration of the measurement")}};
}

std::optional<Error> fill_latency(const Result<Said>& said, const RoundTrips& trips, Fields& row) {
    latency_fields(row, or_empty(said), trips);
    if (!said) return said.error();
    if (trips.count() > 0 || trips.lost() == 0) return std::nullopt;
    return Error{ErrorCode::timeout, "no PING was answered in time", fmt::format("{} were sent", trips.lost()), {}, {}};
}

Result<ExitCode> run(Context& context, const LatencyOptions& options) {
    // Connections stay open: what is measured is asking, not connecting.
    context.begin_operation("latency");
    TRY_ASSIGN(observe::Asked asked,
               observe::ask_each(context, options.nodes, latency_questions(), observe::Sentinels::left_out));
    std::vector<Result<Said>> said;
    std::vector<RoundTrips> trips(asked.nodes.size());
    std::vector<fleet::Call> pings;
    std::vector<RoundTrips*> measured;
    for (size_t i = 0; i < asked.nodes.size(); i++) {
        said.push_back(said_by(asked.nodes[i].replies));
        if (!said.back()) continue;
        pings.push_back({asked.nodes[i].node, {{"PING"}}});
        measured.push_back(&trips[i]);
    }
    const TimePoint began = SteadyClock::now();
    measure(context, pings, measured, options.interval, Deadline::after(options.duration));
    const double seconds = std::chrono::duration<double>(SteadyClock::now() - began).count();
    for (RoundTrips& each : trips) each.sort();

    constexpr std::string_view through = "times include the network latency from this machine";
    output::Document document("Latency", context.kube_context());
    document.set("overSeconds", seconds);
    const Answered answered = fill_rows(document, asked, [&](const observe::AskedNode& node, Fields& row) {
        const auto i = static_cast<size_t>(&node - asked.nodes.data());
        return fill_latency(said[i], trips[i], row);
    });
    TRY(context.output().print(document));
    if (!output::is_document(context.output().settings().format))
        context.output().note(fmt::format("{:.1f} s, {}: {}", seconds, context.route(), through));
    return shown(answered);
}

}  // namespace

void bind_latency(Spec& spec) {
    auto options = std::make_shared<LatencyOptions>();
    spec.options = {{"--duration", "DURATION", "Measure for this long (default: 5s)", &options->duration},
                    {"--interval", "DURATION", "Interval between PINGs (default: 10ms)", &options->interval}};
    spec.positionals = {nodes_to_show(options->nodes)};
    spec.examples = {"redisctl latency", "redisctl latency redis-0 --duration 30s", "redisctl latency --json"};
    spec.documents = {{"Latency", {rows_schema<latency_fields>, latency_extra}}};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
