// An object as the API gives it → as it can be applied again, here or elsewhere. Pure.
#pragma once

#include "base/result.h"

#include <nlohmann/json_fwd.hpp>

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::kube {

// Without status and without what the server fills in or what would tie it to objects that are gone: uid,
// resourceVersion, managedFields, owners, finalizers, a Service's addresses, a claim's volume, kubectl's copy of itself.
// Errors: protocol.
Result<nlohmann::json> reappliable(std::string_view object);

// What an object's pods take and cannot start without, wherever in its spec it is named. The account `default` is
// everywhere.
struct References {
    std::set<std::string> config_maps, secrets, service_accounts, roles;
};
void add_references(const nlohmann::json& object, References& references);

// Of a list of a namespace's RoleBindings those that give one of these accounts its rights, as they can be applied
// again. Errors: protocol.
Result<std::vector<nlohmann::json>> role_bindings_of(std::string_view list, const std::string& ns,
                                                     const std::set<std::string>& accounts);

// The object as it is for another namespace: there, and with the names of hosts (`redis.OLD.svc`) that mean that one. A
// copy that asked for the old names would join the system that it was copied from.
void move_to_namespace(nlohmann::json& object, const std::string& from, const std::string& to);

}  // namespace redisctl::kube
