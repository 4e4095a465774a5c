#include "kube/helm_releases.h"

#include "base/json_parse.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/objects.h"
#include "kube/request.h"
#include "kube/resource.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

namespace redisctl::kube {

Result<std::set<std::string>> read_failed_helm_releases(Client& client, const std::string& ns, Deadline deadline) {
    Question question = list_question(resource::secrets, ns, "?labelSelector=" + url_escaped("owner=helm"));
    question.accept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";
    TRY_ASSIGN(const std::string body, ask(client, std::move(question), deadline));
    const nlohmann::json list = parse_json<nlohmann::json>(body);

    std::map<std::string, std::pair<int64_t, std::string>> newest;  // revision and status, by release
    for (const nlohmann::json& item : member(list, "items")) {
        const Meta meta = meta_of(item);
        const std::pair revision{parse_int(label(meta, "version")).value_or(0), std::string(label(meta, "status"))};
        auto& known = newest[meta.ns + "/" + std::string(label(meta, "name"))];
        known = std::max(known, revision);
    }
    std::set<std::string> failed;
    for (const auto& [release, revision] : newest)
        if (revision.second == "failed") failed.insert(release);
    return failed;
}

}  // namespace redisctl::kube
