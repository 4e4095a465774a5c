#include "kube/own_objects.h"

#include "kube/request.h"

#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::kube {

Result<std::string> create_object(Client& client, const Resource& resource, const std::string& ns,
                                  const std::string& name, std::string body, Deadline deadline) {
    return ask(client, write_question("create", resource, ns, name, std::move(body)), deadline);
}

Result<void> delete_object(Client& client, const Resource& resource, const std::string& ns, const std::string& name,
                           const std::string& uid, Deadline deadline) {
    const nlohmann::json options{{"apiVersion", "v1"},
                                 {"kind", "DeleteOptions"},
                                 {"preconditions", {{"uid", uid}}},
                                 {"propagationPolicy", "Background"}};
    TRY(ask(client, write_question("delete", resource, ns, name, options.dump()), deadline));
    return {};
}

}  // namespace redisctl::kube
