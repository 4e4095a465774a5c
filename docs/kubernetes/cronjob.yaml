# Checks every five minutes that no replica is missing or lagging. Alert on a failed Job.
#
#   kubectl apply -n default -f docs/kubernetes/cronjob.yaml
#
# Build the image from packaging/Dockerfile, push it to your registry, and set `image` below.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: redisctl-lag
spec:
  schedule: "*/5 * * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 60
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 120
      template:
        spec:
          restartPolicy: Never
          serviceAccountName: redisctl
          securityContext:
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          containers:
          - name: redisctl
            image: redisctl:1.1.0
            args: [replica-lag, --max-bytes, 10MiB, --max-seconds, "30"]
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities:
                drop: [ALL]
            resources:
              requests: {cpu: 50m, memory: 32Mi}
              limits: {cpu: 500m, memory: 128Mi}
