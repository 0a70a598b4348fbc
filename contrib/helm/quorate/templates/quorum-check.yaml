{{- /*
Renders nothing. Refuses an upgrade that would cost the running cluster its quorum. Kubernetes does not, because neither
a rolling update nor scaling obeys the disruption budget.
*/}}
{{- if and .Release.IsUpgrade (ne (int .Values.skipQuorumCheckForRevision) (int .Release.Revision)) }}
{{- $name := include "quorate.name" . }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $running := int (dig "spec" "replicas" 0 $set) }}
{{- $override := printf "To upgrade anyway, add --set skipQuorumCheckForRevision=%d" (int .Release.Revision) }}
{{- /* The members keep the peer URLs that they joined with, so they could not reach each other after the last restart. */}}
{{- $peerUrl := get (mergeOverwrite (include "quorate.settings" . | fromYaml) .Values.settings) "initial-advertise-peer-urls" }}
{{- range dig "spec" "template" "spec" "containers" list $set }}
  {{- range .env }}
    {{- if and (eq .name "ETCD_INITIAL_ADVERTISE_PEER_URLS") (ne (toString .value) $peerUrl) (gt (max $running $.Values.replicas) 1) }}
      {{- fail (printf "this changes the members' peer URLs from %s to %s, which would cost the quorum. Keep tls.peerSecret and clusterDomain as they are, or restore a backup into a new release. %s" .value $peerUrl $override) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $pods := list }}
{{- range $ordinal := until $running }}
  {{- $pods = append $pods (lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $ordinal)) }}
{{- end }}
{{- with include "quorate.rolloutRisk" (dict "name" $name "set" $set "pods" $pods "replicas" .Values.replicas "version" .Capabilities.KubeVersion.Version) }}
  {{- fail (printf "%s %s" . $override) }}
{{- end }}
{{- end }}
