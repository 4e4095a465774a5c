#include "drill/drill.h"

#include "backup/catalog.h"
#include "base/interrupt.h"
#include "base/text.h"
#include "changes/exclusive.h"
#include "changes/operation.h"
#include "drill/client.h"
#include "drill/fault.h"
#include "drill/guards.h"
#include "drill/outcome.h"
#include "drill/phases.h"
#include "drill/plan.h"
#include "drill/whereabouts.h"
#include "health/examine.h"
#include "operations/journal.h"
#include "redis/client_list.h"
#include "session/look.h"
#include "topology/services.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>

namespace redisctl::drill {

namespace {

constexpr Millis longest_allowed{7 * 24 * 3'600'000}, between_ticks{5}, first_answer_in{5'000};
constexpr Millis asked_before{200}, much_too_late{20};

// Lets clients and observers go on while the loop waits for whatever the fault is.
class Ticker final : public net::Task {
  public:
    Ticker(net::Loop& loop, std::vector<std::unique_ptr<Client>>& clients, Phases& phases, Whereabouts& whereabouts)
        : loop_(loop), clients_(clients), phases_(phases), whereabouts_(whereabouts) {
        loop_.add(*this);
    }
    ~Ticker() override { loop_.remove(*this); }

    // The longest that anybody had to wait for his turn: answers are no more exact than that.
    Millis late() const { return late_; }

  private:
    void advance() override {
        const TimePoint now = SteadyClock::now();
        const auto late = std::chrono::duration_cast<Millis>(now - next_.at());
        late_ = std::max(late_, late);
        // What came while this machine was busy is read first, or an answer would seem to be missing.
        if (reads_first_ = !reads_first_ && late > much_too_late; reads_first_) {
            next_ = Deadline::after(Millis(1));
            return;
        }
        for (const auto& client : clients_) client->tick(now);
        phases_.tick(now);
        whereabouts_.tick(now);
        next_ = Deadline::after(between_ticks);
    }
    net::Interest interest() const override { return {}; }
    Deadline deadline() const override { return next_; }

    net::Loop& loop_;
    std::vector<std::unique_ptr<Client>>& clients_;
    Phases& phases_;
    Whereabouts& whereabouts_;
    Deadline next_ = Deadline::after(Millis(0));
    Millis late_{0};
    bool reads_first_ = false;
};

class Drill {
  public:
    Drill(Context& context, const Options& options, ChangeObserver& observer)
        : context_(context), options_(options), observer_(observer), id_(failover::new_operation()) {}

    Result<Drilled> run() {
        context_.begin_operation(id_);
        TRY_ASSIGN(seen_, look_at_one(context_, "a drill is of exactly one"));
        master_ = master_of(seen_);
        if (master_ == nullptr) return Drilled{{}, no_master(picture())};
        TRY(check_commands(options_, context_.in_kubernetes()));
        hold_ = hold_of(options_, picture());
        failover::Plan plan = head_of(context_, picture(), fmt::format("drill {}", fault_name(options_.fault)));
        TRY_ASSIGN(plan.checks, checks());
        Proposal proposal{"the drill", options_.only_plan};
        proposal.warning = fmt::format("Clients of {} will lose their master for a while. ", picture().name);
        const ShownPlan shown{plan, steps_of(options_, *master_, hold_),
                              fmt::format("{} {}", fault_name(options_.fault), master_->name)};
        TRY_ASSIGN(const Agreement agreed, agree_on(context_, shown, proposal, observer_));
        if (!agreed.given) return Drilled{{}, agreed.refused};
        Report report = begin_report();
        Result<void> suffered;
        {
            TRY_ASSIGN(Exclusive alone, Exclusive::take(context_, instance(), plan, id_));
            lock_ = alone.lock();
            suffered = suffer(report);
        }
        for (const auto& client : clients_) client->end();
        // The keys of a drill that came to nothing are deleted too.
        TRY(judge(context_, {picture(), clients_, began_, ended_, outlives_the_drill()}, report));
        for (const std::string& name : unmeasured_) report.clients.push_back({name});
        expect(options_.expected, report);
        TRY(suffered);
        compare(report, read_all(context_.environment()));
        if (const Result<void> saved = save(context_.environment(), report); !saved)
            context_.messages().note("the report is not kept: " + saved.error().message);
        return Drilled{std::move(report), {}};
    }

  private:
    const topology::Picture& picture() const { return seen_.pictures.front(); }
    const fleet::Instance& instance() const { return seen_.found.inventory.instances.front(); }
    bool ends_master() const { return options_.fault == Fault::kill || options_.fault == Fault::stop; }

    Result<std::vector<failover::Check>> checks() {
        GuardFacts& facts = facts_;
        facts.picture = &picture();
        facts.context = context_.kube_context();
        const Globals& globals = context_.globals();
        // A pod of the cluster has no other to choose.
        facts.named =
            globals.without_kubernetes() || !globals.context.empty() || context_.client()->config().in_cluster;
        facts.ends_master = ends_master();
        TRY_ASSIGN(const redis::Value left, ask_node(context_, *master_, {"TTL", mark}));
        if (left.integer > 0) facts.allowed_for = left.integer;
        allowed_at_ = SteadyClock::now();
        facts.clients = foreign_clients();
        if (ends_master()) {
            facts.backup_age = backup_age();
            TRY_ASSIGN(const Look examined, examine(context_));
            for (const topology::Picture& one : examined.pictures)
                for (const Finding& finding : one.findings)
                    if (one.full_name() == picture().full_name() && loses_data(finding))
                        facts.unsaved = finding.message;
        }
        return guards(facts, options_.overrides);
    }

    // Its data go with its process, or with its pod where that is deleted.
    bool loses_data(const Finding& finding) const {
        return finding.code == "MASTER_NOT_PERSISTENT" ||
               (finding.code == "DATA_WITHOUT_VOLUME" && finding.node == master_->name &&
                options_.fault_command.empty());
    }

    // Of the mark that allows it: a minute is more than the last look takes.
    bool outlives_the_drill() const {
        return facts_.allowed_for && std::chrono::seconds(*facts_.allowed_for - 60) > ended_ - allowed_at_;
    }

    std::optional<int64_t> foreign_clients() {
        const Result<redis::Value> reply = ask_node(context_, *master_, {"CLIENT", "LIST"});
        if (!reply) return std::nullopt;
        const auto clients = redis::read_client_list(*reply);
        if (!clients) return std::nullopt;
        return std::ranges::count_if(*clients, &redis::ConnectedClient::is_application);
    }

    std::optional<int64_t> backup_age() const {
        const Result<backup::Catalog> shelf = backup::read_shelf(options_.backups);
        if (!shelf) return std::nullopt;
        const std::map<std::string, int64_t> newest = backup::newest_of_data(*shelf);
        const auto made = newest.find(picture().full_name());
        if (made == newest.end()) return std::nullopt;
        return std::chrono::system_clock::to_time_t(std::chrono::system_clock::now()) - made->second;
    }

    Report begin_report() const {
        Report report;
        report.id = id_;
        report.fault = fault_name(options_.fault);
        report.instance = picture().name;
        report.ns = picture().ns;
        report.context = context_.kube_context();
        report.at = rfc3339_now();
        report.nodes = static_cast<int64_t>(instance().nodes.size());
        report.sentinels = static_cast<int64_t>(instance().sentinels.size());
        return report;
    }

    void make_clients() {
        std::vector<Way> ways;
        std::string master_name;
        for (const topology::SentinelPicture& sentinel : picture().sentinels)
            if (sentinel.master) master_name = sentinel.master->name;
        if (!master_name.empty()) ways.push_back({"sentinel", nullptr, master_name});
        for (const fleet::Node& node : whereabouts_->nodes())
            if (node.name == master_->name) ways.push_back({"node", &node});
        // Their addresses work within the cluster only.
        for (const topology::ServicePicture& seen : picture().services) {
            const auto service =
                std::ranges::find(instance().services, seen.name, [](const auto& one) { return one.meta.name; });
            if (seen.type != "master" || service == instance().services.end()) continue;
            const std::optional<uint16_t> port = topology::redis_port(*service, instance());
            if (!port || service->cluster_ip.empty() || service->cluster_ip == "None") continue;
            others_.push_back(std::make_unique<fleet::Node>(whereabouts_->like_a_node({service->cluster_ip, *port})));
            ways.push_back({seen.name, others_.back().get(), {}, true});
        }
        for (const auto& [name, address] : options_.clients) {
            others_.push_back(std::make_unique<fleet::Node>(whereabouts_->like_a_node(address)));
            ways.push_back({name, others_.back().get()});
        }
        for (const Way& way : ways)
            for (const Client::Does does : {Client::Does::writes, Client::Does::reads})
                clients_.push_back(std::make_unique<Client>(context_, *whereabouts_, way, does, prefix_of(way.name)));
    }

    std::string prefix_of(const std::string& client) const { return fmt::format("redisctl:drill:{}:{}", id_, client); }

    Result<void> suffer(Report& report) {
        whereabouts_.emplace(context_, instance(), picture());
        make_clients();
        Phases phases(context_, *whereabouts_);
        const Ticker ticker(context_.loop(), clients_, phases, *whereabouts_);
        context_.messages().progress("clients write and read: the baseline");
        began_ = ended_ = SteadyClock::now();
        FaultMaker fault(context_, options_, instance(), *master_, hold_, id_, lock_);
        TRY(fault.prepare());
        TRY(context_.loop().pause(Deadline::after(options_.baseline)));
        TRY(all_are_answered());
        if (context_.in_kubernetes() && ends_master()) whereabouts_->follow(master_->pod);
        const TimePoint began = began_ = SteadyClock::now();
        Result<void> done = fault.begin();
        context_.messages().progress("watching what happens");
        if (done) done = fault.last();
        fault.end();
        context_.messages().progress("watching the old master come back");
        if (done) done = context_.loop().pause(Deadline::after(options_.settle));
        fault.await_end();
        context_.messages().progress({});
        ended_ = SteadyClock::now();
        report.late_ms = ticker.late().count();
        for (const Phase& phase : phases.phases()) {
            // Whoever was asked a moment before the fault may have been silent already.
            const auto after = std::chrono::duration_cast<Millis>(phase.at - began);
            if (after > -asked_before) report.happened.push_back({std::max(after, Millis(0)).count(), phase.what});
        }
        std::ranges::stable_sort(report.happened, {}, &Happened::after_ms);
        report.two_masters_ms = two_masters(phases.roles(), ended_).count();
        return done;
    }

    // A client that never had an answer would say nothing about the fault.
    Result<void> all_are_answered() {
        std::erase_if(clients_, [&](const auto& client) {
            const bool unmeasured = client->way().may_fail && client->answers().times.empty();
            if (unmeasured) unmeasured_.insert(client->way().name);
            return unmeasured;
        });
        const auto has_none = [](const auto& client) { return client->answers().times.empty(); };
        (void)context_.loop().run([&] { return std::ranges::none_of(clients_, has_none); },
                                  Deadline::after(first_answer_in));
        const auto silent = std::ranges::find_if(clients_, has_none);
        if (silent == clients_.end()) return {};
        std::string why;
        for (const auto& [word, times] : (*silent)->answers().refusals) why += (why.empty() ? "" : ", ") + word;
        return fail(ErrorCode::refused,
                    fmt::format("the client '{}' gets no answer, so the drill did not begin", (*silent)->way().name),
                    why, "redisctl status");
    }

    Context& context_;
    const Options& options_;
    ChangeObserver& observer_;
    const std::string id_;
    Look seen_;
    const fleet::Node* master_ = nullptr;
    failover::Lock* lock_ = nullptr;
    std::optional<Whereabouts> whereabouts_;
    std::vector<std::unique_ptr<fleet::Node>> others_;  // where the user's own clients lead
    std::vector<std::unique_ptr<Client>> clients_;
    Millis hold_{0};
    GuardFacts facts_{};
    TimePoint allowed_at_{};  // when it was known for how long
    std::set<std::string> unmeasured_;
    TimePoint began_{}, ended_{};
};

}  // namespace

std::string_view fault_name(Fault fault) {
    switch (fault) {
        case Fault::kill:
            return "kill";
        case Fault::stop:
            return "stop";
        case Fault::hang:
            return "hang";
        case Fault::isolate:
            return "isolate";
        case Fault::switchover:
            return "switch";
    }
    return {};
}

Result<void> allow(Context& context, Millis time, ChangeObserver& observer) {
    if (time <= Millis(0) || time > longest_allowed)
        return fail(ErrorCode::usage, "--for must be more than 0 and at most 7 days", {}, "--for 8h");
    context.begin_operation("drill-allow");
    TRY_ASSIGN(const Look seen, look_at_one(context, "a drill is of exactly one"));
    const fleet::Node* master = master_of(seen);
    if (master == nullptr) return fail(no_master(seen.pictures.front()));
    TRY(observer.agree(seen.pictures.front().name, "Drills will take away its master. "));
    TRY(ask_node(context, *master, {"SET", mark, rfc3339_now(), "PX", std::to_string(time.count())}));
    return {};
}

Result<Drilled> run(Context& context, const Options& options, ChangeObserver& observer) {
    interrupt::install();
    return Drill(context, options, observer).run();
}

}  // namespace redisctl::drill
