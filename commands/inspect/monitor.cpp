#include "base/json_values.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"
#include "commands/status/log_merge.h"
#include "fleet/subscription.h"
#include "observe/observe.h"
#include "output/write.h"
#include "redis/command_keys.h"
#include "redis/monitor_line.h"
#include "report/answer.h"
#include "session/freshest_replica.h"
#include "session/node_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>

namespace redisctl {

namespace {

using redis::MonitorLine;

// So long a line waits for an earlier one of another node.
constexpr Millis monitor_patience{300};
// Between two looks whether the reader of stdout goes on.
constexpr Millis reader_check{50};
constexpr size_t shown_words = 160;                   // bytes
constexpr int client_width = 21;                      // 255.255.255.255:65535
constexpr size_t time_begins = 11, time_length = 15;  // of the day, in RFC 3339 with microseconds

struct MonitorOptions {
    std::vector<std::string> nodes;
    Millis duration{10'000};
    int64_t limit = 1000;
    bool master = false, values = false;
};

struct Source {
    std::string name;
    std::unique_ptr<fleet::Subscription> line = {};
    std::deque<MonitorLine> waiting = {};  // for their turn; the merge knows their times
    std::optional<Error> error = {};       // it is over
};

std::string time_of(const MonitorLine& line) {
    constexpr int64_t a_second = 1'000'000;
    std::string time = rfc3339(line.micros / a_second);
    return time.insert(time.size() - 1, fmt::format(".{:06}", line.micros % a_second));
}

Result<const NodeState*> freshest_of(const InstanceState& state) {
    std::vector<const NodeState*> fit;
    std::string unfit;
    for (const NodeState& node : state.nodes) {
        if (node.is_master()) continue;
        const std::string why = why_unfit(node);
        if (why.empty()) fit.push_back(&node);
        if (!why.empty()) unfit += fmt::format("{}{}: {}", unfit.empty() ? "" : "; ", node.name, why);
    }
    if (const NodeState* best = freshest(fit)) return best;
    return fail(
        Error{ErrorCode::refused, fmt::format("{} has no replica that can be monitored", state.full_name()),
              unfit.empty() ? "MONITOR slows a server down, so the master is monitored only with --master" : unfit,
              Hint("monitor", "--master"), "NO_REPLICA"});
}

// The named nodes, the master, or by default the freshest replica, because MONITOR slows a server down.
Result<std::vector<const fleet::Node*>> monitor_targets(const Observation& seen, const NodeNames& wanted, bool named,
                                                        bool master) {
    const InstanceState& state = seen.state();
    if (master && state.masters.agreed.empty()) return fail(observe::unknown_master(state, Hint("monitor", "NODE")));
    std::string chosen = state.masters.agreed;
    if (!named && !master) {
        TRY_ASSIGN(const NodeState* replica, freshest_of(state));
        chosen = replica->name;
    }
    const std::vector<NodeState>& nodes = seen.state().nodes;
    std::vector<const fleet::Node*> targets;
    for (const NodeState& node : state.nodes) {
        const auto found = std::ranges::find(nodes, node.name, &fleet::Node::name);
        if (found != nodes.end() && (named ? wanted.has(node) : node.name == chosen)) targets.push_back(&*found);
    }
    if (targets.empty())
        return fail(ErrorCode::not_found, "no matching node to monitor",
                    "MONITOR works only on Redis servers; use the watch command to see Sentinel events", Hint("watch"));
    return targets;
}

class Monitor {
  public:
    Monitor(Context& context, const MonitorOptions& options)
        : context_(context), options_(options), json_(output::is_document(context.output().settings().format)) {}

    Result<ExitCode> run() {
        const bool named = !options_.nodes.empty() || !context_.globals().nodes.empty();
        if (options_.master && named) return fail(ErrorCode::usage, "--master and node names cannot be used together");
        left_ = options_.limit;
        context_.begin_operation("monitor");
        TRY_ASSIGN(const Observation seen, observe::observe(context_, {.scope = observe::Scope::one}));
        TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, options_.nodes, context_.globals().nodes));
        TRY_ASSIGN(const auto targets, monitor_targets(seen, wanted, named, options_.master));
        instance_ = seen.state().full_name();
        subscribe(targets);
        TRY(follow());
        return interrupted_ ? ExitCode::ok : shown(answered_);
    }

  private:
    void subscribe(const std::vector<const fleet::Node*>& targets) {
        std::vector<std::string> names;
        for (const fleet::Node* target : targets) {
            merge_.add();
            width_ = std::max(width_, display_width(target->name));
            names.push_back(sources_.emplace_back(Source{target->name}).name);
        }
        context_.output().note(fmt::format("MONITOR can halve the throughput of {}; stopping after {} or {} commands",
                                           fmt::join(names, ", "), seconds(options_.duration), left_));
        for (size_t i = 0; i < targets.size(); i++) {
            sources_[i].line = context_.fleet().subscribe(*targets[i]);
            sources_[i].line->set_topic(fleet::Topic::commands);
        }
    }

    // Until one of the bounds, Ctrl-C, or until nobody tells or reads any more.
    Result<void> follow() {
        while (true) {
            take_in();
            TRY(show_what_is_read());
            if (left_ == 0) return finish("--limit was reached");
            if (end_.passed()) return finish(fmt::format("--duration {} has passed", seconds(options_.duration)));
            if (std::ranges::all_of(sources_, [](const Source& source) { return source.error.has_value(); }))
                return finish("all connections were closed");
            if (context_.output().closed()) return finish("the output was closed");
            Deadline until = end_.earlier(merge_.next());
            if (!ready_.empty()) until = until.earlier(Deadline::after(reader_check));
            const Result<void> waited = context_.loop().run([&] { return has_news() || until.passed(); }, until);
            interrupted_ = !waited && waited.error().code == ErrorCode::interrupted;
            if (interrupted_) return finish("Ctrl-C");
        }
    }

    // The servers are let go first: whoever reads stdout slowly is not theirs to wait for.
    Result<void> finish(const std::string& why) {
        for (size_t i = 0; i < sources_.size(); i++) {
            Source& source = sources_[i];
            if (!source.error && !interrupted_ && !source.line->subscribed())
                end(source, {ErrorCode::timeout, "the node sent nothing before the timeout", {}, {}, {}});
            answered_.count(source.error);
            source.line.reset();
            merge_.end(i);
        }
        take_turns();
        TRY(show_what_is_read());
        while (!interrupted_ && !ready_.empty()) TRY(show_first());
        context_.output().note(fmt::format("ended after {} commands: {}", shown_, why));
        return {};
    }

    bool has_news() const {
        return std::ranges::any_of(sources_, [&](const Source& source) {
            const fleet::Subscription& line = *source.line;
            return !source.error && (line.has_news() || line.ended() || (end_.is_never() && line.subscribed()));
        });
    }

    void take_in() {
        for (size_t i = 0; i < sources_.size(); i++) {
            Source& source = sources_[i];
            if (source.error) continue;
            // Connecting takes nothing from it.
            if (end_.is_never() && source.line->subscribed()) end_ = Deadline::after(options_.duration);
            for (const fleet::Told& told : source.line->take()) {
                std::optional<MonitorLine> line = redis::parse_monitor_line(told.message);
                if (!line) continue;
                merge_.push(i, {time_of(*line), {}}, told.at);
                source.waiting.push_back(std::move(*line));
            }
            if (!source.line->ended()) continue;
            merge_.end(i);
            end(source, *source.line->ended());
        }
        take_turns();
    }

    void end(Source& source, Error error) {
        if (error.message.find(source.name) == std::string::npos)
            error.message = fmt::format("{}: {}", source.name, error.message);
        context_.output().error(error);
        source.error = std::move(error);
    }

    void take_turns() {
        for (const LogMerge::Line& turn : merge_.take(SteadyClock::now())) {
            if (left_ == 0) return;
            Source& source = sources_[turn.log];
            ready_.emplace_back(&source, std::move(source.waiting.front()));
            source.waiting.pop_front();
            left_--;
        }
    }

    // A server keeps in its memory what we do not take, so nothing waits for a reader that pauses.
    Result<void> show_what_is_read() {
        while (!ready_.empty() && output::has_room(context_.output().settings().out_fd)) TRY(show_first());
        return {};
    }

    Result<void> show_first() {
        const auto [source, line] = std::move(ready_.front());
        ready_.pop_front();
        const redis::Request words =
            options_.values ? redis::without_any_secret(line.command) : redis::without_values(line.command);
        const Result<void> written = json_ ? context_.output().print_line(json_of(*source, line, words))
                                           : context_.output().write(text_of(*source, line, words));
        shown_++;
        interrupted_ = !written && written.error().code == ErrorCode::interrupted;
        return interrupted_ ? Result<void>() : written;
    }

    // "21:04:07.512345 redis-1 db0 10.0.0.7:51234         SET user:42 (12 bytes)"
    std::string text_of(const Source& source, const MonitorLine& line, const redis::Request& words) const {
        const output::Terminal& terminal = context_.output().settings().out;
        std::string name = printable(source.name);
        name.append(width_ - std::min(width_, display_width(name)), ' ');
        std::string command = fmt::format("{}", fmt::join(words, " "));
        if (command.size() > shown_words) command = command.substr(0, shown_words) + "…";
        const std::string begin = fmt::format("{} {} db{} {:{}}", time_of(line).substr(time_begins, time_length), name,
                                              line.database, printable(line.client), client_width);
        return output::paint(begin, output::Tone::dim, terminal) + ' ' + printable(command) + '\n';
    }

    Json json_of(const Source& source, const MonitorLine& line, const redis::Request& words) const {
        const std::string key(redis::first_key(line.command));
        return {{"apiVersion", "redisctl/v1"}, {"kind", "MonitorLine"},
                {"time", time_of(line)},       {"instance", instance_},
                {"node", source.name},         {"database", line.database},
                {"client", line.client},       {"key", key.empty() ? Json() : bytes_json(key)},
                {"command", bytes_json(words)}};
    }

    static std::string seconds(Millis time) {
        return fmt::format("{:g} s", std::chrono::duration<double>(time).count());
    }

    Context& context_;
    const MonitorOptions& options_;
    const bool json_;
    int64_t left_ = 0, shown_ = 0;
    std::string instance_;
    std::vector<Source> sources_;  // by the merge's numbers
    size_t width_ = 0;
    LogMerge merge_{monitor_patience};
    std::deque<std::pair<const Source*, MonitorLine>> ready_;  // to be shown
    Deadline end_ = Deadline::never();
    bool interrupted_ = false;
    Answered answered_;
};

}  // namespace

void bind_monitor(Spec& spec) {
    auto options = std::make_shared<MonitorOptions>();
    spec.options = {{"--duration", "DURATION", "Stop after this long (default: 10s)", &options->duration},
                    {"--limit,--max", "N", "Stop after N commands (default: 1000)", AtLeast{1, &options->limit}},
                    {"--master", "", "Monitor the master; this slows down all writes", &options->master},
                    {"--values", "", "Show all arguments except passwords (default: the command and its first key)",
                     &options->values}};
    spec.positionals = {{"NODE", "Nodes to monitor (default: the freshest replica)", &options->nodes, false, true}};
    spec.examples = {"redisctl monitor", "redisctl monitor redis-0 redis-1 --duration 2s",
                     "redisctl monitor --master --limit 100 --json"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return Monitor(context, *options).run(); };
}

}  // namespace redisctl
