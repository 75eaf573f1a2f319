{{/* The node's --set arguments, as a JSON list: whatever differs from the image's node.conf. */}}
{{- define "failover.settings" -}}
{{- $settings := list }}
{{- $voters := list }}
{{- $seeds := list }}
{{- range until (int .Values.replicas) }}
  {{- $voters = append $voters (printf "node-%d" .) }}
  {{- $seeds = append $seeds (printf "%s://failover@node-%d:4053" (ternary "akka.tcp" "akka.ssl.tcp" (empty $.Values.tlsSecret)) .) }}
{{- end }}
{{- if or (ne (int .Values.replicas) 3) .Values.tlsSecret }}
  {{- $settings = list (print "failover.voters=" (toJson $voters)) (print "akka.cluster.seed-nodes=" (toJson $seeds)) }}
{{- end }}
{{- if .Values.credentialsSecret }}
  {{- $settings = append $settings "failover.secret-file=/etc/failover/credentials/secret" }}
{{- end }}
{{- if .Values.tlsSecret }}
  {{- /* With a wildcard host the node advertises its name. A certificate cannot list pod addresses. */}}
  {{- $settings = concat $settings (list
    "failover.http.host=0.0.0.0"
    "failover.http.certificate.path=/etc/failover/tls"
    "failover.redis.tls=on"
    "akka.remote.dot-netty.tcp.enable-ssl=on"
    "akka.remote.dot-netty.tcp.ssl.certificate.path=/etc/failover/tls") }}
{{- end }}
{{- toJson (concat $settings .Values.settings) }}
{{- end }}
