#include "kube/names.h"

#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/reads.h"
#include "kube/resource.h"

#include <nlohmann/json.hpp>

namespace redisctl::kube {

Result<std::vector<std::string>> namespace_names(Client& client, Deadline deadline) {
    const auto listing = list_objects<std::string>(client, resource::namespaces, "", [](std::string_view text) {
        return read_page<std::string>(text, "NamespaceList", [](const nlohmann::json& in) { return meta_of(in).name; });
    });
    return await(client, *listing, deadline);
}

}  // namespace redisctl::kube
