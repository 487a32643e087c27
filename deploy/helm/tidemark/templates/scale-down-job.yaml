{{- /*
Removes the surplus members before their pods stop, so that the rest keep a quorum. If the current size cannot be
looked up, as with `helm template`, the job runs before every upgrade and usually finds nothing to remove.
*/ -}}
{{- $name := include "tidemark.name" . }}
{{- $current := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if or (not $current) (gt (int $current.spec.replicas) (int .Values.replicas)) }}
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
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 4
  template:
    metadata:
      labels: {{- include "tidemark.labels" . | nindent 8 }}
    spec:
      {{- include "tidemark.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: scale-down
          {{- include "tidemark.container" . | nindent 10 }}
          command:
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
            - member
            - retain
            {{- range until (int .Values.replicas) }}
            - {{ include "tidemark.url" (list $ (printf "%s-%d" $name .) 2380) }}
            {{- end }}
          {{- with .Values.auth.rootPasswordSecret }}
          env:
            - {name: TIDEMARKCTL_USER, value: root}
            - name: TIDEMARKCTL_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ quote . }}, key: {{ quote $.Values.auth.rootPasswordKey }}}
          {{- end }}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
      {{- if .Values.tls.enabled }}
          volumeMounts:
            - {name: server-tls, mountPath: /etc/tidemark/server, readOnly: true}
      volumes:
        - name: server-tls
          secret:
            secretName: {{ include "tidemark.tlsSecret" (list . "server") }}
      {{- end }}
{{- end }}
