{{/*
Says why replacing or dropping the pods would put the quorum at risk, or nothing. It takes the StatefulSet as `set`, its
`name`, its `pods` by ordinal (an empty one for each that is missing), the new number of `replicas`, and the `version`
of Kubernetes.

Under the Parallel policy, Kubernetes replaces pods in one of two orders:
- Without the feature gate MaxUnavailableStatefulSet, it goes down from the highest pod, and waits until each is ready
  again. The state of the lower pods does not matter to it.
- With the gate, which is on by default from 1.37, it replaces all unready pods at once. It replaces a ready pod only
  while fewer than maxUnavailable are unready. The API server then fills in that field, which reveals the gate.

The field stays when the gate is turned off, as it was by an upgrade from 1.35.3 to 1.35.4 or 1.36. Before 1.37, a
StatefulSet that has the field must therefore be safe in both orders.

An unready pod may still run: its member may vote despite a full disk, or be the survivor of a lost quorum.
*/}}
{{- define "quorate.rolloutRisk" -}}
{{- $kept := min (len .pods) (int .replicas) }}
{{- $quorum := add1 (div $kept 2) }}
{{- $maxUnavailable := dig "spec" "updateStrategy" "rollingUpdate" "maxUnavailable" "" .set | toString }}
{{- $mayLackGate := or (not $maxUnavailable) (semverCompare "<1.37.0-0" .version) }}
{{- $risks := list }}
{{- /* Both lists have only kept pods, and only those below the current one. */}}
{{- $unready := list }}
{{- $unreadyRunning := list }}
{{- range $ordinal, $pod := .pods }}
  {{- $podName := printf "%s-%d" $.name $ordinal }}
  {{- $isDeleted := dig "metadata" "deletionTimestamp" "" $pod }}
  {{- $isReady := false }}
  {{- range dig "status" "conditions" list $pod }}
    {{- if and (eq .type "Ready") (eq .status "True") (not $isDeleted) }}{{ $isReady = true }}{{ end }}
  {{- end }}
  {{- $isRunning := false }}
  {{- $isRemoved := false }}
  {{- range $container := dig "status" "containerStatuses" list $pod }}
    {{- if and (eq .name "quorate") .started (not $isDeleted) }}{{ $isRunning = true }}{{ end }}
    {{- /* start.sh leaves this message when its member has been removed. */}}
    {{- range list "state" "lastState" }}
      {{- if eq (dig . "terminated" "message" "" $container) "removed from the cluster" }}{{ $isRemoved = true }}{{ end }}
    {{- end }}
  {{- end }}
  {{- if ge $ordinal $kept }}
    {{- if $isReady }}
      {{- /* A removed member exits, so a ready pod is a member. */}}
      {{- $risks = append $risks (printf "%s is still a member. Remove it with `quoratectl member remove` before you lower replicas, or the cluster can lose its quorum." $podName) }}
    {{- else if not $isRemoved }}
      {{- $risks = append $risks (printf "%s is down and may still be a member, so dropping it can cost the quorum. Make sure that `quoratectl member list` does not have it." $podName) }}
    {{- end }}
  {{- else }}
    {{- /* Higher pods are ready again before this one is replaced, so only the lower ones count. For a ready pod they must be ready, and for another they must run. */}}
    {{- $absent := sub (len $unready) ($isReady | ternary 0 (len $unreadyRunning)) }}
    {{- if and $mayLackGate (or $isReady $isRunning) $absent (lt (sub $kept (add1 $absent)) $quorum) }}
      {{- $harm := $isReady | ternary "would cost the quorum" "would stop a member that the quorum needs" }}
      {{- $risks = append $risks (printf "restarting %s %s, because these pods are not ready: %s. Repair them first." $podName $harm (join ", " $unready)) }}
    {{- end }}
    {{- if not $isReady }}
      {{- $unready = append $unready $podName }}
      {{- if $isRunning }}{{ $unreadyRunning = append $unreadyRunning $podName }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- /* Every upgrade interrupts a single member. */}}
{{- if and $maxUnavailable (gt $kept 1) }}
  {{- if and $unreadyRunning (lt (sub $kept (len $unready)) $quorum) }}
    {{- $risks = append $risks (printf "Kubernetes would restart all unready pods at once, and the ready ones are no quorum. That stops members that still run: %s. Repair the cluster first." (join ", " $unreadyRunning)) }}
  {{- end }}
  {{- /* The chart leaves it at 1, but Helm keeps a value that somebody else has set. */}}
  {{- $atOnce := hasSuffix "%" $maxUnavailable | ternary (div (mul (trimSuffix "%" $maxUnavailable) .replicas) 100) (int $maxUnavailable) }}
  {{- if gt $atOnce (max 1 (sub $kept $quorum)) }}
    {{- $risks = append $risks (printf "the StatefulSet's maxUnavailable of %s restarts so many pods at once that it would cost the quorum. Set it to 1." $maxUnavailable) }}
  {{- end }}
{{- end }}
{{- with $risks }}{{ first . }}{{ end }}
{{- end -}}
