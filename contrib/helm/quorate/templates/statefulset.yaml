{{- $name := include "quorate.name" . }}
{{- $selector := include "quorate.selector" . | fromYaml }}
{{- $secrets := dict "client-tls" .Values.tls.clientSecret "peer-tls" .Values.tls.peerSecret "backup-key" .Values.backup.keySecret "root-password" .Values.auth.rootSecret }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-headless
  # No pod is ready until a quorum runs. Updates still replace one ready pod at a time; see _rollout.tpl.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.selector" . | nindent 8 }}
        {{- range $label, $value := .Values.podLabels }}
        {{- if hasKey $selector $label }}{{ fail (printf "podLabels cannot change %s, which selects the pods" $label) }}{{ end }}
        {{ $label | quote }}: {{ $value | quote }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "quorate.podSettings" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $selector) }}
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
          {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ hasKey . "labelSelector" | ternary . (merge (dict "labelSelector" (dict "matchLabels" $selector)) .) | toJson }}
        {{- end }}
      {{- end }}
      containers:
        - name: quorate
          {{- include "quorate.containerSettings" . | nindent 10 }}
          command: [sh, /run/quorate/start/start.sh]
          envFrom:
            - configMapRef: {name: {{ $name }}-cluster}
            {{- with .Values.backup.credentialsSecret }}
            - secretRef: {name: {{ quote . }}}
            {{- end }}
          env:
            - name: ETCD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: TMPDIR, value: /run/quorate/tmp}
            {{- range $flag, $value := mergeOverwrite (include "quorate.settings" . | fromYaml) .Values.settings }}
            - name: ETCD_{{ $flag | upper | replace "-" "_" }}
              value: {{ include "quorate.text" $value | quote }}
            {{- end }}
            # For quoratectl, in the start script and in `kubectl exec`.
            - {name: ETCDCTL_ENDPOINTS, value: $(ETCD_ADVERTISE_CLIENT_URLS)}
            {{- if .Values.tls.clientSecret }}
            - {name: ETCDCTL_CACERT, value: /run/quorate/client-tls/ca.crt}
            - {name: ETCDCTL_CERT, value: /run/quorate/client-tls/tls.crt}
            - {name: ETCDCTL_KEY, value: /run/quorate/client-tls/tls.key}
            {{- end }}
            {{- with .Values.auth.rootSecret }}
            - {name: ETCDCTL_USER, value: root}
            - name: ETCDCTL_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ quote . }}, key: {{ include "quorate.rootSecretKey" $ | quote }}}}
            {{- end }}
            {{- if .Values.auth.enabled }}
            {{- if not .Values.auth.rootSecret }}{{ fail "auth.enabled needs auth.rootSecret, the name of a Secret with the root password" }}{{ end }}
            - {name: CLUSTER_AUTH_MARKER, value: /run/quorate/tmp/auth-enabled}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # Allows 30 minutes to join, restore or replay the log.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          # Does not depend on a quorum: a restart would not bring one back.
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            {{- if .Values.auth.enabled }}
            exec: {command: [bash, /run/quorate/start/ready.sh]}
            {{- else }}
            httpGet: {path: /readyz, port: metrics}
            {{- end }}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 3
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorate}
            - {name: tmp, mountPath: /run/quorate/tmp}
            - {name: start, mountPath: /run/quorate/start, readOnly: true}
            {{- range $volume, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $volume }}, mountPath: /run/quorate/{{ $volume }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- if .Values.backup.claim }}
            - {name: backup, mountPath: /var/lib/quorate-backup}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: start, configMap: {name: {{ $name }}-start}}
        {{- range $volume, $secret := $secrets }}
        {{- if $secret }}
        - {name: {{ $volume }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}} # 0440
        {{- end }}
        {{- end }}
        {{- with .Values.backup.claim }}
        - {name: backup, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "quorate.selector" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
