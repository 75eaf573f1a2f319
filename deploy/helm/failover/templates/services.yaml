{{- range until (int .Values.replicas) }}
# A stable address for one node. Without it, peers would use a restarted pod's old address until their DNS cache expires, for up to 30 s.
# Nodes need each other before they are ready.
apiVersion: v1
kind: Service
metadata: { name: node-{{ . }}, namespace: {{ $.Release.Namespace | quote }} }
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: node-{{ . }} }
  ports:
    - { name: http, port: 8080 }
    - { name: redis, port: 6380 }
    - { name: remoting, port: 4053 }
    - { name: heartbeats, port: 4054 }
---
{{- end }}
# The StatefulSet's governing Service.
apiVersion: v1
kind: Service
metadata: { name: nodes, namespace: {{ .Release.Namespace | quote }} }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: failover }
  ports:
    - { name: http, port: 8080 }
---
# The address for clients. Every node forwards requests to the primary, so no label has to follow it.
apiVersion: v1
kind: Service
metadata: { name: failover, namespace: {{ .Release.Namespace | quote }} }
spec:
  selector: { app: failover }
  ports:
    - { name: http, port: {{ if include "failover.tlsSecret" . }}443{{ else }}80{{ end }}, targetPort: http }
    - { name: redis, port: 6379, targetPort: redis }
