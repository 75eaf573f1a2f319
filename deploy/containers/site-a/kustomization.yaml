# The first of two sites, each in its own Kubernetes cluster: kubernetes.yaml plus the site settings.
#   kubectl kustomize --load-restrictor LoadRestrictionsNone deploy/containers/site-a | kubectl --context a apply -f -
resources: [../kubernetes.yaml, ../site-door.yaml]
patches:
  - path: ../site.yaml
configMapGenerator:
  - name: site
    namespace: failover
    literals: [name=a, first=on, "follow=https://site-b.example.com:8080"]
