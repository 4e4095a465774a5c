// A one-shot client that runs where the application does: a Job whose pod runs redis-cli and reports the replies in its
// termination message. If redisctl is killed, Kubernetes stops the Job (activeDeadlineSeconds) and deletes it seconds
// later, with everything it owns (ttlSecondsAfterFinished).
// https://kubernetes.io/docs/concepts/workloads/controllers/ttlafterfinished/
#pragma once

#include "base/secret.h"
#include "client_config/reach_answer.h"
#include "kube/temporary/helper_job.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl {

struct ReachRequest {
    std::string ns, image;
    kube::ModelPod model;
    bool in_other_namespace = false;  // the Job runs outside the instance's namespace
    std::vector<std::string> labels;  // "key=value", as the application's pods have them
    std::vector<clients::ReachTarget> targets;
    std::string master_name, user, sentinel_user;
    bool tls = false, sentinel_tls = false;
    Secret password, sentinel_password;  // empty: none
    std::string certificate;             // the client certificate, if the servers require one
    Secret certificate_key;
    std::string ca;  // in PEM form; empty: the servers' certificates are not verified
};

// Returns redis-cli's output for each target, in order. Deletes what it created, even after Ctrl-C. Errors: API errors;
// refused, if the pod is rejected or a Service would route to it; timeout, with the reason why the pod did not start;
// interrupted.
Result<std::vector<std::string>> ask_from(Context& context, const ReachRequest& request, Deadline deadline);

}  // namespace redisctl
