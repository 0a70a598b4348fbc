{{- $name := include "quorate.name" . }}
{{- $peers := list }}
{{- $clients := list }}
{{- range until (int .Values.replicas) }}
{{- $host := printf "%s-%d.%s" $name . (include "quorate.domain" $) }}
{{- $peers = append $peers (printf "%s-%d=%s://%s:2380" $name . (include "quorate.peerScheme" $) $host) }}
{{- $clients = append $clients (printf "%s://%s:2379" (include "quorate.clientScheme" $) $host) }}
{{- end }}
# Only a pod without data uses these, so a change restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-cluster
  {{- include "quorate.metadata" . | nindent 2 }}
data:
  ETCD_INITIAL_CLUSTER: {{ join "," $peers | quote }}
  CLUSTER_CLIENT_URLS: {{ join "," $clients | quote }}
  {{- if .Values.tls.clientSecret }}
  ETCD_JOIN_CACERT: /run/quorate/client-tls/ca.crt
  {{- end }}
  {{- if .Values.auth.rootSecret }}
  ETCD_JOIN_USER: root
  ETCD_JOIN_PASSWORD_FILE: /run/quorate/root-password/{{ include "quorate.rootSecretKey" . }}
  {{- end }}
  CLUSTER_MAY_BOOTSTRAP: {{ kindIs "bool" .Values.bootstrap | ternary .Values.bootstrap .Release.IsInstall | quote }}
  CLUSTER_RESTORE_REVISION: {{ int64 .Values.backup.restoreRevision | quote }}
  CLUSTER_RESTORE_TIME: {{ .Values.backup.restoreTime | default "" | quote }}
  CLUSTER_RESTORE_TIMELINE: {{ .Values.backup.restoreTimeline | default "" | quote }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-start
  {{- include "quorate.metadata" . | nindent 2 }}
data:
  start.sh: |
    {{- .Files.Get "files/start.sh" | nindent 4 }}
  ready.sh: |
    {{- .Files.Get "files/ready.sh" | nindent 4 }}
  verify.sh: |
    {{- .Files.Get "files/verify.sh" | nindent 4 }}
