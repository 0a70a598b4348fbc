{{- $settings := mergeOverwrite (include "quorate.settings" . | fromYaml) .Values.settings }}
{{- /* An upgrade with --reuse-values may lack these values. */}}
{{- $verify := .Values.backup.verify | default dict }}
{{- if and (get $settings "backup-url") (dig "enabled" true $verify) }}
{{- $name := include "quorate.name" . }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name | trunc 45 | trimSuffix "-" }}-verify
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  schedule: {{ $verify.schedule | default "17 3 * * *" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      # A run that hangs must not keep the next one from starting.
      activeDeadlineSeconds: 72000
      template:
        metadata:
          # The services and the disruption budget must not take this pod for a member, so it has another name.
          {{- $labels := dict "app.kubernetes.io/name" "quorate-verify" "app.kubernetes.io/instance" .Release.Name }}
          labels:
            {{- range $label, $value := merge $labels (.Values.podLabels | default dict) }}
            {{ $label | quote }}: {{ $value | quote }}
            {{- end }}
          annotations: {{ toJson (.Values.podAnnotations | default dict) }}
        spec:
          restartPolicy: Never
          {{- include "quorate.podSettings" . | nindent 10 }}
          containers:
            - name: verify
              {{- include "quorate.containerSettings" . | nindent 14 }}
              command: [sh, /run/quorate/start/verify.sh]
              {{- with .Values.backup.credentialsSecret }}
              envFrom:
                - secretRef: {name: {{ quote . }}}
              {{- end }}
              env:
                - {name: TMPDIR, value: /run/quorate/tmp}
                {{- range $flag, $value := $settings }}
                {{- if hasPrefix "backup-" $flag }}
                - name: ETCD_{{ $flag | upper | replace "-" "_" }}
                  value: {{ include "quorate.text" $value | quote }}
                {{- end }}
                {{- end }}
                {{- range .Values.extraEnv }}
                - {{ toJson . }}
                {{- end }}
              resources: {{ toJson ($verify.resources | default .Values.resources) }}
              volumeMounts:
                - {name: tmp, mountPath: /run/quorate/tmp}
                - {name: start, mountPath: /run/quorate/start, readOnly: true}
                {{- if .Values.backup.keySecret }}
                - {name: backup-key, mountPath: /run/quorate/backup-key, readOnly: true}
                {{- end }}
                {{- if .Values.backup.claim }}
                - {name: backup, mountPath: /var/lib/quorate-backup}
                {{- end }}
                {{- /* A mount of another of the members' volumes, such as their data, is left out. */}}
                {{- range $mount := .Values.extraVolumeMounts }}
                {{- range $.Values.extraVolumes }}
                {{- if eq .name $mount.name }}
                - {{ toJson $mount }}
                {{- end }}
                {{- end }}
                {{- end }}
          volumes:
            - {name: tmp, emptyDir: {}}
            - {name: start, configMap: {name: {{ $name }}-start}}
            {{- with .Values.backup.keySecret }}
            - {name: backup-key, secret: {secretName: {{ quote . }}, defaultMode: 288}} # 0440
            {{- end }}
            {{- with .Values.backup.claim }}
            - {name: backup, persistentVolumeClaim: {claimName: {{ quote . }}}}
            {{- end }}
            {{- range .Values.extraVolumes }}
            - {{ toJson . }}
            {{- end }}
{{- end }}
