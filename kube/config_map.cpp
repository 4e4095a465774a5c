#include "kube/config_map.h"

#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/resource.h"

#include <nlohmann/json.hpp>

namespace redisctl::kube {

Reading<ConfigMapTexts> read_config_map(Client& client, const std::string& ns, const std::string& name,
                                        Deadline deadline) {
    return read_one<ConfigMapTexts>(client, resource::config_maps, ns, name, deadline, [](std::string_view text) {
        return read_object(text, "ConfigMap").transform([](const nlohmann::json& in) {
            return texts_by_name_at(in, "data");
        });
    });
}

}  // namespace redisctl::kube
