#include "migrate/progress.h"

#include "base/text.h"
#include "migrate/checks.h"
#include "migrate/history.h"
#include "migrate/led_systems.h"
#include "migrate/places.h"
#include "redis/client_list.h"
#include "redis/info_fields.h"
#include "redis/rdb_version.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace redisctl::migrate {

namespace {

class Progressing {
  public:
    Progressing(Context& context, const failover::Facts& facts, Sides sides) : context_(context), facts_(facts) {
        progress_.sides = std::move(sides);
    }

    Progress take() {
        ask();
        judge();
        return std::move(progress_);
    }

  private:
    const topology::NodePicture& picture(const std::string& node) const {
        return facts_.picture.nodes[*facts_.index_of(node)];
    }

    Hint::Words flags_for(const std::string& node) const {
        return flags_to(context_, facts_.instance, node_named(facts_, node));
    }

    void ask() {
        std::vector<fleet::Call> calls;
        for (const std::string& name : {progress_.sides.source, progress_.sides.target})
            calls.push_back({&facts_.instance.nodes[*facts_.index_of(name)],
                             {{"INFO", "keyspace"}, {"INFO", "stats"}, {"CLIENT", "LIST"}}});
        const std::vector<fleet::Outcome> outcomes = context_.ask(calls);
        read(progress_.sides.source, outcomes[0], progress_.source, Stage::moved);
        read(progress_.sides.target, outcomes[1], progress_.target, Stage::follows);
    }

    // `follows_in`: the stage in which this side follows the other.
    void read(const std::string& name, const fleet::Outcome& outcome, SideState& side, Stage follows_in) {
        side.node = name;
        const redis::NodeView& view = *picture(name).view;
        side.server = view.server;
        side.version = view.version;
        if (progress_.sides.stage == follows_in) {
            progress_.follower = name;
            progress_.link_up = view.link_up.value_or(false);
            progress_.copying = view.sync_in_progress.value_or(false);
            progress_.behind_bytes = picture(name).lag_bytes;
        }
        if (!outcome.replies) return;
        const std::vector<redis::Value>& replies = *outcome.replies;
        if (const auto keyspace = redis::read_info(replies[0], "keyspace")) side.keys = redis::count_keys(*keyspace);
        if (const auto stats = redis::read_info(replies[1], "stats"); stats && progress_.follower == name)
            progress_.refused_commands = refused_commands(*stats);
        const auto clients = redis::read_client_list(replies[2]);
        if (!clients) return;
        side.clients.emplace();
        for (const redis::ConnectedClient& client : *clients)
            if (client.is_application())
                side.clients->push_back(client.name.empty() ? client.address
                                                            : fmt::format("{} ({})", client.address, client.name));
    }

    void find(const char* code, Severity severity, const std::string& node, std::string message, std::string hint) {
        progress_.findings.push_back(
            {code, severity, facts_.picture.full_name(), node, std::move(message), std::move(hint)});
    }

    void go_on_by(const char* verb, const char* why) { progress_.next.push_back({progress_.sides.line(verb), why}); }

    void judge() {
        const Stage stage = progress_.sides.stage;
        if (stage == Stage::apart) {
            if (find_old_master()) return go_on_by("finish", "makes the old system read-only");
            progress_.let_go = is_let_go(facts_, progress_.sides.source);
            if (picture(progress_.sides.target).view->role != redis::Role::master)
                go_on_by("cancel", "undoes a start that was interrupted");
            else if (!progress_.let_go)
                go_on_by("start", "makes the new system follow the old one");
            return;
        }
        const bool diverged = find_divergence(), linked = find_link();
        if (stage == Stage::moved) {
            if (!diverged && linked)
                go_on_by("back",
                         old_one_loads_a_copy()
                             ? "returns to the old system"
                             : "returns to the old system, unless that is restarted: it cannot load a full copy");
            if (!find_clients_left()) go_on_by("finish", "closes the way back");
        } else if (diverged) {
            go_on_by("cancel", "then start again");
        } else if (linked) {
            go_on_by("switch", "makes the new system the master");
        } else {
            go_on_by("status", "until all data are there");
        }
    }

    const std::string& master() const {
        return progress_.sides.stage == Stage::moved ? progress_.sides.target : progress_.sides.source;
    }

    bool old_one_loads_a_copy() const {
        const SideState &old = progress_.source, &master = progress_.target;
        return redis::can_load({old.server, old.version}, {master.server, master.version}) != false;
    }

    // Each is told as a finding, and says whether it is so.
    bool find_old_master() {
        const Sides& sides = progress_.sides;
        if (!history_of(context_.environment(), facts_, sides).old_one_returned(facts_, sides)) return false;
        find("SPLIT_BRAIN", Severity::critical, sides.source,
             fmt::format("{} is a master again, although {} has taken over", sides.source, sides.target),
             sides.line("finish"));
        return true;
    }

    bool find_divergence() {
        if (progress_.refused_commands.value_or(0) == 0) return false;
        find("MIGRATION_DIVERGED", Severity::critical, progress_.follower,
             fmt::format("{} did not know {} commands of {}, and lacks what they wrote", progress_.follower,
                         *progress_.refused_commands, master()),
             progress_.sides.stage == Stage::follows ? progress_.sides.line("cancel").text() : "");
        return true;
    }

    bool find_link() {
        if (!progress_.link_up && !progress_.copying)
            find("MIGRATION_LINK_DOWN", Severity::critical, progress_.follower,
                 fmt::format("{} has no link to {}", progress_.follower, master()),
                 progress_.sides.door ? progress_.sides.line("relay")
                                      : Hint("replication-info", flags_for(progress_.follower)));
        return progress_.link_up && !progress_.copying;
    }

    bool find_clients_left() {
        const std::string& old = progress_.sides.source;
        const size_t left = progress_.source.clients ? progress_.source.clients->size() : 0;
        if (left == 0) return false;
        find("MIGRATION_CLIENTS_LEFT", Severity::warning, old,
             fmt::format("{} clients are still connected to {}, which refuses their writes", left, old),
             Hint("clients", flags_for(old)));
        return true;
    }

    Context& context_;
    const failover::Facts& facts_;
    Progress progress_;
};

}  // namespace

failover::Facts facts_of(const Look& seen) {
    failover::Facts facts;
    facts.instance = seen.found.inventory.instances.front();
    facts.picture = seen.pictures.front();
    for (const topology::NodePicture& node : facts.picture.nodes) {
        failover::NodeFacts& known = facts.nodes.emplace_back();
        if (node.view)
            known.view = *node.view;
        else
            known.view =
                fail(node.error.value_or(Error{ErrorCode::unreachable, node.name + " does not answer", {}, {}, {}}));
    }
    return facts;
}

std::string Progress::sentence() const {
    if (let_go) return fmt::format("{} is let go: {} is on its own", sides.source, sides.target);
    if (follower.empty()) return fmt::format("{} and {} are apart", sides.source, sides.target);
    const std::string& master = sides.stage == Stage::moved ? sides.target : sides.source;
    const std::string state = copying    ? "copying all data"
                              : !link_up ? "without a link"
                              : !behind_bytes
                                  ? "lag unknown"
                                  : human_bytes(static_cast<uint64_t>(std::max<int64_t>(0, *behind_bytes))) + " behind";
    return fmt::format("{} follows {}, {}", follower, master, state);
}

Result<ProgressLook> look_at_progress(Context& context, const fleet::OtherSystem& target) {
    TRY_ASSIGN(const Places places, places_of(context, target));
    TRY_ASSIGN(Look seen, look_at_one(context, "a migration is about one"));
    const failover::Facts facts = facts_of(seen);
    TRY_ASSIGN(Sides sides, sides_of(facts, places));
    Progress progress = Progressing(context, facts, std::move(sides)).take();
    return ProgressLook{std::move(seen), std::move(progress)};
}

}  // namespace redisctl::migrate
