#include "base/text.h"
#include "commands/command.h"
#include "health/acceptance.h"
#include "observe/observe.h"
#include "report/answer.h"
#include "report/fields.h"
#include "rules/links/link_findings.h"
#include "session/node_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>

namespace redisctl {

namespace {

using model::GroupMember;
using model::ListedProcess;
using model::Standing;
using output::Cell;
using output::Show;
using output::Table;
using output::Tone;

std::string group_heading(const InstanceState& state) {
    std::string text =
        fmt::format("{}  {}  {}\n", state.full_name(), model::setup_title(state.system),
                    state.masters.expected.empty() ? "master unknown" : "master " + state.masters.expected);
    if (!state.sentinel_group.can_fail_over)
        return text + "cannot determine whether Sentinel can fail over: no Sentinel could be read";
    if (*state.sentinel_group.can_fail_over) return text + "Sentinel can fail over";
    return text +
           fmt::format("Sentinel cannot fail over right now: {}", fmt::join(state.sentinel_group.obstacles, "; "));
}

Cell unanswered(const SentinelState& sentinel) {
    return {sentinel.error() ? std::string(sentinel.error()->name()) : "monitors another master", Tone::bad};
}

std::string known(const std::vector<ListedProcess>& list, int64_t itself, const char* what) {
    const auto gone = std::count_if(list.begin(), list.end(), [](const ListedProcess& one) {
        return one.standing == Standing::ghost || one.standing == Standing::crossed;
    });
    return fmt::format("{} {}{}", static_cast<int64_t>(list.size()) + itself, what,
                       gone == 0 ? "" : fmt::format(" ({} gone)", gone));
}

Cell state_cell(const SentinelState& sentinel) {
    if (sentinel.view->tilt == true) return {"tilt", Tone::bad};
    const std::string& flags = sentinel.master->flags;
    for (const char* flag : {"failover_in_progress", "o_down", "s_down"})
        if (redis::has_flag(flags, flag)) return {flag, Tone::bad};
    if (sentinel.master->link.is_disconnected) return {"disconnected", Tone::bad};
    return {"ok", Tone::good};
}

Cell millis_cell(const std::optional<int64_t>& ms) {
    if (!ms) return {};
    return exact_duration(Millis(*ms));
}

Cell votes_cell(const GroupMember& member) {
    if (member.voters == 0) return {};
    return {fmt::format("{} of {}, {} needed", member.votes, member.voters, member.needed),
            member.votes >= member.needed ? Tone::plain : Tone::bad};
}

Table masters_table(const InstanceState& state) {
    Table table{group_heading(state),
                {{"SENTINEL"},
                 {"MASTER"},
                 output::numbers("EPOCH", output::Show::if_room),
                 output::numbers("QUORUM"),
                 {"VOTES"},
                 {"KNOWS"},
                 output::numbers("DOWN-AFTER", output::Show::if_room),
                 output::numbers("TIMEOUT", output::Show::if_room),
                 output::numbers("SYNCS", output::Show::if_room),
                 {"STATE"},
                 {"NAME", Show::wide_only},
                 {"VERSION", Show::wide_only},
                 {"ADDRESS", Show::wide_only},
                 {"K8S-NODE", Show::wide_only}},
                {}};
    for (const SentinelState& sentinel : state.sentinels) {
        const GroupMember& member = sentinel.group;
        if (!sentinel.master) {
            table.rows.push_back({sentinel.name, unanswered(sentinel)});
            table.rows.back().resize(table.columns.size());
            continue;
        }
        const redis::SentinelMaster& master = *sentinel.master;
        const std::string knows =
            known(member.replicas, 0, "replicas") + ", " + known(member.sentinels, 1, "Sentinels");
        table.rows.push_back({sentinel.name,
                              {member.watches, member.on_master ? Tone::plain : Tone::bad},
                              master.config_epoch,
                              master.quorum,
                              votes_cell(member),
                              member.error ? Cell() : Cell(knows),
                              millis_cell(master.down_after_ms),
                              millis_cell(master.failover_timeout_ms),
                              master.parallel_syncs,
                              state_cell(sentinel),
                              master.name,
                              sentinel.view->version,
                              sentinel.address_text(),
                              sentinel.k8s_node});
    }
    return table;
}

Cell standing_cell(const ListedProcess& one) {
    const auto silent = one.reported.silent_ms ? " " + rough_time(*one.reported.silent_ms) : std::string();
    switch (one.standing) {
        case Standing::ghost:
            return {"gone" + silent, Tone::bad};
        case Standing::crossed:
            return {"belongs to another instance", Tone::bad};
        default:
            return one.heard ? Cell{"ok", Tone::good} : Cell{"no answer" + silent, Tone::warn};
    }
}

// What all of them remember, a row each, and what each of them says of it, a column each.
Table memory_table(const InstanceState& state, const char* title, std::vector<ListedProcess> GroupMember::*list) {
    Table table{group_heading(state), {{title}, {"ADDRESS"}}, {}};
    struct Line {
        std::string name, address;
        std::vector<Cell> cells;
    };
    std::vector<Line> lines;
    const auto line_of = [&](const std::string& name, const std::string& address) -> Line& {
        const auto same = [&](const Line& line) {
            return line.name == name && (!name.empty() || line.address == address);
        };
        const auto found = std::find_if(lines.begin(), lines.end(), same);
        if (found != lines.end()) return *found;
        return lines.emplace_back(Line{name, address, std::vector<Cell>(state.sentinels.size())});
    };
    const bool sentinels = list == &GroupMember::sentinels;
    for (size_t i = 0; i < state.sentinels.size(); i++) {
        table.columns.push_back({"BY " + state.sentinels[i].name});
        if (sentinels) line_of(state.sentinels[i].name, state.sentinels[i].address_text()).cells[i] = "itself";
    }
    for (size_t i = 0; i < state.sentinels.size(); i++) {
        for (const ListedProcess& one : state.sentinels[i].group.*list)
            line_of(one.node, one.address).cells[i] = standing_cell(one);
        if (state.sentinels[i].group.error)
            for (Line& line : lines) line.cells[i] = {"?", Tone::bad};
    }
    for (Line& line : lines) {
        std::vector<Cell> row{line.name, line.address};
        row.insert(row.end(), line.cells.begin(), line.cells.end());
        table.rows.push_back(std::move(row));
    }
    return table;
}

Table check_table(const InstanceState& state) {
    Table table{
        group_heading(state), {{"SENTINEL"}, {"MASTER"}, {"VOTES"}, {"CANDIDATE"}, {"STATE"}, {"CKQUORUM"}}, {}};
    for (const SentinelState& sentinel : state.sentinels) {
        const GroupMember& member = sentinel.group;
        if (!sentinel.master) {
            table.rows.push_back({sentinel.name, unanswered(sentinel), {}, {}, {}, {}});
            continue;
        }
        table.rows.push_back(
            {sentinel.name,
             {member.watches, member.on_master ? Tone::plain : Tone::bad},
             votes_cell(member),
             member.error ? Cell()
                          : Cell(member.has_candidate ? "yes" : "none", member.has_candidate ? Tone::good : Tone::bad),
             state_cell(sentinel),
             {member.quorum_words, member.quorum_ok == true ? Tone::good : Tone::bad}});
    }
    return table;
}

void known_peer_fields(Fields& out, const ListedProcess& one) {
    out.add("address", one.address, "address as the Sentinel reports it");
    out.text_or_null("node", one.node,
                     "a node of this instance, or namespace/instance/node for a node of another instance");
    out.one_of("standing", model::standing_name(one.standing), {"here", "silent", "ghost", "elsewhere", "crossed"});
    out.add("heard", one.heard, "true if this Sentinel recently received a reply from the node");
    out.text_or_null("id", one.reported.id, "run ID of a replica, or Sentinel ID of a Sentinel");
    out.add("flags", one.reported.flags);
    out.add("silentMs", one.reported.silent_ms,
            "time since the node's last valid reply to this Sentinel, or since the node was added");
}

void known_replica_fields(Fields& out, const ListedProcess& one) {
    known_peer_fields(out, one);
    out.link_status(one.reported.link_up);
    out.add("offset", one.reported.offset);
    out.add("priority", one.reported.priority);
}

void quorum_check_fields(Fields& out, bool ok, const std::string& message) {
    out.add("ok", ok);
    out.add("message", message);
}

void sentinel_view_fields(Fields& out, const SentinelState& sentinel) {
    const GroupMember& member = sentinel.group;
    const redis::SentinelView& view = or_empty(sentinel.view);
    const redis::SentinelMaster& master = or_empty(sentinel.master);
    const bool has_voters = member.voters != 0;
    out.add("name", sentinel.name);
    out.text_or_null("pod", sentinel.pod);
    out.text_or_null("k8sNode", sentinel.k8s_node);
    out.text_or_null("address", sentinel.address_text());
    out.text_or_null("version", view.version);
    out.text_or_null("runId", view.run_id);
    out.text_or_null("id", member.my_id, "ID that the Sentinels use for each other; null before 6.2");
    out.add("tilt", view.tilt);
    out.text_or_null("masterName", master.name, "name under which this Sentinel monitors the master");
    out.text_or_null("master", sentinel.master_node, "the monitored node; null if it does not belong to the instance");
    out.text_or_null("masterHost", master.host);
    out.add("masterPort", master.port);
    out.add("onMaster", member.on_master, "true if this Sentinel monitors the instance's master");
    out.text_or_null("flags", master.flags);
    out.add("epoch", master.config_epoch);
    out.add("quorum", master.quorum);
    out.add("downAfterMs", master.down_after_ms);
    out.add("failoverTimeoutMs", master.failover_timeout_ms);
    out.add("parallelSyncs", master.parallel_syncs);
    out.texts("scripts", master.scripts, "notification-script, client-reconfig-script");
    out.object("checkQuorum", quorum_check_fields, member.quorum_ok == true, member.quorum_words)
        .null_unless(member.quorum_ok.has_value());
    out.add("voters", known_if(has_voters, member.voters), "number of known Sentinels, including this one");
    out.add("votes", known_if(has_voters, member.votes),
            "number of voters that can vote for this Sentinel in a failover");
    out.add("votesNeeded", known_if(has_voters, member.needed),
            "the quorum or a majority of the voters, whichever is larger");
    out.add("agreeing", known_if(has_voters, member.agreeing),
            "number of Sentinels that can confirm that the master is down; a failover needs at least the quorum");
    out.list("replicas", known_replica_fields, member.replicas);
    out.list("sentinels", known_peer_fields, member.sentinels);
    out.error(sentinel.master ? member.error : error_of(sentinel.view), sentinel.name);
}

void sentinel_group_fields(Fields& out, const InstanceState& state) {
    out.instance(state.name, state.ns);
    out.add("system", state.system);
    out.text_or_null("master", state.masters.expected, "null if it is unknown");
    out.add("canFailOver", state.sentinel_group.can_fail_over, "null if no Sentinel responded");
    out.texts("obstacles", state.sentinel_group.obstacles, "a reason why Sentinel cannot fail over");
    out.list("sentinels", sentinel_view_fields, state.sentinels);
}

Result<Observation> observe_sentinels(Context& context) {
    return observe::observe(context, {observe::Depth::details, observe::Scope::with_sentinels});
}

// The document; `answered` counts the Sentinels.
output::Document document_of(const Context& context, const Observation& seen, Answered& answered,
                             std::string_view own_command = {}) {
    output::Document document("SentinelView", context.kube_context());
    if (seen.instances.size() > 1) document.name_instances();
    const NodeNames names = NodeNames::all(seen.found);
    for (const InstanceState& state : seen.instances) {
        document.add_item(fields_of(sentinel_group_fields, state).json);
        for (const SentinelState& sentinel : state.sentinels) {
            const std::optional<Error> error = sentinel.master ? sentinel.group.error : error_of(sentinel.view);
            answered.count(error);
            if (error) document.add_error({state.full_name(), sentinel.name, *error});
            document.add_name(names.label(sentinel));
        }
        for (Finding finding : state.sentinel_group.findings) {
            if (!own_command.empty() && finding.hint_command == own_command) finding.hint.clear();
            document.add_finding(std::move(finding));
        }
    }
    return document;
}

Result<ExitCode> run_view(Context& context, const std::vector<std::string>& arguments) {
    TRY_ASSIGN(Observation seen, observe_sentinels(context));
    health::accept_findings(seen);
    Answered answered;
    output::Document document = document_of(context, seen, answered);
    const std::string what = arguments.empty() ? "masters" : arguments.front();
    for (const InstanceState& state : seen.instances) {
        document.add_table(what == "replicas"    ? memory_table(state, "REPLICA", &GroupMember::replicas)
                           : what == "sentinels" ? memory_table(state, "SENTINEL", &GroupMember::sentinels)
                                                 : masters_table(state));
    }
    return print_shown(context, document, answered);
}

Result<ExitCode> run_check(Context& context) {
    TRY_ASSIGN(Observation seen, observe_sentinels(context));
    for (InstanceState& state : seen.instances)
        rules::explain_link_findings(state, rules::faulty_links(state), state.sentinel_group.findings);
    health::accept_findings(seen);
    Answered answered;
    // A finding must not recommend the running command.
    output::Document document = document_of(context, seen, answered, "sentinel check");
    for (const InstanceState& state : seen.instances) document.add_table(check_table(state));
    TRY(context.output().print(document));
    return judged(answered, document.findings(), context.globals());
}

}  // namespace

void bind_sentinel(Spec& spec) {
    auto arguments = std::make_shared<std::vector<std::string>>();
    Positional what{"WHAT", "Entries to compare: masters (default), replicas or sentinels", arguments.get()};
    what.choices = {"masters", "replicas", "sentinels"};
    spec.positionals = {std::move(what)};
    spec.examples = {"redisctl sentinel", "redisctl sentinel sentinels --instance redis",
                     "redisctl sentinel replicas --sentinel db1:26379 --master-name mymaster",
                     "redisctl sentinel --json"};
    spec.documents = {{"SentinelView", {schema_of<sentinel_group_fields>}}};
    spec.run = [arguments](Context& context) { return run_view(context, *arguments); };
}

void bind_sentinel_check(Spec& spec) {
    spec.examples = {"redisctl sentinel check", "redisctl sentinel check -A --fail-on warning",
                     "redisctl sentinel check --sentinel db1:26379 --json"};
    spec.run = run_check;
}

}  // namespace redisctl
