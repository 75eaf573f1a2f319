# A patch that turns the nodes of kubernetes.yaml into one of two sites. See docs/two-sites.md.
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
          # A following site serves no requests, but its pods must become ready so that drains and rolling updates can proceed.
          readinessProbe:
            httpGet: { path: "/health?local=true" }
          volumeMounts:
            - { name: witness, mountPath: /mnt/witness }
      volumes:
        # Both sites mount the same directory, preferably from a third location. It must be writable by user 1654.
        - name: witness
          nfs: { server: witness.example.com, path: /failover }
