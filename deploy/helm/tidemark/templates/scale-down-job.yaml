{{- /*
Removes the surplus members before their pods stop, so that the rest keep a quorum. An upgrade runs the job unless
it is known not to shrink the cluster. A rollback always does: it uses the hooks that were stored with its target.
Scaling to 0 removes no member.
*/ -}}
{{- if and .Values.scaleDownJob .Values.replicas }}
{{- $name := include "tidemark.name" . }}
{{- $current := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $members := dig "data" "members" 0 (lookup "v1" "ConfigMap" .Release.Namespace $name) }}
{{- $mayShrink := or (not $current) (gt (max $current.spec.replicas $members) (int .Values.replicas)) }}
{{- $endpoints := list }}
{{- range until (int .Values.replicas) }}
{{- $endpoints = append $endpoints (include "tidemark.url" (list $ (printf "%s-%d" $name .) 2379)) }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-scale-down
  labels: {{- include "tidemark.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-rollback{{ if $mayShrink }},pre-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 4
  template:
    metadata:
      labels: {{- include "tidemark.labels" . | nindent 8 }}
    spec:
      {{- include "tidemark.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: scale-down
          {{- include "tidemark.container" . | nindent 10 }}
          command:
            {{- /* Helm renders nothing for a rollback, so the job itself checks whether the release is stopped. */}}
            - bash
            - -ec
            - |
              if [ "$REPLICAS" != 0 ]; then exec "$@"; fi
              if [ "${MEMBERS:-0}" -gt {{ .Values.replicas }} ]; then
                echo "the stopped cluster has $MEMBERS members, and must run to remove any: set replicas=$MEMBERS first" >&2
                exit 1
              fi
            - scale-down
            - tidemarkctl
            - --endpoints={{ join "," $endpoints }}
            - --dial-timeout=30s
            - --command-timeout=30s
            {{- if .Values.tls.enabled }}
            - --cacert=/etc/tidemark/server/ca.crt
            {{- end }}
            {{- if .Values.tls.clientCertAuth }}
            - --cert=/etc/tidemark/server/tls.crt
            - --key=/etc/tidemark/server/tls.key
            {{- end }}
            {{- if .Values.auth.rootPasswordSecret }}
            - --user=root
            - --password-file=/etc/tidemark/auth/password
            {{- end }}
            - member
            - retain
            {{- range until (int .Values.replicas) }}
            - {{ include "tidemark.url" (list $ (printf "%s-%d" $name .) 2380) }}
            {{- end }}
          env:
            {{- range list "replicas" "members" }}
            - name: {{ upper . }}
              valueFrom:
                configMapKeyRef: {name: {{ $name }}, key: {{ . }}, optional: true}
            {{- end }}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          volumeMounts: {{- include "tidemark.mounts" (list . "server") | nindent 12 }}
      volumes: {{- include "tidemark.volumes" (list . "server") | nindent 8 }}
{{- end }}
