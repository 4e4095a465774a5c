// Parses manifests (input of `kubectl apply`, output of `helm template`) and validates them by a server-side dry run.
#pragma once

#include "base/result.h"
#include "kube/client.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::kube {

struct Manifest {
    std::string api_version, kind, ns, name;  // ns is empty where the file names none
    std::string json;                         // the whole object
    std::string text;                         // the original text, because YAML numbers may be octal

    // "StatefulSet redis"
    std::string title() const { return kind + " " + name; }
};

// YAML documents or JSON; Lists are taken apart, empty documents left out. `file` names it in errors. Errors: usage,
// with the line that the document begins at.
Result<std::vector<Manifest>> read_manifests(std::string_view text, const std::string& file);

// Applies each manifest with dryRun=All, which runs the real validation and admission but stores nothing. One result
// for each: nullopt if it would be accepted, else the error (`forbidden`: the dry run is not permitted). `ns`: the
// default namespace. https://kubernetes.io/docs/reference/using-api/api-concepts/#dry-run Errors: interrupted; those of
// the API if no dry run is possible.
Result<std::vector<std::optional<Error>>> try_manifests(Client& client, const std::vector<Manifest>& manifests,
                                                        const std::string& ns, Deadline deadline);

// The immutable StatefulSet fields that the manifest would change, as "serviceName (redis → redis-headless)"; empty if
// they are unknown or the object does not exist.
std::string changed_for_ever(Client& client, const Manifest& manifest, const std::string& ns, Deadline deadline);

}  // namespace redisctl::kube
