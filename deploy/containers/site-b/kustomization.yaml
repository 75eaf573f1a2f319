# The second of two sites, each in its own Kubernetes cluster: kubernetes.yaml plus the site settings.
#   kubectl kustomize --load-restrictor LoadRestrictionsNone deploy/containers/site-b | kubectl --context b apply -f -
resources: [../kubernetes.yaml, ../site-door.yaml]
patches:
  - path: ../site.yaml
configMapGenerator:
  - name: site
    namespace: failover
    literals: [name=b, first=off, "follow=https://site-a.example.com:8080"]
