#include "observe/members/foreign_nodes.h"

#include "base/text.h"
#include "model/foreign_nodes.h"
#include "model/surviving_data.h"
#include "observe/members/heard_sentinels.h"
#include "observe/members/reported_nodes.h"
#include "redis/client_list.h"
#include "redis/info_fields.h"
#include "redis/sentinel_memory.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <string>

namespace redisctl::observe {

namespace {

using model::ForeignEvidence;
using model::Ties;

constexpr size_t id_digits = 8;
constexpr std::string_view sentinel_name = "sentinel-";

std::string short_id(std::string_view id) {
    return std::string(id.substr(0, id_digits));
}

class Borders {
  public:
    Borders(Context& context, fleet::Instance& instance, Views& views, size_t named)
        : context_(context), instance_(instance), views_(views), ties_(instance.nodes.size()) {
        for (size_t i = 0; i < named; i++) ties_[i].named = true;
    }

    void draw() {
        ask();
        for (size_t i = 0; i < ties_.size(); i++) ties_[i].attached_to = master_that_lists(i);
        // Each system of a migration may have Sentinels of its own.
        if (context_.has_two_systems())
            for (Ties& ties : ties_) {
                ties.watchers.clear();
                if (ties.named) ties.other_name.clear();
            }
        const std::vector<std::optional<ForeignEvidence>> evidence =
            model::find_foreign_nodes(views_, ties_, sentinels_);
        for (size_t i = evidence.size(); i-- > 0;)
            if (evidence[i]) set_apart(i, *evidence[i]);
        std::ranges::reverse(instance_.strangers);
        find_names();
        for (fleet::Stranger& foreign : instance_.strangers) find_followers(foreign);
    }

  private:
    // Reads which nodes our Sentinels monitor under which name, and each node's clients.
    void ask() {
        std::vector<fleet::Call> calls;
        std::vector<size_t> sentinels, nodes;
        for (size_t i = 0; i < instance_.sentinels.size(); i++) {
            if (!views_.sentinels[i]) continue;
            const redis::SentinelMaster* ours = watched_master(*views_.sentinels[i], context_.globals().master_name);
            for (const redis::SentinelMaster& master : views_.sentinels[i]->masters) {
                const auto node = node_at(master.host, master.port, instance_.sentinels[i]);
                if (!node) continue;
                if (&master == ours)
                    ties_[*node].watched = true;
                else
                    ties_[*node].other_name = master.name;
            }
            if (ours == nullptr) continue;
            calls.push_back({&instance_.sentinels[i], redis::sentinel_memory_requests(ours->name)});
            sentinels.push_back(i);
        }
        for (size_t i = 0; i < instance_.nodes.size(); i++) {
            if (!views_.nodes[i]) continue;
            calls.push_back({&instance_.nodes[i], {{"CLIENT", "LIST"}, {"INFO", "keyspace"}}});
            nodes.push_back(i);
        }
        const std::vector<fleet::Outcome> outcomes = ask_with_retry(context_, calls);
        // Nodes come first, because their data decides whether a Sentinel's entry for them is foreign.
        for (size_t i = outcomes.size(); i-- > 0;) {
            if (!outcomes[i].replies) continue;
            if (i < sentinels.size()) {
                take_memory(*outcomes[i].replies, instance_.sentinels[sentinels[i]]);
                continue;
            }
            const size_t node = nodes[i - sentinels.size()];
            take_clients(outcomes[i].replies->front(), ties_[node]);
            const redis::Value& keyspace = outcomes[i].replies->back();
            if (!keyspace.is_error() && redis::count_keys(redis::parse_info(keyspace.text)) == 0) empty_.insert(node);
            if (instance_.nodes[node].remembered && is_restarted_member(node) && ties_[node].other_name.empty())
                ties_[node].watched = true;
        }
        join_emptied_master();
        for (Ties& ties : ties_)
            if (ties.watched) ties.other_name.clear();
        forget_mistaken();
    }

    // Where both systems call their master by the same name, Sentinels that meet on one replica take each other for
    // their own. Ours are connected to our master.
    void forget_mistaken() {
        std::set<std::string> connected;
        for (size_t i = 0; i < ties_.size(); i++)
            if (ties_[i].watched && views_.nodes[i] && views_.nodes[i]->role == redis::Role::master)
                connected.insert(ties_[i].watchers.begin(), ties_[i].watchers.end());
        for (const std::string& one : known_)
            if (connected.empty() || connected.contains(one)) sentinels_.insert(one);
    }

    std::optional<size_t> node_at(const std::string& host, std::optional<int64_t> port,
                                  const fleet::Node& speaker) const {
        const net::HostPort address = as_we_see(host, port, speaker);
        const auto found =
            std::ranges::find_if(instance_.nodes, [&](const fleet::Node& node) { return known_as(node, address); });
        if (found == instance_.nodes.end()) return std::nullopt;
        return static_cast<size_t>(found - instance_.nodes.begin());
    }

    std::optional<size_t> master_that_lists(size_t replica) const {
        const Result<redis::NodeView>& view = views_.nodes[replica];
        if (!view || view->role != redis::Role::replica) return std::nullopt;
        const std::optional<size_t> master = node_at(view->master_host, view->master_port, instance_.nodes[replica]);
        if (!master || !views_.nodes[*master]) return std::nullopt;
        for (const redis::AttachedReplica& line : views_.nodes[*master]->replicas)
            if (node_at(line.host, line.port, instance_.nodes[*master]) == replica) return master;
        return std::nullopt;
    }

    // A master at a remembered address is the old one, restarted, unless it has data and replicas of its own: then
    // another system has got the address.
    bool is_restarted_member(size_t node) const {
        return empty_.contains(node) || views_.nodes[node]->connected_replicas == 0;
    }

    // A master that came back empty shares no history with its replicas.
    void join_emptied_master() {
        for (size_t i = 0; i < ties_.size(); i++) {
            const Result<redis::NodeView>& replica = views_.nodes[i];
            if (!replica || !replica->master_port) continue;
            const auto master = node_at(replica->master_host, replica->master_port, instance_.nodes[i]);
            if (!master || !views_.nodes[*master] || !ties_[*master].other_name.empty()) continue;
            const redis::NodeView& view = *views_.nodes[*master];
            if (model::has_data_that_master_lost(*replica, view) && model::restarted_since_link_loss(view, *replica))
                ties_[i].watched = ties_[*master].watched = true;
        }
    }

    void take_memory(const std::vector<redis::Value>& replies, const fleet::Node& speaker) {
        const Result<redis::SentinelMemory> memory = redis::parse_sentinel_memory(replies);
        if (!memory) return;
        if (!memory->my_id.empty()) sentinels_.insert(short_id(memory->my_id));
        for (const redis::Remembered& other : memory->sentinels)
            if (!other.id.empty()) known_.insert(short_id(other.id));
        for (const redis::Remembered& replica : memory->replicas)
            if (const auto node = node_at(replica.host, replica.port, speaker);
                node && views_.nodes[*node] &&
                (views_.nodes[*node]->role == redis::Role::replica || is_restarted_member(*node)))
                ties_[*node].watched = true;
    }

    static void take_clients(const redis::Value& reply, Ties& ties) {
        const Result<std::vector<redis::ConnectedClient>> clients = redis::read_client_list(reply);
        if (!clients) return;
        for (const redis::ConnectedClient& client : *clients)
            if (client.name.starts_with(sentinel_name))
                ties.watchers.insert(short_id(std::string_view(client.name).substr(sentinel_name.size())));
    }

    void set_apart(size_t i, const ForeignEvidence& evidence) {
        const bool is_master = views_.nodes[i] && views_.nodes[i]->role == redis::Role::master;
        instance_.strangers.push_back(
            {std::move(instance_.nodes[i]), evidence.why, evidence.certain, ties_[i].named, is_master, {}});
        instance_.nodes.erase(instance_.nodes.begin() + static_cast<std::ptrdiff_t>(i));
        views_.nodes.erase(views_.nodes.begin() + static_cast<std::ptrdiff_t>(i));
    }

    // Reads the foreign Sentinels' master name and one of their addresses from the hello messages on the node.
    void find_names() {
        std::vector<const fleet::Node*> nodes;
        std::vector<fleet::Stranger*> watched;
        for (fleet::Stranger& foreign : instance_.strangers) {
            if (!foreign.certain || !foreign.master) continue;
            nodes.push_back(&foreign.node);
            watched.push_back(&foreign);
        }
        (void)hear_hellos(context_, nodes, [&](size_t i, const redis::SentinelHello& hello) {
            if (sentinels_.contains(short_id(hello.id))) return true;
            watched[i]->why =
                fmt::format("Sentinels of another instance ({}:{}) monitor it as {}", printable(hello.sentinel.host),
                            hello.sentinel.port, printable(hello.master_name));
            return false;
        });
    }

    void find_followers(fleet::Stranger& foreign) const {
        for (size_t i = 0; i < instance_.nodes.size(); i++) {
            const Result<redis::NodeView>& view = views_.nodes[i];
            if (!view || view->role != redis::Role::replica || !view->master_port) continue;
            if (known_as(foreign.node, as_we_see(view->master_host, view->master_port, instance_.nodes[i])))
                foreign.followers.push_back(instance_.nodes[i].name);
        }
    }

    Context& context_;
    fleet::Instance& instance_;
    Views& views_;
    std::vector<Ties> ties_;
    std::set<size_t> empty_;                   // nodes without a key
    std::set<std::string> known_, sentinels_;  // the peers that our Sentinels list; our Sentinels
};

}  // namespace

void set_strangers_apart(Context& context, fleet::Instance& instance, Views& views, size_t named) {
    if (!model::one_system(views)) Borders(context, instance, views, named).draw();
}

}  // namespace redisctl::observe
