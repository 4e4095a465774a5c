#include "rules/codes/finding_codes.h"

namespace redisctl::rules {

using enum Severity;

std::vector<FindingCode> manifest_finding_codes() {
    return {
        heading_row("Manifest checks: `upgrade manifests`", FindingScope::command),
        {"MANIFEST_REFUSED",
         critical,
         "the API server would reject the object; the message quotes its error. Most fields of a StatefulSet are "
         "immutable, such as `serviceName` and the labels of its volume claim templates",
         "before the upgrade, delete the StatefulSet but not its pods: they keep running, and the new StatefulSet "
         "adopts them",
         {"kubectl delete statefulset NAME --cascade=orphan"}},
        {"MANIFEST_SEVERAL_MASTERS", critical,
         "one Service would route to several pods that do not replicate from each other, so each would hold different "
         "data",
         "set the replica count to 1, or install the chart in its replication mode"},
        {"MANIFEST_DROPS_PASSWORD",
         critical,
         "the servers currently have a password, but the new pods would have none: Helm discards the previous values "
         "as soon as any value is passed",
         "pass all values again, or reuse the previous ones",
         {"helm upgrade RELEASE CHART --reset-then-reuse-values"}},
        {"MANIFEST_MOVES_SERVICE",
         critical,
         "a Service would point back to a pod that is no longer the master",
         "before you upgrade, switch back to the chart's initial master pod",
         {"redisctl return-home"}},
        {"MANIFEST_REMOVES_MASTER",
         critical,
         "there would be fewer pods, and the master's pod would be removed",
         "before you upgrade, fail over to a pod that will remain",
         {"redisctl failover --promote NODE"}},
        {"MANIFEST_AUTOSCALES", warning,
         "an autoscaler controls the number of Redis pods, and may remove the master when it scales down",
         "disable autoscaling in the chart's values"},
    };
}

}  // namespace redisctl::rules
