#include "kube/resource.h"

#include "base/text.h"

#include <fmt/format.h>

#include <utility>

namespace redisctl::kube {

std::string path_of(const Resource& resource, std::string_view ns, std::string_view name) {
    std::string path = resource.group.empty() ? fmt::format("/api/{}", resource.version)
                                              : fmt::format("/apis/{}/{}", resource.group, resource.version);
    if (resource.namespaced && !ns.empty()) path += "/namespaces/" + url_escaped(ns);
    path += fmt::format("/{}", resource.plural);
    if (!name.empty()) path += "/" + url_escaped(name);
    return path;
}

Access access_to(std::string_view verb, const Resource& resource, std::string ns, std::string name) {
    if (!resource.namespaced) ns.clear();
    return {std::string(verb), std::string(resource.group), std::string(resource.plural), std::move(ns),
            std::move(name)};
}

}  // namespace redisctl::kube
