# Every night: a compressed, encrypted backup in S3. It keeps 30 days, and at least 7 backups. Alert on a failed Job.
# Replace `redis` (the instance and its Secret), the bucket, the image, and the subject's namespace. Keep a copy of the
# passphrase outside the cluster.
#
#   kubectl create secret generic redisctl-backup -n default --from-file=passphrase
#   kubectl create secret generic redisctl-s3 -n default --from-env-file=aws.env    # the AWS_… variables
#   kubectl apply -n default -f docs/kubernetes/backup.yaml
#
# On EKS, use Pod Identity or annotate the account with eks.amazonaws.com/role-arn, instead of storing keys.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: redisctl-backup-rdb
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-backup-rdb
rules:
# The Services' UIDs identify the instance after all its pods were replaced. With TLS, add `get` of statefulsets and of
# the certificate's Secret.
- apiGroups: [""]
  resources: [pods, services]
  verbs: [list]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list]
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [redis]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-backup-rdb
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redisctl-backup-rdb
subjects:
- kind: ServiceAccount
  name: redisctl-backup-rdb
  namespace: default
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: redisctl-backup
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 7200
      template:
        spec:
          restartPolicy: Never
          serviceAccountName: redisctl-backup-rdb
          securityContext:
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          containers:
          - name: redisctl
            image: redisctl:1.1.0
            args:
            - backup
            - rdb
            - --instance=redis
            - --via=direct
            - --dir=s3://backups/redis
            - --compress
            - --encrypt
            - --passphrase-file=/secret/passphrase
            - --retain=7
            - --retain-for=30d
            envFrom:
            - secretRef: {name: redisctl-s3, optional: true}
            volumeMounts:
            - {name: passphrase, mountPath: /secret, readOnly: true}
            - {name: tmp, mountPath: /tmp}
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
          - name: tmp
            emptyDir: {}
