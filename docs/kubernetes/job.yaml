# Runs doctor once on every instance in the namespace. The Job fails on a critical finding, which its log shows.
#
#   kubectl apply -n default -f docs/kubernetes/job.yaml
#   kubectl wait -n default --for=condition=complete --timeout=60s job/redisctl-doctor; kubectl logs -n default job/redisctl-doctor
#
# Build the image from packaging/Dockerfile, push it to your registry, and set `image` below.
apiVersion: batch/v1
kind: Job
metadata:
  name: redisctl-doctor
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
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
        args: [doctor]
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        resources:
          requests: {cpu: 50m, memory: 32Mi}
          limits: {cpu: 500m, memory: 128Mi}
