{{/* The name of the Secret with the cluster secret and the admin token. Empty if there is none. */}}
{{- define "failover.credentialsSecret" -}}
{{- .Values.credentialsSecret | default (ternary "" "failover-credentials" (eq .Values.insecure true)) }}
{{- end }}

{{/* The name of the TLS Secret. Empty if TLS is off. */}}
{{- define "failover.tlsSecret" -}}
{{- .Values.tlsSecret | default (ternary "" "failover-tls" (or (eq .Values.insecure true) (eq .Values.plaintext true))) }}
{{- end }}

{{/* The `settings` that contain a credential, as a JSON object of environment variables. Every user of a machine can read arguments. */}}
{{- define "failover.privateSettings" -}}
{{- $variables := dict }}
{{- range $index, $setting := .Values.settings }}
  {{- if regexMatch "^failover\\.[^=]*(token|secret|password) *=" $setting }}
    {{- $_ := set $variables (printf "FAILOVER_SETTING_%d" $index) (splitn "=" 2 $setting)._1 }}
  {{- end }}
{{- end }}
{{- toJson $variables }}
{{- end }}

{{/* Takes the root context, a name and the data. The Secret outlives the release, as the data volumes do. */}}
{{- define "failover.keptSecret" }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace | quote }}
  annotations: { helm.sh/resource-policy: keep }
data: {{ toJson .data }}
{{- end }}
