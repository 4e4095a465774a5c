# Only pods of its own namespace are let in.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: own-pods
  namespace: @NAMESPACE@
spec:
  podSelector: {}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
