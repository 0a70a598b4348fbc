{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "quorate.name" . }}
  {{- include "quorate.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      # Adds Quorate's metrics to etcd's. The backup and peer alerts need them.
      params: {quorate: [""]}
{{- end }}
{{- if .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "quorate.name" . }}
  {{- include "quorate.metadata" . | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $pods := printf `namespace="%s",pod=~"%s-[0-9]+"` .Release.Namespace (include "quorate.name" .) }}
  {{- $selector := .Values.monitoring.ruleSelector | default $pods | replace "$" "$$" }}
  {{- $alerts := .Files.Get "files/alerts.yml" | fromYaml }}
  {{- range $alerts.groups }}
  {{- range .rules }}
  {{- /* Adds the selector to each metric, before the matchers that it has. ALERTS needs none, because the rules join it by job. */}}
  {{- $expr := regexReplaceAll `\b((?:etcd|quorate|process|grpc_server)_\w+|up\b)(?:\{([^}]*)\})?` .expr (printf "${1}{%s,${2}}" $selector) }}
  {{- $_ := set . "expr" (replace ",}" "}" $expr) }}
  {{- end }}
  {{- end }}
  {{- toYaml $alerts | nindent 2 }}
{{- end }}
