# A patch that turns the nodes of kubernetes.yaml into one of two sites. See docs/operate/kubernetes.md and docs/operate/two-sites.md.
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
          # Not arguments, because a patch would replace the whole list, including the TLS settings.
          env:
            - { name: failover__site__name, value: $(name) }
            - { name: failover__site__first, value: $(first) }
            - { name: failover__site__follow__0, value: $(follow) }
            - { name: failover__site__witness, value: /mnt/witness }
            - { name: failover__site__takeover, value: automatic }
            # Both sites have the same Secrets, so each accepts the other's token and certificate.
            - name: failover__site__auth-token
              valueFrom: { secretKeyRef: { name: credentials, key: token } }
            - { name: FAILOVER_CA, value: /etc/failover/tls/ca.crt }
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
