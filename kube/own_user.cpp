#include "kube/own_user.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "kube/resource.h"

namespace redisctl::kube {

namespace {

Question self_subject_review() {
    constexpr Resource reviews{"authentication.k8s.io", "v1", "selfsubjectreviews", false};
    return {access_to("create", reviews, "", ""), path_of(reviews, "", ""), "POST",
            R"({"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview"})"};
}

}  // namespace

OwnUser::OwnUser(Client& client, Deadline deadline) : request_(client, self_subject_review(), deadline) {}

std::string OwnUser::name() {
    if (!request_.done() || !request_.result()) return {};
    const Json review = parse_json(request_.body());
    const Json::json_pointer user("/status/userInfo");
    return review.contains(user) ? text_at(review.at(user), "username") : "";
}

}  // namespace redisctl::kube
