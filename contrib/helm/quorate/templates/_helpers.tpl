{{- define "quorate.name" -}}
{{- $name := contains "quorate" .Release.Name | ternary .Release.Name (printf "%s-quorate" .Release.Name) -}}
{{- $name = $name | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- /* A service's name must start with a letter. Where Kubernetes has accepted a digit, the release keeps its name and so its volumes. */ -}}
{{- if and (regexMatch "^[0-9]" $name) (not (lookup "v1" "Service" .Release.Namespace (printf "%s-headless" $name))) -}}
{{- $name = printf "q%s" $name | trunc 52 | trimSuffix "-" -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}

{{- define "quorate.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "quorate.labels" . | nindent 2 }}
{{- end -}}

{{/* A value as a string. JSON keeps a large number from being written with an exponent. */}}
{{- define "quorate.text" -}}{{ kindIs "string" . | ternary . (toJson .) }}{{- end -}}

{{/* The DNS domain of the pods. */}}
{{- define "quorate.domain" -}}
{{ include "quorate.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "quorate.rootSecretKey" -}}{{ .Values.auth.rootSecretKey | default "password" }}{{- end -}}

{{- define "quorate.clientScheme" -}}{{ if .Values.tls.clientSecret }}https{{ else }}http{{ end }}{{- end -}}
{{- define "quorate.peerScheme" -}}{{ if .Values.tls.peerSecret }}https{{ else }}http{{ end }}{{- end -}}

{{/* The member's settings by flag name. None depends on the number of members, so scaling restarts no pod. */}}
{{- define "quorate.settings" -}}
{{- $host := printf "$(ETCD_NAME).%s" (include "quorate.domain" .) -}}
data-dir: /var/lib/quorate/data
initial-cluster-token: {{ include "quorate.name" . }}.{{ .Release.Namespace }}
listen-client-urls: {{ include "quorate.clientScheme" . }}://0.0.0.0:2379
advertise-client-urls: {{ include "quorate.clientScheme" . }}://{{ $host }}:2379
listen-peer-urls: {{ include "quorate.peerScheme" . }}://0.0.0.0:2380
initial-advertise-peer-urls: {{ include "quorate.peerScheme" . }}://{{ $host }}:2380
listen-metrics-urls: http://0.0.0.0:2381
{{- if .Values.tls.clientSecret }}
cert-file: /run/quorate/client-tls/tls.crt
key-file: /run/quorate/client-tls/tls.key
{{- if .Values.tls.requireClientCertificates }}
trusted-ca-file: /run/quorate/client-tls/ca.crt
client-cert-auth: true
{{- end }}
{{- end }}
{{- if .Values.tls.peerSecret }}
peer-cert-file: /run/quorate/peer-tls/tls.crt
peer-key-file: /run/quorate/peer-tls/tls.key
peer-trusted-ca-file: /run/quorate/peer-tls/ca.crt
peer-client-cert-auth: true
{{- end }}
{{- with .Values.backup }}
{{- if and (hasPrefix "file:" .url) (not .claim) }}{{ fail "a file:// backup.url needs backup.claim" }}{{ end }}
{{- range $point := list "restoreRevision" "restoreTime" "restoreTimeline" }}
{{- if and (get $.Values.backup $point) (not $.Values.backup.url) }}{{ fail (printf "backup.%s needs backup.url" $point) }}{{ end }}
{{- end }}
{{- if and .restoreRevision .restoreTime }}{{ fail "set only one of backup.restoreRevision and backup.restoreTime" }}{{ end }}
{{- if .url }}
backup-url: {{ .url | quote }}
{{- if .keySecret }}
backup-key-file: /run/quorate/backup-key/key
{{- end }}
{{- if .s3Endpoint }}
backup-s3-endpoint: {{ .s3Endpoint | quote }}
{{- end }}
{{- if .s3Region }}
backup-s3-region: {{ .s3Region | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* What the pods of the members and of the verification have in common. */}}
{{- define "quorate.podSettings" -}}
serviceAccountName: {{ include "quorate.name" . }}
# A service named "etcd" would otherwise add ETCD_ variables.
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end -}}

{{- define "quorate.containerSettings" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion | include "quorate.text" }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}
