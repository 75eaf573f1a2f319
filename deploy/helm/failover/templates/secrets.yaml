{{- /* Each Secret is generated only if it does not exist, so an upgrade keeps it. */}}
{{- $namespace := .Release.Namespace }}
{{- if and (include "failover.credentialsSecret" .) (not .Values.credentialsSecret) }}
  {{- $data := (lookup "v1" "Secret" $namespace "failover-credentials").data
    | default (dict "secret" (randAlphaNum 48 | b64enc) "token" (randAlphaNum 48 | b64enc)) }}
  {{- include "failover.keptSecret" (dict "root" . "name" "failover-credentials" "data" $data) }}
{{- end }}

{{- if and (include "failover.tlsSecret" .) (not .Values.tlsSecret) }}
  {{- /* No pod mounts the CA's key. */}}
  {{- $ca := (lookup "v1" "Secret" $namespace "failover-ca").data }}
  {{- if not $ca }}
    {{- $new := genCA "failover CA" 3650 }}
    {{- $ca = dict "ca.crt" (b64enc $new.Cert) "ca.key" (b64enc $new.Key) }}
  {{- end }}
  {{- $tls := (lookup "v1" "Secret" $namespace "failover-tls").data }}
  {{- if not $tls }}
    {{- $services := list "failover" }}
    {{- range until (int .Values.replicas) }}
      {{- $services = append $services (printf "node-%d" .) }}
    {{- end }}
    {{- $names := list "localhost" }}
    {{- range $services }}
      {{- $names = concat $names (list . (printf "%s.%s" . $namespace) (printf "%s.%s.svc" . $namespace) (printf "%s.%s.svc.cluster.local" . $namespace)) }}
    {{- end }}
    {{- $new := genSignedCert "failover" (list "127.0.0.1") $names 825 (buildCustomCert (get $ca "ca.crt") (get $ca "ca.key")) }}
    {{- $tls = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) "ca.crt" (get $ca "ca.crt") }}
  {{- end }}
  {{- include "failover.keptSecret" (dict "root" . "name" "failover-ca" "data" $ca) }}
  {{- include "failover.keptSecret" (dict "root" . "name" "failover-tls" "data" $tls) }}
{{- end }}

{{- with include "failover.privateSettings" . | fromJson }}
---
apiVersion: v1
kind: Secret
metadata: { name: failover-settings, namespace: {{ quote $namespace }} }
data:
  {{- range $name, $value := . }}
  {{ $name }}: {{ trim $value | b64enc | quote }}
  {{- end }}
{{- end }}
