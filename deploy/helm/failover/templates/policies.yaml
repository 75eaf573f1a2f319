# Nodes are drained one at a time, so that a majority remains.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: failover, namespace: {{ .Release.Namespace | quote }} }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: failover }
---
# Only nodes may reach the remoting and heartbeat ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: failover, namespace: {{ .Release.Namespace | quote }} }
spec:
  podSelector:
    matchLabels: { app: failover }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: http }
        - { port: redis }
    - from:
        - podSelector:
            matchLabels: { app: failover }
      ports:
        - { port: remoting }
        - { port: heartbeats }
