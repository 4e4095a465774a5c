#include "rules/codes/finding_codes.h"

namespace redisctl::rules {

using enum Severity;

std::vector<FindingCode> operator_finding_codes() {
    return {
        heading_row("The Spotahome operator", FindingScope::kubernetes_operator),
        {"OPERATOR_STANDS_STILL",
         warning,
         "while there is more than one master, the operator does not repair, label or update any pod",
         "`heal` demotes the master that the Sentinels do not report; then the operator continues by itself",
         {"redisctl heal"}},
        {"OPERATOR_WAITS",
         info,
         "the operator repairs nothing and sets no labels until every pod of the RedisFailover is running",
         "find out why the pod is not running",
         {"kubectl describe pod POD"}},
        {"OPERATOR_PAUSED",
         warning,
         "the annotation `skip-reconcile` stops the operator of a RedisFailover without Sentinels, so nothing replaces "
         "a dead master",
         "remove the annotation when your manual repair is done",
         {"kubectl edit redisfailover NAME"}},
        {"OPERATOR_COUNT",
         warning,
         "the number of Redis pods or Sentinels differs from the RedisFailover spec; the original operator then makes "
         "no repairs",
         "check the events of the StatefulSet and the Deployment",
         {"kubectl get pods -o wide", "kubectl get redisfailovers"}},
        {"OPERATOR_RESOURCE_MISSING",
         warning,
         "the RedisFailover that the pods reference does not exist, or its CRD is missing: no operator manages these "
         "pods",
         "find out whether the RedisFailover or its CRD was deleted; the volumes may be deleted along with it",
         {"kubectl get redisfailovers", "kubectl get crd redisfailovers.databases.spotahome.com"}},
        {"OPERATOR_RESOURCE_UNKNOWN",
         info,
         "the RedisFailover could not be read, so it is unknown whether it has Sentinels or is in bootstrap mode",
         "grant `get` on `redisfailovers`: see docs/rbac.yaml",
         {"kubectl auth can-i get redisfailovers.databases.spotahome.com"}},
        {"OPERATOR_CONFIG_DIFFERS",
         warning,
         "a setting differs from `customConfig`: the operator cannot apply it, or something else reverts it",
         "check that the operator is running and that there is exactly one master; change the setting in "
         "`customConfig`, not on the server",
         {"redisctl status", "kubectl get redisfailovers -o yaml"}},
        {"AOF_NOT_LOADED",
         warning,
         "the server writes an AOF that will not be loaded on restart: AOF was enabled at run time, but not in the "
         "operator's redis.conf",
         "do not rely on the AOF: after a restart the data comes from the last dump.rdb, or from another node",
         {"kubectl edit redisfailover NAME"}},
        {"OPERATOR_BOOTSTRAP_PORT",
         critical,
         "`bootstrapNode.port` differs from `spec.redis.port`; the operator uses the bootstrap port to connect to its "
         "own pods too, so it cannot make them replicas of the bootstrap node",
         "use the same port for both",
         {"kubectl get redisfailovers -o yaml"}},
        {"OPERATOR_NOT_READY",
         warning,
         "the operator's Deployment has no ready pod, so the operator makes no repairs and sets no labels",
         "check the Deployment's events and the operator's log",
         {"kubectl describe deployment DEPLOYMENT", "redisctl logs --operator"}},
        {"OPERATOR_FORBIDDEN",
         warning,
         "the ServiceAccount of the operator's pods lacks permissions in the namespace of the RedisFailover, so "
         "nothing is repaired there; this check needs `create` on SubjectAccessReviews",
         "apply the operator's ClusterRole and ClusterRoleBinding again",
         {"kubectl get clusterrolebindings -o wide", "redisctl logs --operator"}},
        {"OPERATOR_UNKNOWN",
         info,
         "it is unknown whether the operator is running: no Deployment `redis-operator` was found, or Deployments "
         "could not be listed in all namespaces",
         "the operator may be running elsewhere, or under another name",
         {"kubectl get deployments -A"}},
    };
}

}  // namespace redisctl::rules
