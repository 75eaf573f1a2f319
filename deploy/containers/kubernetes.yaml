# Three equal nodes, each on a machine of its own, and one address for clients.
#   kubectl apply -f deploy/containers/kubernetes.yaml
# deploy/containers/Dockerfile builds the image failover-node:0.3.0. build/release makes one, too, with its version as the tag.
apiVersion: v1
kind: Namespace
metadata:
  name: failover
---
# The nodes' names for each other. Each name has an address that stays when the node's own changes: otherwise the others would ask for the
# old one until the cluster's DNS forgets it, up to 30 s after a restart. They need each other before they are ready.
apiVersion: v1
kind: Service
metadata: { name: node-0, namespace: failover }
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: node-0 }
  ports:
    - { name: http, port: 8080 }
    - { name: remoting, port: 4053 }
    - { name: heartbeats, port: 4054 }
---
apiVersion: v1
kind: Service
metadata: { name: node-1, namespace: failover }
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: node-1 }
  ports:
    - { name: http, port: 8080 }
    - { name: remoting, port: 4053 }
    - { name: heartbeats, port: 4054 }
---
apiVersion: v1
kind: Service
metadata: { name: node-2, namespace: failover }
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: node-2 }
  ports:
    - { name: http, port: 8080 }
    - { name: remoting, port: 4053 }
    - { name: heartbeats, port: 4054 }
---
# A StatefulSet must have one of these.
apiVersion: v1
kind: Service
metadata:
  name: nodes
  namespace: failover
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: failover
  ports:
    - { name: http, port: 8080 }
---
# Where clients go. Any node takes any request and knows who leads, so no label has to follow the primary.
apiVersion: v1
kind: Service
metadata:
  name: failover
  namespace: failover
spec:
  selector:
    app: failover
  ports:
    - { name: http, port: 80, targetPort: http }
    - { name: redis, port: 6379, targetPort: redis }
---
# Nodes are drained one at a time: a majority must stay.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: failover
  namespace: failover
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: failover
---
# Whatever reaches the ports of remoting and heartbeats can speak as a node: only nodes may.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: failover
  namespace: failover
spec:
  podSelector:
    matchLabels:
      app: failover
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: http }
        - { port: redis }
    - from:
        - podSelector:
            matchLabels:
              app: failover
      ports:
        - { port: remoting }
        - { port: heartbeats }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
  namespace: failover
spec:
  serviceName: nodes
  replicas: 3
  # All at once: the first is not ready before a majority is there.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: failover }
  template:
    metadata:
      labels: { app: failover }
    spec:
      # Longer than handing over every primary takes.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: failover }
      containers:
        - name: node
          image: failover-node:0.3.0
          env:
            - name: FAILOVER_NODE
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: FAILOVER_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            # Without it the runtime keeps a socket for debuggers in /tmp, which cannot be written.
            - { name: DOTNET_EnableDiagnostics, value: "0" }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: redis, containerPort: 6380 }
            - { name: remoting, containerPort: 4053 }
            - { name: heartbeats, containerPort: 4054 }
          # Ready: it leads, or has everything that was acknowledged. So a rollout takes no node before the last one has caught up, and
          # nobody drains the last node in sync. (This asks for partition 0.)
          readinessProbe:
            httpGet: { path: /read-only, port: http }
            periodSeconds: 2
            failureThreshold: 3
          # No new connection comes when it stops: by then the cluster sends clients elsewhere.
          lifecycle:
            preStop: { exec: { command: [sleep, "3"] } }
          # Alive: the process answers. Never /primary or /read-only here: a node that catches up would be killed for that.
          livenessProbe:
            httpGet: { path: /liveness, port: http }
            periodSeconds: 5
            failureThreshold: 6
          # A limit on the processor delays heartbeats, so there is none.
          resources:
            requests: { cpu: 500m, memory: 256Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/failover }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 5Gi } }
