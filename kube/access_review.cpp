#include "kube/access_review.h"

#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/pending_reviews.h"
#include "kube/request.h"
#include "kube/resource.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

namespace redisctl::kube {

namespace {

using nlohmann::json;

// Of nobody: our own.
std::string_view kind_for(const ServiceAccount* account) {
    return account == nullptr ? "SelfSubjectAccessReview" : "SubjectAccessReview";
}

std::string review_body(const Access& access, const ServiceAccount* account) {
    const size_t slash = access.resource.find('/');
    json attributes{{"verb", access.verb}, {"group", access.group}, {"resource", access.resource.substr(0, slash)}};
    if (slash != std::string::npos) attributes["subresource"] = access.resource.substr(slash + 1);
    if (!access.ns.empty()) attributes["namespace"] = access.ns;
    if (!access.name.empty()) attributes["name"] = access.name;
    json spec{{"resourceAttributes", std::move(attributes)}};
    if (account != nullptr) {
        // https://kubernetes.io/docs/reference/access-authn-authz/authentication/#service-account-tokens
        spec["user"] = fmt::format("system:serviceaccount:{}:{}", account->ns, account->name);
        spec["groups"] = {"system:serviceaccounts", "system:serviceaccounts:" + account->ns, "system:authenticated"};
    }
    return dumped({{"apiVersion", "authorization.k8s.io/v1"}, {"kind", kind_for(account)}, {"spec", std::move(spec)}});
}

Review read_review(const Access& access, std::string_view kind, Request& request) {
    auto unknown = [&](const Error& error) {
        return Review{access, Permission::unknown,
                      error.cause.empty() ? error.message : fmt::format("{}: {}", error.message, error.cause)};
    };
    if (!request.result()) return unknown(request.result().error());
    const Result<json> answer = read_object(request.body(), kind);
    if (!answer) return unknown(answer.error());
    const json& status = member(*answer, "status");
    if (flag_at(status, "allowed")) return {access, Permission::allowed, {}};
    // An authorizer that could not be asked denies nothing for sure.
    if (const std::string wrong = text_at(status, "evaluationError"); !wrong.empty() && !flag_at(status, "denied"))
        return {access, Permission::unknown, printable(wrong)};
    return {access, Permission::denied, printable(text_at(status, "reason"))};
}

}  // namespace

PendingReviews::PendingReviews(Client& client, std::vector<Access> accesses, Deadline deadline,
                               const ServiceAccount* account)
    : client_(client), accesses_(std::move(accesses)), kind_(kind_for(account)) {
    const Resource& resource = account == nullptr ? resource::access_reviews : resource::access_reviews_of_others;
    const Access asking = access_to("create", resource, "", "");
    for (const Access& access : accesses_) {
        Question question{asking, path_of(resource, "", ""), "POST", review_body(access, account)};
        requests_.push_back(std::make_unique<Request>(client, std::move(question), deadline));
    }
}

bool PendingReviews::is_about(const std::vector<Access>& accesses) const {
    const auto fields = [](const Access& one) { return std::tie(one.verb, one.group, one.resource, one.ns, one.name); };
    return std::ranges::equal(accesses_, accesses, {}, fields, fields);
}

Result<std::vector<Review>> PendingReviews::await() {
    TRY(client_.loop().run([&] { return std::ranges::all_of(requests_, &Request::done); }, Deadline::never()));
    std::vector<Review> reviews;
    for (size_t i = 0; i < accesses_.size(); i++) reviews.push_back(read_review(accesses_[i], kind_, *requests_[i]));
    return reviews;
}

std::string_view permission_name(Permission permission) {
    return permission == Permission::allowed ? "allowed" : permission == Permission::denied ? "denied" : "unknown";
}

Result<std::vector<Review>> review_access(Client& client, const std::vector<Access>& accesses, Deadline deadline) {
    return PendingReviews(client, accesses, deadline).await();
}

Result<std::vector<Review>> review_access_of(Client& client, const ServiceAccount& account,
                                             const std::vector<Access>& accesses, Deadline deadline) {
    return PendingReviews(client, accesses, deadline, &account).await();
}

}  // namespace redisctl::kube
