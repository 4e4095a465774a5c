#include "observe/operations.h"

#include "changes/executor/live_instance_client.h"
#include "changes/executor/switch_record.h"
#include "changes/lock/host_lock.h"
#include "changes/lock/lease_lock.h"
#include "changes/plan/lock_note.h"
#include "changes/plan/replaceable.h"
#include "changes/plan/step_title.h"
#include "observe/guard_presence.h"
#include "observe/guard_record_format.h"
#include "observe/unfinished_upgrades.h"
#include "redis/client_list.h"
#include "redis/statistics.h"
#include "session/identity.h"
#include "session/journal_directory.h"
#include "session/restore_record.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace redisctl::observe {

namespace {

using changes::Recorded;
using model::Operation;

std::optional<changes::LockNote> note_on(const kube::Lease& lease) {
    return changes::find_lock_note(changes::LeaseLock::holder_of(lease).note);
}

// What any other change leaves is known only to its journal, such as the previous password.
bool is_stopped_switch_of(const Recorded& journal, const InstanceState& state) {
    const changes::Plan& plan = journal.plan;
    const bool is_stopped = !journal.running && !journal.ended && journal.continue_command.empty();
    return is_stopped && !plan.to.empty() && plan.new_nodes.empty() && plan.full_name() == state.full_name();
}

// A change that dies before it has stored its plan still holds the Lease.
bool has_moved_on(const kube::Lease& lease, const Recorded& journal) {
    const std::optional<changes::LockNote> note = note_on(lease);
    return !journal.holders.contains(lease.holder) && (!note || note->operation != journal.operation) &&
           changes::operation_of_holder(lease.holder) != journal.operation;
}

bool is_partial_restore(const Recorded& journal) {
    return changes::restores_keys(journal.plan.command) &&
           (journal.intended.contains("empty") || journal.intended.contains("replay")) &&
           (!journal.place || journal.place->done < journal.place->of);
}

Operation operation_in(const Recorded& journal) {
    Operation operation{Operation::Source::journal, journal.operation, journal.plan.command, journal.running};
    if (!journal.last_step.empty()) operation.last_step = changes::step_title(journal.plan, journal.last_step);
    operation.from = journal.plan.from;
    operation.to = journal.plan.to;
    operation.promoted.push_back(journal.plan.to);
    for (const changes::Plan& alternative : journal.plan.instead) operation.promoted.push_back(alternative.to);
    std::erase_if(operation.promoted, [&](const std::string& node) { return !changes::made_master(journal, node); });
    operation.has_stopped_at_deletion = changes::has_stopped_at_deletion(journal);
    operation.unreadable = journal.unreadable;
    return operation;
}

class OperationReader {
  public:
    OperationReader(Context& context, const InstanceState& state)
        : context_(context), state_(state), system_(identify(context, state)) {}

    // `lease`: nullptr on plain hosts.
    model::Operations read(const std::vector<Recorded>& journals, const InstanceLease* lease, Leftovers leftovers) {
        if (lease != nullptr && !*lease) found_.lease_error = lease->error();
        const kube::Lease* existing = lease != nullptr && *lease && **lease ? &***lease : nullptr;
        for (const Recorded& journal : journals) read_journal(journal, existing);
        read_restore();
        if (existing != nullptr) read_lease(*existing);
        if (leftovers == Leftovers::never) return std::move(found_);

        found_.upgrades = read_unfinished_upgrades(context_, state_);
        if (!is_anything_running() && may_have_leftovers(leftovers)) read_switch();
        if (!is_anything_running() && lease == nullptr && may_be_changing()) read_connections();
        // A guard that has closed a change has held the instance's Lease.
        if (!is_anything_running() && existing != nullptr && is_unhealthy()) read_guard_record();
        return std::move(found_);
    }

  private:
    bool knows(const std::string& id) const { return std::ranges::count(found_.unfinished, id, &Operation::id) > 0; }

    bool is_anything_running() const { return std::ranges::any_of(found_.unfinished, &Operation::is_running); }
    bool is_unhealthy() const { return state_.health != model::Health::healthy; }

    // It knows better whether the operation runs, and whether it has ended.
    bool has_journal(const std::string& id) const {
        std::error_code unused;
        return std::filesystem::exists(changes::journal_path(context_.environment(), id), unused);
    }

    void read_journal(const Recorded& journal, const kube::Lease* lease) {
        if (!changes::concerns(journal, system_) || changes::is_stopped_maintenance(journal)) return;
        if (lease != nullptr && is_stopped_switch_of(journal, state_) && has_moved_on(*lease, journal)) return;
        Operation operation = operation_in(journal);
        if (!journal.running && !journal.continue_command.empty()) {
            // Any other change that its own command continues has left nothing temporary.
            if (!is_partial_restore(journal) || was_restored_since(journal)) return;
            operation.restore = model::PartialRestore{.continue_command = journal.continue_command};
            if (journal.place) operation.restore->progress = {{journal.place->done, journal.place->of}};
        }
        found_.unfinished.push_back(std::move(operation));
    }

    bool was_restored_since(const Recorded& partial) const {
        const auto is_restore = [](const changes::JournalSummary& one) { return changes::restores_keys(one.command); };
        const auto is_later = [&](const Recorded& one) {
            return one.written > partial.written && one.intended.contains("replay") && changes::concerns(one, system_);
        };
        return std::ranges::any_of(changes::read_journals(context_.environment(), changes::all_journals, is_restore),
                                   is_later);
    }

    void read_restore() {
        const auto is_restore = [](const Operation& one) { return changes::restores_keys(one.command); };
        if (std::ranges::any_of(found_.unfinished, is_restore)) return;
        const std::optional<RecordedRestore> restore = find_recorded_restore(context_, state_);
        if (!restore || knows(restore->record.operation)) return;
        const RestoreRecord& record = restore->record;
        Operation operation{Operation::Source::master, record.operation, record.command, restore->is_running};
        operation.restore = model::PartialRestore{.backup = record.backup};
        found_.unfinished.push_back(std::move(operation));
    }

    void read_lease(const kube::Lease& lease) {
        const std::string holder = changes::LeaseLock::live_holder(lease);
        const std::optional<changes::LockNote> note = note_on(lease);
        const bool is_running = !holder.empty();
        if (!is_running && (!note || !may_have_left_work(note->plan))) return;
        Operation operation{Operation::Source::lease, "", "", is_running};
        operation.id = is_running ? changes::operation_of_holder(holder) : note->operation;
        if (knows(operation.id) || has_journal(operation.id)) return;
        if (is_running) operation.by = changes::LeaseLock::author_of(lease);
        if (note && note->operation == operation.id) {
            operation.command = note->plan.command;
            operation.from = note->plan.from;
            operation.to = note->plan.to;
            // The Lease has the plan, but not its progress.
            if (note->plan.is_switch()) operation.promoted.push_back(note->plan.to);
        }
        found_.unfinished.push_back(std::move(operation));
    }

    // The Lease outlives an uninstalled release, whose objects a new one of the same name does not share.
    bool may_have_left_work(const changes::Plan& plan) const {
        const std::set<std::string> uids = object_uids(state_);
        const auto still_exists = [&](const std::string& uid) { return uids.contains(uid); };
        return !changes::is_sentinel_maintenance(plan) &&
               (plan.identity.empty() || std::ranges::any_of(plan.identity, still_exists));
    }

    bool may_be_changing() const {
        const auto shows_operation = [](const NodeState& node) {
            return node.connections && !node.connections->operations.empty();
        };
        return is_unhealthy() || std::ranges::any_of(state_.nodes, shows_operation);
    }

    // The lock has a connection to every node, so the shortest list of clients will do.
    void read_connections() {
        const auto client_count = [](const NodeState& node) {
            return node.view ? redis::info_count(*node.view, "connected_clients").value_or(0) : INT64_MAX;
        };
        const auto node = std::ranges::min_element(state_.nodes, {}, client_count);
        if (node == state_.nodes.end() || !node->view) return;
        const fleet::Call call{&*node, {{"CLIENT", "LIST", "TYPE", "normal"}}};
        const fleet::Outcome outcome = std::move(context_.ask({&call, 1}).front());
        const auto clients =
            outcome.replies ? redis::read_client_list(outcome.replies->front()) : fail(outcome.replies.error());
        if (!clients) return;
        for (const redis::ConnectedClient& client : *clients) {
            const std::optional<std::string> holder = changes::lock_holder_of(client);
            const std::string id = holder ? changes::operation_of_holder(*holder) : "";
            if (id.empty() || knows(id) || has_journal(id)) continue;
            found_.unfinished.push_back(
                {Operation::Source::connection, id, "", true, changes::author_of_holder(*holder)});
        }
    }

    void read_guard_record() {
        const Result<changes::LockHolder> lock =
            changes::LeaseLock::peek(*context_.client(), state_.ns, guard_lock_name(state_.name),
                                     Deadline::after(Millis(2'000)), guard_lease_terms);
        const auto record = lock && !lock->holder.empty() ? parse_guard_record(lock->note) : std::nullopt;
        found_.is_abandoned_by_guard = record && record->has_abandoned_change;
    }

    bool has_disagreement() const {
        return std::ranges::count(state_.findings, "MASTER_DISAGREEMENT", &Finding::code) > 0;
    }

    bool may_have_leftovers(Leftovers leftovers) const {
        // Only a switch by the Sentinels changes priorities. One that was not discovered is subscribed to the node.
        const auto has_setting = [&](const NodeState& node) {
            if (!node.view) return false;
            const bool may_be_monitored =
                !state_.sentinels.empty() || redis::info_count(*node.view, "pubsub_channels") != 0;
            return node.view->good_replicas || (node.view->priority == 0 && may_be_monitored);
        };
        const auto has_only_minimum = [](const NodeState& node) {
            return node.view && node.view->good_replicas && node.view->priority != 0;
        };
        const bool is_own_setting =
            state_.health == model::Health::healthy && std::ranges::all_of(state_.nodes, has_only_minimum);
        if (leftovers == Leftovers::on_suspicion && is_own_setting) return false;
        return has_disagreement() || std::ranges::any_of(state_.nodes, has_setting);
    }

    void read_switch() {
        std::vector<changes::Words> requests;
        for (const std::string& name : changes::temporary_setting_names()) requests.push_back({"CONFIG", "GET", name});
        std::vector<changes::Ask> asks;
        std::vector<std::string> names, masters;
        for (const NodeState& node : state_.nodes) {
            if (!node.view) continue;
            asks.push_back({node.name, requests});
            names.push_back(node.name);
            if (node.is_master()) masters.push_back(node.name);
        }
        changes::LiveInstanceClient client(context_.loop(), context_.fleet(), state_, context_.client());
        const auto record = changes::read_switch_record(client, masters.empty() ? names : masters);
        if (record && changes::is_running(client, names, *record)) {
            if (!knows(record->operation()))
                found_.unfinished.push_back({Operation::Source::master, record->operation(), "failover", true});
            return;
        }
        // Without a record, only a fence can be recognized.
        const auto has_minimum = [](const NodeState& node) { return node.view && node.view->good_replicas; };
        if (!record && std::ranges::none_of(state_.nodes, has_minimum)) return;
        const std::vector<changes::Answer> answers = client.ask(asks, Deadline::after(Millis(2'000)));
        for (size_t i = 0; i < names.size(); i++) read_leftovers(*state_.node(names[i]), answers[i], record);
    }

    void read_leftovers(const NodeState& node, const changes::Answer& answer,
                        const std::optional<changes::SwitchRecord>& record) {
        std::map<std::string, std::string, std::less<>> settings;
        for (const redis::Value& reply : answer.value_or(std::vector<redis::Value>()))
            if (reply.elements.size() == 2) settings.emplace(reply.elements[0].text, reply.elements[1].text);
        for (const changes::Leftover& one : changes::find_leftovers(node, node.view->run_id, settings, record))
            found_.temporary_settings.push_back({one.node, one.name, one.found});
        if (record && node.is_master() && record->to.is(node, node.view->run_id) && has_disagreement())
            found_.unannounced_master = model::UnannouncedMaster{node.name, record->operation()};
    }

    Context& context_;
    const InstanceState& state_;
    const changes::SystemId system_;
    model::Operations found_;
};

}  // namespace

void read_operations(Context& context, Observation& seen, Leftovers leftovers) {
    const std::vector<Recorded> journals = changes::read_unfinished_journals(context.environment());
    for (InstanceState& state : seen.instances) {
        // A finding would make an instance fail that was turned off on purpose, and no change can run on it.
        if (state.has_no_pods()) continue;
        const auto lease = seen.leases.find(state.full_name());
        state.operations = OperationReader(context, state)
                               .read(journals, lease == seen.leases.end() ? nullptr : &lease->second, leftovers);
    }
}

std::vector<Recorded> read_replaced_journals(Context& context, const InstanceState& state) {
    if (context.client() == nullptr) return {};
    const changes::SystemId system = identify(context, state);
    std::vector<Recorded> journals = changes::read_open_journals(context.environment());
    std::erase_if(journals, [&](const Recorded& journal) {
        return !is_stopped_switch_of(journal, state) || !changes::concerns(journal, system);
    });
    if (journals.empty()) return {};
    const InstanceLease lease = PendingLeases(context, {&state}).await().locks.at(state.full_name());
    if (!lease || !*lease) return {};
    std::erase_if(journals, [&](const Recorded& journal) { return !has_moved_on(**lease, journal); });
    return journals;
}

}  // namespace redisctl::observe
