{{/* The node's --set arguments, as a JSON list: whatever differs from the image's node.conf. */}}
{{- define "failover.settings" -}}
{{- $tls := include "failover.tlsSecret" . }}
{{- $settings := list }}
{{- $voters := list }}
{{- $seeds := list }}
{{- range until (int .Values.replicas) }}
  {{- $voters = append $voters (printf "node-%d" .) }}
  {{- $seeds = append $seeds (printf "%s://failover@node-%d:4053" (ternary "akka.tcp" "akka.ssl.tcp" (empty $tls)) .) }}
{{- end }}
{{- if or (ne (int .Values.replicas) 3) $tls }}
  {{- $settings = list (print "failover.voters=" (toJson $voters)) (print "akka.cluster.seed-nodes=" (toJson $seeds)) }}
{{- end }}
{{- if include "failover.credentialsSecret" . }}
  {{- $settings = append $settings "failover.secret-file=/etc/failover/credentials/secret" }}
{{- end }}
{{- if $tls }}
  {{- /* With a wildcard host the node advertises its name. A certificate cannot list pod addresses. */}}
  {{- $settings = concat $settings (list
    "failover.http.host=*"
    "failover.http.certificate.path=/etc/failover/tls"
    "failover.redis.tls=on"
    "akka.remote.dot-netty.tcp.enable-ssl=on"
    "akka.remote.dot-netty.tcp.ssl.certificate.path=/etc/failover/tls") }}
{{- end }}
{{- if .Values.insecure }}
  {{- $settings = append $settings "failover.insecure=on" }}
{{- end }}
{{- $private := include "failover.privateSettings" . | fromJson }}
{{- range $index, $setting := .Values.settings }}
  {{- $variable := printf "FAILOVER_SETTING_%d" $index }}
  {{- $settings = append $settings (ternary (printf "%s=${%s}" (splitn "=" 2 $setting)._0 $variable) $setting (hasKey $private $variable)) }}
{{- end }}
{{- toJson $settings }}
{{- end }}
