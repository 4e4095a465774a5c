#include "topology/finding_codes.h"

namespace redisctl::topology {

using enum Severity;

std::vector<FindingCode> manifest_finding_codes() {
    return {
        heading_row("Manifests before they are applied: `upgrade manifests`"),
        {"MANIFEST_REFUSED",
         critical,
         "the API server would refuse the object; the message has its words. Of a StatefulSet most fields never "
         "change, as `serviceName` and the labels of its volume claims",
         "delete only the StatefulSet before the upgrade: its pods go on running, and the new one adopts them",
         {"kubectl delete statefulset NAME --cascade=orphan"}},
        {"MANIFEST_SEVERAL_MASTERS", critical,
         "several pods that never replicate would stand behind one Service, each with data of its own",
         "set 1 replica, or install the chart in its replication mode"},
        {"MANIFEST_DROPS_PASSWORD",
         critical,
         "the servers have a password now, and the new pods would have none: Helm forgets earlier values as soon as "
         "any is given",
         "give all values again, or keep the earlier ones",
         {"helm upgrade RELEASE CHART --reset-then-reuse-values"}},
        {"MANIFEST_MOVES_SERVICE",
         critical,
         "a Service would be led back to a pod that is not the master any more",
         "switch back to the chart's default pod first",
         {"redisctl return-home"}},
        {"MANIFEST_REMOVES_MASTER",
         critical,
         "there would be fewer pods, and the master's is one of those that go",
         "switch to a pod that stays first",
         {"redisctl failover --promote NODE"}},
        {"MANIFEST_AUTOSCALES", warning, "an autoscaler changes the number of Redis pods: it can remove the master",
         "turn it off in the chart's values"},
    };
}

}  // namespace redisctl::topology
