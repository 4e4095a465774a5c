// A client that lives where an application does, for one answer: a Job whose pod asks with redis-cli, and says what it
// got in its termination message. Kubernetes removes it by itself when we were killed: the Job ends in time
// (activeDeadlineSeconds) and goes seconds later with all that it owns (ttlSecondsAfterFinished).
// https://kubernetes.io/docs/concepts/workloads/controllers/ttlafterfinished/
#pragma once

#include "base/secret.h"
#include "client_config/reach_answer.h"
#include "kube/helper_job.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl {

struct ReachWish {
    std::string ns, image;
    kube::ModelPod model;
    bool in_other_namespace = false;  // than the instance's
    std::vector<std::string> labels;  // "key=value", as the application's pods have them
    std::vector<clients::ReachTarget> targets;
    std::string master_name, user;
    bool tls = false, sentinel_tls = false;
    Secret password, sentinel_password;  // empty: none
    std::string certificate;             // of a client, where the servers ask for one
    Secret certificate_key;
};

// What redis-cli said of each target, in their order. Nothing of it stays, also after Ctrl-C. Errors: those of the API;
// timeout with the reason why the pod did not start; interrupted.
Result<std::vector<std::string>> ask_from(Context& context, const ReachWish& wish, Deadline deadline);

}  // namespace redisctl
