#include "observe/operations.h"

#include "changes/executor/live_instance_client.h"
#include "changes/executor/switch_record.h"
#include "changes/lock/lease_lock.h"
#include "changes/plan/lock_note.h"
#include "changes/plan/replaceable.h"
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
    return changes::read_lock_note(changes::LeaseLock::holder_of(lease).note).value_or(std::nullopt);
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
    operation.last_step = journal.last_step;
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
        if (std::ranges::none_of(found_.unfinished, &Operation::is_running) && may_have_leftovers(leftovers))
            read_switch();
        return std::move(found_);
    }

  private:
    bool knows(const std::string& id) const { return std::ranges::count(found_.unfinished, id, &Operation::id) > 0; }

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
        // Its journal knows better whether it runs, and whether it has ended.
        std::error_code unused;
        const std::string journal = changes::journal_path(context_.environment(), operation.id);
        if (knows(operation.id) || std::filesystem::exists(journal, unused)) return;
        if (is_running) operation.by = changes::author_of_holder(holder);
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

    bool has_disagreement() const {
        return std::ranges::count(state_.findings, "MASTER_DISAGREEMENT", &Finding::code) > 0;
    }

    bool may_have_leftovers(Leftovers leftovers) const {
        const auto has_setting = [](const NodeState& node) {
            return node.view && (node.view->good_replicas || node.view->priority == 0);
        };
        const auto has_only_minimum = [](const NodeState& node) {
            return node.view && node.view->good_replicas && node.view->priority != 0;
        };
        if (leftovers == Leftovers::never) return false;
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
    const InstanceLease lease = PendingLeases(context, {&state}).await().at(state.full_name());
    if (!lease || !*lease) return {};
    std::erase_if(journals, [&](const Recorded& journal) { return !has_moved_on(**lease, journal); });
    return journals;
}

}  // namespace redisctl::observe
