{{- /*
Renders nothing. Refuses an upgrade that would cost the running cluster its quorum. Kubernetes does not: under the Parallel
policy it replaces the highest pod whatever the state of the lower ones, and neither that nor scaling obeys the disruption budget.
*/}}
{{- if and .Release.IsUpgrade (ne (int .Values.skipQuorumCheckForRevision) (int .Release.Revision)) }}
{{- $name := include "quorate.name" . }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $running := int (dig "spec" "replicas" 0 $set) }}
{{- $kept := min $running (int .Values.replicas) }}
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
{{- $down := list }}
{{- range $ordinal := until $running }}
  {{- $podName := printf "%s-%d" $name $ordinal }}
  {{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
  {{- $isReady := false }}
  {{- range dig "status" "conditions" list $pod }}
    {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $isReady = true }}{{ end }}
  {{- end }}
  {{- /* start.sh leaves this message when its member has been removed. */}}
  {{- $isRemoved := false }}
  {{- range $container := dig "status" "containerStatuses" list $pod }}
    {{- range list "state" "lastState" }}
      {{- if eq (dig . "terminated" "message" "" $container) "removed from the cluster" }}{{ $isRemoved = true }}{{ end }}
    {{- end }}
  {{- end }}
  {{- if and (ge $ordinal $kept) (not $isReady) (not $isRemoved) }}
    {{- fail (printf "%s is down and may still be a member, so dropping it can cost the quorum. Make sure that `quoratectl member list` does not have it. %s" $podName $override) }}
  {{- else if not $isReady }}
    {{- $down = append $down $podName }}
  {{- else if ge $ordinal $kept }}
    {{- /* A removed member exits, so a ready pod is a member. */}}
    {{- fail (printf "%s is still a member. Remove it with `quoratectl member remove` before you lower replicas, or the cluster can lose its quorum. %s" $podName $override) }}
  {{- else if and $down (le (sub $kept (len $down) | add -1) (div $kept 2)) }}
    {{- /* Higher pods are ready again before this one is replaced, so only the lower ones count. */}}
    {{- fail (printf "restarting %s would cost the quorum, because these pods are not ready: %s. Repair them first. %s" $podName (join ", " $down) $override) }}
  {{- end }}
{{- end }}
{{- end }}
