// The files of a ConfigMap, held like a Secret's data because a configuration file can contain a password.
#pragma once

#include "base/result.h"
#include "kube/objects.h"

#include <string_view>

namespace redisctl::kube {

Result<SecretObject> parse_config_files(std::string_view config_map);

}  // namespace redisctl::kube
