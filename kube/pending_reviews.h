// review_access() in two halves, so that other work can be done while the API server answers.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "kube/access_review.h"
#include "kube/client.h"
#include "kube/request.h"

#include <memory>
#include <string_view>
#include <vector>

namespace redisctl::kube {

class PendingReviews {
  public:
    // `account`: nullptr for the caller's own permissions.
    PendingReviews(Client& client, std::vector<Access> accesses, Deadline deadline,
                   const ServiceAccount* account = nullptr);

    bool is_about(const std::vector<Access>& accesses) const;

    // Errors: interrupted.
    Result<std::vector<Review>> await();

  private:
    Client& client_;
    std::vector<Access> accesses_;
    std::string_view kind_;
    std::vector<std::unique_ptr<Request>> requests_;
};

}  // namespace redisctl::kube
