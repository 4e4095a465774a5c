#include "base/json_values.h"
#include "commands/command.h"
#include "health/link_findings.h"
#include "observe/observe.h"
#include "report/answer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>

namespace redisctl {

namespace {

using output::Cell;
using output::Show;
using output::Table;
using output::Tone;
using topology::Council;
using topology::CouncilMember;
using topology::Picture;
using topology::Recalled;
using topology::SentinelPicture;
using topology::Standing;

std::string council_heading(const Picture& picture, const Council& council) {
    std::string text = fmt::format("{}  {}  {}\n", picture.full_name(), picture.system,
                                   council.master.empty() ? "master unknown" : "master " + council.master);
    if (!council.can_fail_over) return text + "cannot determine whether Sentinel can fail over: no Sentinel responded";
    if (*council.can_fail_over) return text + "Sentinel can fail over";
    return text + fmt::format("Sentinel cannot fail over right now: {}", fmt::join(council.obstacles, "; "));
}

Cell unanswered(const SentinelPicture& sentinel) {
    return {sentinel.error ? std::string(sentinel.error->name()) : "monitors another master", Tone::bad};
}

std::string known(const std::vector<Recalled>& list, int64_t itself, const char* what) {
    const auto gone = std::count_if(list.begin(), list.end(), [](const Recalled& one) {
        return one.standing == Standing::ghost || one.standing == Standing::crossed;
    });
    return fmt::format("{} {}{}", static_cast<int64_t>(list.size()) + itself, what,
                       gone == 0 ? "" : fmt::format(" ({} gone)", gone));
}

Cell state_cell(const SentinelPicture& sentinel) {
    if (sentinel.view->tilt == true) return {"tilt", Tone::bad};
    const std::string& flags = sentinel.master->flags;
    for (const char* flag : {"failover_in_progress", "o_down", "s_down", "disconnected"})
        if (redis::has_flag(flags, flag)) return {flag, Tone::bad};
    return {"ok", Tone::good};
}

Cell millis_cell(const std::optional<int64_t>& ms) {
    if (!ms) return {};
    return *ms % 1000 == 0 ? fmt::format("{}s", *ms / 1000) : fmt::format("{}ms", *ms);
}

Cell votes_cell(const CouncilMember& member) {
    if (member.voters == 0) return {};
    return {fmt::format("{} of {}, {} needed", member.votes, member.voters, member.needed),
            member.votes >= member.needed ? Tone::plain : Tone::bad};
}

Table masters_table(const Picture& picture, const Council& council) {
    Table table{council_heading(picture, council),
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
    for (size_t i = 0; i < picture.sentinels.size(); i++) {
        const SentinelPicture& sentinel = picture.sentinels[i];
        const CouncilMember& member = council.members[i];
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
                              sentinel.address,
                              sentinel.k8s_node});
    }
    return table;
}

Cell standing_cell(const Recalled& one) {
    const auto silent = one.told.silent_ms ? " " + topology::rough_time(*one.told.silent_ms) : std::string();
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
Table memory_table(const Picture& picture, const Council& council, const char* title,
                   std::vector<Recalled> CouncilMember::*list) {
    Table table{council_heading(picture, council), {{title}, {"ADDRESS"}}, {}};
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
        return lines.emplace_back(Line{name, address, std::vector<Cell>(picture.sentinels.size())});
    };
    const bool sentinels = list == &CouncilMember::sentinels;
    for (size_t i = 0; i < picture.sentinels.size(); i++) {
        table.columns.push_back({"BY " + picture.sentinels[i].name});
        if (sentinels) line_of(picture.sentinels[i].name, picture.sentinels[i].address).cells[i] = "itself";
    }
    for (size_t i = 0; i < picture.sentinels.size(); i++) {
        for (const Recalled& one : council.members[i].*list)
            line_of(one.node, one.address).cells[i] = standing_cell(one);
        if (council.members[i].error)
            for (Line& line : lines) line.cells[i] = {"?", Tone::bad};
    }
    for (Line& line : lines) {
        std::vector<Cell> row{line.name, line.address};
        row.insert(row.end(), line.cells.begin(), line.cells.end());
        table.rows.push_back(std::move(row));
    }
    return table;
}

Table check_table(const Picture& picture, const Council& council) {
    Table table{council_heading(picture, council),
                {{"SENTINEL"}, {"MASTER"}, {"VOTES"}, {"CANDIDATE"}, {"STATE"}, {"CKQUORUM"}},
                {}};
    for (size_t i = 0; i < picture.sentinels.size(); i++) {
        const SentinelPicture& sentinel = picture.sentinels[i];
        const CouncilMember& member = council.members[i];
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

Json view_json(const Recalled& one, bool replica) {
    Json json{{"address", one.address},
              {"node", text_or_null(one.node)},
              {"standing", topology::standing_name(one.standing)},
              {"heard", one.heard},
              {"id", text_or_null(one.told.id)},
              {"flags", one.told.flags},
              {"silentMs", value_or_null(one.told.silent_ms)}};
    if (!replica) return json;
    json["linkStatus"] = one.told.link_up ? Json(*one.told.link_up ? "up" : "down") : Json(nullptr);
    json["offset"] = value_or_null(one.told.offset);
    json["priority"] = value_or_null(one.told.priority);
    return json;
}

Json view_json(const SentinelPicture& sentinel, const CouncilMember& member) {
    const redis::SentinelView view = sentinel.view.value_or(redis::SentinelView{});
    const redis::SentinelMaster master = sentinel.master.value_or(redis::SentinelMaster{});
    const auto counted = [&](int64_t number) { return member.voters == 0 ? Json(nullptr) : Json(number); };
    Json json{{"name", sentinel.name},
              {"pod", text_or_null(sentinel.pod)},
              {"k8sNode", text_or_null(sentinel.k8s_node)},
              {"address", text_or_null(sentinel.address)},
              {"version", text_or_null(view.version)},
              {"runId", text_or_null(view.run_id)},
              {"id", text_or_null(member.my_id)},
              {"tilt", value_or_null(view.tilt)},
              {"masterName", text_or_null(master.name)},
              {"master", text_or_null(sentinel.master_node)},
              {"masterHost", text_or_null(master.host)},
              {"masterPort", value_or_null(master.port)},
              {"onMaster", member.on_master},
              {"flags", text_or_null(master.flags)},
              {"epoch", value_or_null(master.config_epoch)},
              {"quorum", value_or_null(master.quorum)},
              {"downAfterMs", value_or_null(master.down_after_ms)},
              {"failoverTimeoutMs", value_or_null(master.failover_timeout_ms)},
              {"parallelSyncs", value_or_null(master.parallel_syncs)},
              {"scripts", master.scripts},
              {"checkQuorum",
               member.quorum_ok ? Json{{"ok", *member.quorum_ok}, {"message", member.quorum_words}} : Json(nullptr)},
              {"voters", counted(member.voters)},
              {"votes", counted(member.votes)},
              {"votesNeeded", counted(member.needed)},
              {"agreeing", counted(member.agreeing)},
              {"replicas", Json::array()},
              {"sentinels", Json::array()}};
    for (const Recalled& one : member.replicas) json["replicas"].push_back(view_json(one, true));
    for (const Recalled& one : member.sentinels) json["sentinels"].push_back(view_json(one, false));
    const std::optional<Error>& error = sentinel.master ? member.error : sentinel.error;
    json["error"] = error_or_null(error, sentinel.name);
    return json;
}

Json item_of(const Picture& picture, const Council& council) {
    Json item{{"instance", picture.name},
              {"namespace", text_or_null(picture.ns)},
              {"system", picture.system},
              {"master", text_or_null(council.master)},
              {"canFailOver", value_or_null(council.can_fail_over)},
              {"obstacles", council.obstacles},
              {"sentinels", Json::array()}};
    for (size_t i = 0; i < picture.sentinels.size(); i++)
        item["sentinels"].push_back(view_json(picture.sentinels[i], council.members[i]));
    return item;
}

Result<observe::Observation> observe_sentinels(Context& context) {
    return observe::observe(context, {observe::Depth::details, observe::Scope::with_sentinels});
}

// The document; `answered` counts the Sentinels.
output::Document document_of(const Context& context, const observe::Observation& seen, Answered& answered,
                             std::string_view own_hint = {}) {
    output::Document document("SentinelView", context.kube_context());
    for (const failover::Facts& facts : seen.instances) {
        const Picture& picture = facts.picture;
        const Council& council = facts.council;
        document.add_item(item_of(picture, council));
        for (size_t n = 0; n < picture.sentinels.size(); n++) {
            const SentinelPicture& sentinel = picture.sentinels[n];
            const std::optional<Error>& error = sentinel.master ? council.members[n].error : sentinel.error;
            answered.count(error);
            if (error) document.add_error({picture.full_name(), sentinel.name, *error});
            document.add_name(sentinel.name);
        }
        for (Finding finding : facts.sentinel_findings) {
            if (!own_hint.empty() && finding.hint.starts_with(own_hint)) finding.hint.clear();
            document.add_finding(std::move(finding));
        }
    }
    return document;
}

Result<ExitCode> run_view(Context& context, const std::vector<std::string>& arguments) {
    TRY_ASSIGN(const observe::Observation seen, observe_sentinels(context));
    Answered answered;
    output::Document document = document_of(context, seen, answered);
    const std::string what = arguments.empty() ? "masters" : arguments.front();
    for (const failover::Facts& facts : seen.instances) {
        const Picture& picture = facts.picture;
        const Council& council = facts.council;
        document.add_table(what == "replicas"    ? memory_table(picture, council, "REPLICA", &CouncilMember::replicas)
                           : what == "sentinels" ? memory_table(picture, council, "SENTINEL", &CouncilMember::sentinels)
                                                 : masters_table(picture, council));
    }
    return print_shown(context, document, answered);
}

Result<ExitCode> run_check(Context& context) {
    TRY_ASSIGN(observe::Observation seen, observe_sentinels(context));
    for (failover::Facts& facts : seen.instances)
        health::explain_link_findings(facts, health::faulty_links(facts), facts.sentinel_findings);
    Answered answered;
    // A finding must not recommend the running command, whatever flags follow its name.
    const std::string own = Hint("sentinel check");
    output::Document document = document_of(context, seen, answered, own.substr(0, own.find(" --")));
    for (const failover::Facts& facts : seen.instances)
        document.add_table(check_table(facts.picture, facts.council));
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
    spec.run = [arguments](Context& context) { return run_view(context, *arguments); };
}

void bind_sentinel_check(Spec& spec) {
    spec.examples = {"redisctl sentinel check", "redisctl sentinel check -A --fail-on warning",
                     "redisctl sentinel check --sentinel db1:26379 --json"};
    spec.run = run_check;
}

}  // namespace redisctl
