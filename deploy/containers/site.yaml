# What turns the nodes of kubernetes.yaml into one of two sites. docs/operations.md explains the settings.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
  namespace: failover
spec:
  template:
    spec:
      containers:
        - name: node
          args:
            - --set
            - failover.site={name=$(name), first=$(first), follow=["$(follow)"], witness=/mnt/witness, takeover=automatic}
          envFrom:
            - configMapRef: { name: site }
          # A site that follows serves no requests, and must be drained and updated node by node all the same.
          readinessProbe:
            httpGet: { path: "/health?local=true" }
          volumeMounts:
            - { name: witness, mountPath: /mnt/witness }
      volumes:
        # The same directory at both sites, best in a third place. User 1654 writes there.
        - name: witness
          nfs: { server: witness.example.com, path: /failover }
