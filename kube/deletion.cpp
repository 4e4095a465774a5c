#include "kube/deletion.h"

#include "base/reasons.h"
#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/request.h"
#include "kube/resource.h"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl::kube {

namespace {

// One of the object's owners, if all of them are deleted. An owner of another kind (a Helm operator's, a backup
// tool's) stays.
const Belongings::Owner* taker(const std::vector<Belongings::Owner>& owners, const Meta& meta) {
    const Belongings::Owner* last = nullptr;
    for (const OwnerReference& wanted : meta.owners) {
        const auto found = std::ranges::find_if(owners, [&](const Belongings::Owner& one) {
            return one.kind == wanted.kind && one.meta.name == wanted.name && one.meta.ns == meta.ns;
        });
        if (found == owners.end() || !found->goes) return nullptr;
        last = &*found;
    }
    return last;
}

// For an API group that is not installed, the API server sends a 404 in plain text.
bool is_not_served(const Error& error) {
    return error.code == ErrorCode::not_found ||
           (error.reason == reasons::not_kubernetes && error.cause.starts_with("404"));
}

bool is_owned_by_failover(const Meta& meta) {
    return std::ranges::count(meta.owners, "RedisFailover", &OwnerReference::kind) > 0;
}

}  // namespace

void Belongings::collect() {
    for (bool more = true; more;) {
        more = false;
        for (Owner& one : owners)
            if (!one.goes && taker(owners, one.meta) != nullptr) one.goes = more = true;
    }
}

std::string Belongings::taken_by(const Meta& claim) const {
    const Owner* owner = taker(owners, claim);
    return owner ? owner->kind + " " + owner->meta.name : std::string();
}

Result<Belongings> read_belongings(Client& client, const std::string& ns, Deadline deadline) {
    // The three requests run concurrently.
    Request claims(client, list_question(resource::volume_claims, ns), deadline);
    Request sets(client, list_question(resource::stateful_sets, ns), deadline);
    Request failovers(client, list_question(resource::redis_failovers, ns), deadline);
    TRY(client.loop().run([&] { return claims.done() && sets.done() && failovers.done(); }, deadline));
    Belongings found;
    // A tenant may not list RedisFailovers, and the API server says so even if it has no such API.
    const bool hides_failovers =
        !ns.empty() && !failovers.result() && failovers.result().error().code == ErrorCode::forbidden;
    for (auto& [request, name] : {std::pair(&failovers, "RedisFailover"), std::pair(&sets, "StatefulSet")}) {
        const char* const kind = name;  // clang 14 captures no structured binding
        if (!request->result() && is_not_served(request->result().error())) continue;
        if (request == &failovers && hides_failovers) continue;
        TRY(request->result());
        TRY(read_list(request->body(), "", [&](const nlohmann::json& item) {
            found.owners.push_back({kind, meta_of(item)});
        }));
    }
    TRY(claims.result());
    TRY_ASSIGN(Page<VolumeClaim> page, parse_volume_claims(claims.body()));
    found.claims = std::move(page.items);
    const bool needs_failovers = std::ranges::any_of(found.owners, is_owned_by_failover, &Belongings::Owner::meta) ||
                                 std::ranges::any_of(found.claims, is_owned_by_failover, &VolumeClaim::meta);
    if (hides_failovers && needs_failovers) return fail(failovers.result().error());
    return found;
}

std::string release_that_deletes(const Meta& meta) {
    const auto annotation = [&](std::string_view key) {
        const auto found = meta.annotations.find(key);
        return found == meta.annotations.end() ? std::string() : found->second;
    };
    return annotation("helm.sh/resource-policy") == "keep" ? std::string() : annotation("meta.helm.sh/release-name");
}

}  // namespace redisctl::kube
