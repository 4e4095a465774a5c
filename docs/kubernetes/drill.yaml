# For staging: kills the master's pod every Monday at 10:00. The Job fails if the downtime is too long or writes are lost, and
# its log has the report. Applying this file permits the drills: the init container runs `drill allow` before each one.
#
#   kubectl apply -n staging -f docs/rbac.yaml -f docs/kubernetes/drill.yaml
#
# The account can read, fail over and delete pods (../rbac.yaml). Build the image from packaging/Dockerfile, push it to your
# registry, and set `image` below. To keep the reports and compare each drill with the last, mount a persistent volume at /state.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: redisctl-drill
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-drill-view
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-view}
subjects: [{kind: ServiceAccount, name: redisctl-drill, namespace: staging}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-drill-switch
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-switch}
subjects: [{kind: ServiceAccount, name: redisctl-drill, namespace: staging}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-drill
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-drill}
subjects: [{kind: ServiceAccount, name: redisctl-drill, namespace: staging}]
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: redisctl-drill
spec:
  schedule: "0 10 * * 1"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 600
  successfulJobsHistoryLimit: 4
  failedJobsHistoryLimit: 4
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 600
      template:
        spec:
          restartPolicy: Never
          serviceAccountName: redisctl-drill
          securityContext:
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          initContainers:
          - name: allow
            image: redisctl:1.1.0
            args: [drill, allow, --instance, redis, --confirm, redis, --for, 10m]
            securityContext: &safe
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities:
                drop: [ALL]
            resources: &little
              requests: {cpu: 50m, memory: 32Mi}
              limits: {cpu: 500m, memory: 128Mi}
          containers:
          - name: drill
            image: redisctl:1.1.0
            args: [drill, kill, --instance, redis, --confirm, redis, --override, backup, --expect, "away<=30s", --expect, lost=0]
            volumeMounts: [{name: state, mountPath: /state}]
            securityContext: *safe
            resources: *little
          volumes:
          - name: state
            emptyDir: {}
