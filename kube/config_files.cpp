#include "kube/config_files.h"

#include "kube/json_fields.h"
#include "kube/list_reader.h"

#include <nlohmann/json.hpp>

namespace redisctl::kube {

Result<SecretObject> parse_config_files(std::string_view config_map) {
    TRY_ASSIGN(const nlohmann::json object, read_object(config_map, "ConfigMap"));
    SecretObject files;
    for (const auto& [name, text] : texts_by_name_at(object, "data")) files.data.emplace(name, Secret(text));
    return files;
}

}  // namespace redisctl::kube
