{{- $credentials := include "failover.credentialsSecret" . }}
{{- $tls := include "failover.tlsSecret" . }}
{{- $private := include "failover.privateSettings" . | fromJson }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace "node" }}
  {{- /* Scaling to 0 stops a formation, for example to enable TLS. */}}
  {{- if not (has (int .spec.replicas) (list 0 (int $.Values.replicas))) }}
    {{- fail (printf "replicas cannot change from %d to %d: scaling a StatefulSet does not change the formation's members" (int .spec.replicas) (int $.Values.replicas)) }}
  {{- end }}
  {{- if .spec.replicas }}
    {{- $volumes := dict }}
    {{- range .spec.template.spec.volumes }}
      {{- $_ := set $volumes .name (dig "secret" "secretName" "" .) }}
    {{- end }}
    {{- if and $credentials (not $.Values.credentialsSecret) (ne (get $volumes "credentials") $credentials) }}
      {{- fail "the running nodes and their clients do not have the credentials that this upgrade would generate: set credentialsSecret, or set insecure=true to stay without credentials" }}
    {{- end }}
    {{- if and $tls (not $.Values.tlsSecret) (ne (get $volumes "tls") $tls) }}
      {{- fail "the running nodes could not connect to nodes with a generated certificate: keep their tlsSecret, set plaintext=true to stay without TLS, or scale the StatefulSet to 0 first" }}
    {{- end }}
    {{- if ne (hasKey $volumes "tls") (not (empty $tls)) }}
      {{- fail "TLS cannot be switched on or off in a rolling update: scale the StatefulSet to 0 first" }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $scheme := ternary "" ", scheme: HTTPS" (empty $tls) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: node, namespace: {{ .Release.Namespace | quote }} }
spec:
  serviceName: nodes
  replicas: {{ .Values.replicas }}
  # No node is ready until a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: failover }
  template:
    metadata:
      labels: { app: failover }
      {{- with $private }}
      # Restarts the nodes when a setting in the Secret changes.
      annotations: { checksum/settings: {{ toJson . | sha256sum | quote }} }
      {{- end }}
    spec:
      # Long enough to hand over every primary role, and to run become-standby.
      terminationGracePeriodSeconds: 90
      # Otherwise the Service `failover` would add FAILOVER_PORT and similar variables to the node's environment.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        # Otherwise each mount would make the data files readable for the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      {{- if .Values.antiAffinity }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: failover }
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      containers:
        - name: node
          image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
          {{- with include "failover.settings" . | fromJsonArray }}
          args:
            {{- range . }}
            - --set
            - {{ quote . }}
            {{- end }}
          {{- end }}
          {{- if $private }}
          envFrom:
            - secretRef: { name: failover-settings }
          {{- end }}
          env:
            - name: FAILOVER_NODE
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: FAILOVER_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            # Otherwise the runtime creates a debugger socket in /tmp, which is read-only.
            - { name: DOTNET_EnableDiagnostics, value: "0" }
            {{- with $credentials }}
            - name: failover__http__auth-token
              valueFrom: { secretKeyRef: { name: {{ quote . }}, key: token } }
            {{- end }}
          ports:
            - { name: http, containerPort: 8080 }
            - { name: redis, containerPort: 6380 }
            - { name: remoting, containerPort: 4053 }
            - { name: heartbeats, containerPort: 4054 }
          # Ready means primary or in sync, for the partitions of this node. So a rollout waits for each node to catch up, and the last in-sync
          # node cannot be drained.
          readinessProbe:
            httpGet: { path: "/read-only?all=true", port: http{{ $scheme }} }
            periodSeconds: 2
            failureThreshold: 3
          # Lets the cluster route new connections elsewhere before the node stops.
          lifecycle:
            preStop: { exec: { command: [sleep, "3"] } }
          # The node answers while it loads its data, so this only has to cover the start of the process on a busy machine.
          startupProbe:
            httpGet: { path: /liveness, port: http{{ $scheme }} }
            periodSeconds: 2
            failureThreshold: 150
          # Never probe /primary or /read-only here: a node that is catching up would be killed.
          livenessProbe:
            httpGet: { path: /liveness, port: http{{ $scheme }} }
            periodSeconds: 5
            failureThreshold: 6
          # A CPU limit would delay heartbeats.
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/failover }
      {{- $secrets := dict }}
      {{- range $name, $secret := dict "credentials" $credentials "tls" $tls }}
        {{- if $secret }}
          {{- $_ := set $secrets $name $secret }}
            - { name: {{ $name }}, mountPath: /etc/failover/{{ $name }}, readOnly: true }
        {{- end }}
      {{- end }}
      {{- with $secrets }}
      volumes:
        {{- range $name, $secret := . }}
        - { name: {{ $name }}, secret: { secretName: {{ quote $secret }}, defaultMode: 288 } } # 0440
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size }} } }
