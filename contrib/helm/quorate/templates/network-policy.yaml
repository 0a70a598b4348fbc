{{- if (.Values.networkPolicy).enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "quorate.name" . }}
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  {{- $members := dict "matchLabels" (include "quorate.selector" . | fromYaml) }}
  podSelector: {{ toJson $members }}
  policyTypes: [Ingress]
  ingress:
    # A pod that joins uses the client port of the others.
    - from: [{podSelector: {{ toJson $members }}}]
      ports: [{port: 2379}, {port: 2380}]
    - from: {{ toJson (.Values.networkPolicy.clientsFrom | default list) }}
      ports: [{port: 2379}]
    - from: {{ toJson (.Values.networkPolicy.metricsFrom | default list) }}
      ports: [{port: 2381}]
{{- end }}
