# Records all writes to S3, so that any second of the last 7 days can be restored. It uses the account and the Secrets
# of backup.yaml. Replace `redis`, the bucket and the image.
#
#   kubectl apply -n default -f docs/kubernetes/backup.yaml -f docs/kubernetes/recorder.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: redisctl-recorder
spec:
  replicas: 1
  # The old pod is stopped first, and the new one continues its recording.
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  selector:
    matchLabels: {app: redisctl-recorder}
  template:
    metadata:
      labels: {app: redisctl-recorder}
    spec:
      serviceAccountName: redisctl-backup-rdb
      # The last commit is retried for a minute.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: redisctl
        image: redisctl:1.1.0
        args:
        - backup
        - aof
        - --follow
        - --instance=redis
        - --via=direct
        - --dir=s3://backups/redis-recordings
        - --compress
        - --encrypt
        - --passphrase-file=/secret/passphrase
        - --retain-for=7d
        envFrom:
        - secretRef: {name: redisctl-s3, optional: true}
        volumeMounts:
        - {name: passphrase, mountPath: /secret, readOnly: true}
        - {name: buffer, mountPath: /tmp}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        resources:
          requests: {cpu: 200m, memory: 64Mi}
          limits: {cpu: "1", memory: 128Mi}
      volumes:
      - name: passphrase
        secret: {secretName: redisctl-backup}
      # For --buffer (1GiB), during an outage of the storage.
      - name: buffer
        emptyDir: {sizeLimit: 2Gi}
