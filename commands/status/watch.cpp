#include "base/interrupt.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"
#include "commands/inspect/raw_terminal.h"
#include "commands/status/live_screen.h"
#include "commands/status/overview.h"
#include "commands/status/status_screen.h"
#include "commands/status/status_tables.h"
#include "commands/status/watch_sources.h"
#include "commands/status/watch_timeline.h"
#include "health/assessment.h"
#include "model/state_changes.h"
#include "observe/observe.h"
#include "output/live.h"
#include "output/render.h"
#include "output/shared_findings.h"
#include "output/spark.h"
#include "report/answer.h"
#include "session/all_targets.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

using model::Change;

// A silent node shall not hold up the news about the others.
constexpr Millis look_in{2'000};
// From one look to the next that an event asks for: events come in bursts.
constexpr Millis watch_breath{50};
constexpr size_t shown_looks = 30;

struct WatchOptions {
    Millis interval{1'000};
    std::optional<Millis> duration;
};

class LiveView {
  public:
    LiveView(Context& context, const WatchOptions& options)
        : context_(context),
          options_(options),
          live_(context.output().settings().out.tty && !output::is_document(context.output().settings().format)),
          timeline_(context.output(), live_) {}

    Result<ExitCode> run() {
        if (options_.duration) end_ = Deadline::after(*options_.duration);
        // The first one has to find its way, and what is wrong with it is wrong for good.
        look_again();
        if (!seen_) return fail(seen_.error());
        if (const AllTargets* targets = AllTargets::current()) listener_ = targets->wired_target();
        if (listener_ == nullptr) return fail(seen_->errors.front().error);
        sources_.emplace(*listener_, options_.interval);
        if (live_) screen_.emplace(context_.output(), listener_->loop());
        while (true) {
            TRY(take_in());
            if (live_) TRY(draw());
            TRY_ASSIGN(const bool go_on, listen());
            if (!go_on) break;
            look_again();
            if (interrupt::count() > 0) break;
        }
        // The alternate screen disappears, so the timeline is repeated for the scrollback.
        screen_.reset();
        for (const std::string& line : timeline_.lines()) TRY(context_.output().write(line + '\n'));
        return answered_ ? ExitCode::ok : shown(*first_);
    }

  private:
    bool wants_to_quit() const { return screen_ && screen_->wants_to_quit(); }

    Result<Observation> assess(Context& target) const {
        target.begin_operation("watch");
        if (sources_) target.look_until(Deadline::after(patience()));
        // Discovering Sentinels can take seconds, so only the first observation tries it. The context keeps them.
        const observe::Options options{.purpose = observe::Purpose::protection, .discovers_sentinels = !sources_};
        TRY_ASSIGN(Observation seen, health::assess(target, health::Depth::health, options));
        // The timeline knows an instance by its full name, which another cluster may use too.
        const AllTargets* targets = AllTargets::current();
        if (targets != nullptr && targets->is_in_other_cluster(target))
            for (InstanceState& state : seen.instances) state.ns.insert(0, target.globals().system_name + ":");
        return seen;
    }

    // Named systems have their own connections, and are only polled.
    void follow_own_instances() {
        const std::vector<InstanceState>& all = seen_->seen.instances;
        if (seen_->systems.empty()) return sources_->follow(seen_->seen, began_);
        if (listener_ != &context_) return;
        Observation own;
        own.instances.assign(all.begin() + std::ssize(seen_->systems), all.end());
        sources_->follow(own, began_);
    }

    // Why the last observation missed a target; empty if it missed none.
    std::string failure() const {
        if (!seen_) return seen_.error().message;
        return seen_->errors.empty() ? "" : seen_->errors.back().error.message;
    }

    void look_again() {
        began_ = SteadyClock::now();
        seen_ = read_overview(context_, [this](Context& target) { return assess(target); });
        if (seen_) quickest_ = std::min(quickest_, std::chrono::ceil<Millis>(SteadyClock::now() - began_));
    }

    // A large system on a long way needs longer, but whoever is silent is not waited for.
    Millis patience() const {
        return std::clamp(3 * std::min(quickest_, options_.interval), look_in, std::max(options_.interval, look_in));
    }

    Result<void> take_in() {
        const TimePoint now = SteadyClock::now();
        const std::string failed = failure();
        if (failed != failed_)
            TRY(timeline_.tell(
                {{{}, "look", {}, failed_.empty() ? "ok" : failed_, failed.empty() ? "ok" : failed, now}}));
        failed_ = failed;
        look_wanted_ = false;
        if (!seen_) return {};
        const Answered answered = seen_->answered();
        if (!first_) first_ = answered;
        answered_ = answered_ || answered.yes > 0;
        WatchSources::Heard heard = sources_->take();
        look_wanted_ = heard.look;
        std::vector<WatchNews> news = std::move(heard.news);
        for (const InstanceState& state : seen_->seen.instances) add_changes(news, state, now);
        TRY(timeline_.tell(std::move(news)));
        for (const InstanceState& state : seen_->seen.instances) TRY(timeline_.settle(state, began_));
        remember_lags();
        follow_own_instances();
        return {};
    }

    void remember_lags() {
        for (const InstanceState& state : seen_->seen.instances)
            for (const NodeState& node : state.nodes) {
                if (node.view && node.view->role != redis::Role::replica) continue;
                std::deque<std::optional<double>>& course = lags_[state.full_name() + "/" + node.name];
                course.push_back(node.lag_bytes ? std::optional(static_cast<double>(*node.lag_bytes)) : std::nullopt);
                if (course.size() > shown_looks) course.pop_front();
            }
    }

    // By replica; empty where there is none.
    output::Table lag_table(const InstanceState& state) const {
        output::Table table{{}, {{"REPLICA"}, {"LAG-HISTORY"}}, {}};
        for (const NodeState& node : state.nodes) {
            const auto course = lags_.find(state.full_name() + "/" + node.name);
            if (course == lags_.end() || (node.view && node.view->role != redis::Role::replica)) continue;
            table.rows.push_back({node.name, output::spark_line({course->second.begin(), course->second.end()})});
        }
        return table;
    }

    void add_changes(std::vector<WatchNews>& news, const InstanceState& state, TimePoint now) {
        const std::string name = state.full_name();
        const auto before = known_.find(name);
        if (before == known_.end()) {
            news.push_back({name,
                            "begin",
                            {},
                            {},
                            fmt::format("{}, master {}", model::health_name(state.health),
                                        state.masters.agreed.empty() ? "unknown" : state.masters.agreed),
                            now});
            known_.emplace(name, model::LastSeen{state});
            return;
        }
        for (const Change& change : model::changes_between(before->second, state))
            news.push_back({name, std::string(change.kind), change.subject, change.from, change.to,
                            sources_->arrival(state.ns, change).value_or(now)});
        before->second = model::with_memory(state, before->second);
    }

    // Until the next look is due, telling what is heard meanwhile. False when it is to end.
    Result<bool> listen() {
        const Deadline next = Deadline::after(options_.interval).earlier(end_);
        const Deadline soonest = Deadline::after(watch_breath).earlier(next);
        while (!context_.output().closed() && !end_.passed() && !wants_to_quit()) {
            const Deadline until = look_wanted_ ? soonest : next;
            if (until.passed()) return true;
            const Result<void> waited =
                listener_->loop().run([&] { return sources_->has_news() || until.passed() || wants_to_quit(); }, until);
            if (!waited && waited.error().code == ErrorCode::interrupted) return false;
            WatchSources::Heard heard = sources_->take();
            look_wanted_ = look_wanted_ || heard.look;
            if (heard.news.empty()) continue;
            TRY(timeline_.tell(std::move(heard.news)));
            if (live_) TRY(draw());
        }
        return false;
    }

    std::string status_text() const {
        const output::Settings& settings = context_.output().settings();
        if (!seen_) return output::error_text(seen_.error(), settings.out);
        output::Document document = seen_->document("Status", context_);
        const bool is_one_instance = seen_->seen.instances.size() == 1;
        const bool is_brief =
            is_one_instance && !context_.globals().all_namespaces && wants_brief_screen(context_.output());
        if (context_.globals().all_namespaces)
            document.add_table(overview_table(seen_->seen.instances, seen_->systems));
        else if (!is_brief)
            for (output::Table& table :
                 status_tables(seen_->seen.instances, context_.kube_context(), context_.globals().all_namespaces))
                document.add_table(std::move(table));
        if (is_one_instance)
            if (output::Table lags = lag_table(seen_->seen.state()); !lags.rows.empty())
                document.add_table(std::move(lags));
        const std::string tables = output::render(document, settings.format, settings.headers, settings.out);
        if (is_brief)
            return status_screen(context_.output(), seen_->seen.state(), context_.kube_context(), document.summary()) +
                   (tables.empty() ? "" : "\n" + tables);
        const std::string findings = output::render_findings(output::fold_shared_findings(document.summary()),
                                                             settings.out, document.names_instances());
        // The total comes first, because the screen is cut at the bottom.
        const std::string total = context_.globals().all_namespaces ? seen_->total() + "\n" : "";
        return total + tables + (findings.empty() ? "" : "\n" + findings);
    }

    // The status, and below it what changed last. The alternate screen cannot scroll, so both are cut to fit.
    Result<void> draw() {
        TRY(context_.output().clear_screen());
        const output::Settings& settings = context_.output().settings();
        const std::optional<TerminalSize> size = terminal_size(settings.out_fd);
        constexpr size_t footer_rows = 3, unlimited = 1'000;
        const size_t rows = size ? std::max<size_t>(size->rows, footer_rows + 1) - footer_rows : unlimited;
        std::string events;
        for (const std::string& line : timeline_.lines())
            events += output::paragraph(line, output::Tone::plain, settings.out);
        const std::string status = status_text();
        const auto status_rows = static_cast<size_t>(std::ranges::count(status, '\n'));
        const auto all_event_rows = static_cast<size_t>(std::ranges::count(events, '\n'));
        const size_t event_rows = std::min(all_event_rows, std::max(rows / 4, rows - std::min(rows, status_rows)));
        return context_.output().write(cut_to(status, rows - event_rows) + output::rhythm(options_.interval, "q") +
                                       events.substr(after_lines(events, all_event_rows - event_rows)));
    }

    static std::string cut_to(const std::string& text, size_t rows) {
        const auto lines = static_cast<size_t>(std::ranges::count(text, '\n'));
        if (lines <= rows) return text;
        const size_t kept = rows - 1;
        return text.substr(0, after_lines(text, kept)) +
               fmt::format("… {} more lines (enlarge the window)\n", lines - kept);
    }

    // The position after the first `count` lines.
    static size_t after_lines(const std::string& text, size_t count) {
        size_t at = 0;
        for (; count > 0 && at < text.size(); count--) at = std::min(text.find('\n', at), text.size() - 1) + 1;
        return at;
    }

    Context& context_;
    Context* listener_ = &context_;  // whose event loop waits between observations
    const WatchOptions& options_;
    const bool live_;
    WatchTimeline timeline_;
    std::optional<WatchSources> sources_;
    std::optional<LiveScreen> screen_;
    Deadline end_ = Deadline::never();
    Result<Overview> seen_;  // by the last look, which began then
    TimePoint began_;
    bool look_wanted_ = false;
    Millis quickest_ = Millis::max();
    std::map<std::string, model::LastSeen> known_;
    std::map<std::string, std::deque<std::optional<double>>> lags_;  // bytes, by full name and node
    std::string failed_;                                             // why the last look saw nothing; empty: it saw
    std::optional<Answered> first_;
    bool answered_ = false;
};

}  // namespace

void bind_watch(Spec& spec) {
    auto options = std::make_shared<WatchOptions>();
    spec.options = {
        {"--interval", "DURATION", "Polling interval when no event arrives (default: 1s)", &options->interval},
        {"--duration", "DURATION", "Stop after this long (default: until q or Ctrl-C)", &options->duration}};
    spec.examples = {"redisctl watch", "redisctl watch --instance redis --interval 200ms",
                     "redisctl watch --duration 5m --json"};
    spec.run = [options](Context& context) { return LiveView(context, *options).run(); };
}

}  // namespace redisctl
