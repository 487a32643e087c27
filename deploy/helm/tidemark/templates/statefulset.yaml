{{- $name := include "tidemark.name" . }}
{{- $scheme := include "tidemark.scheme" . }}
{{- $tls := .Values.tls }}
{{- if and (not $tls.enabled) (or $tls.issuerRef $tls.serverSecret $tls.peerSecret $tls.clientCertAuth) }}
{{- fail "the tls settings have no effect without tls.enabled=true" }}
{{- end }}
{{- $backup := .Values.backup }}
{{- $restore := .Values.restore }}
{{- if and $restore.url (not (and $restore.timeline $restore.toRevision)) }}
{{- fail "restore.url needs restore.timeline and restore.toRevision, which `tidemarkctl backup list` prints" }}
{{- end }}
{{- if and (not $restore.url) (or $restore.timeline $restore.toRevision $restore.keySecret) }}
{{- fail "the restore settings have no effect without restore.url" }}
{{- end }}
{{- if and (not $backup.url) $backup.keySecret }}
{{- fail "backup.keySecret has no effect without backup.url" }}
{{- end }}
{{- $archives := dict "backup" $backup "restore" $restore }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-headless
  # No member becomes ready before a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  # The data of a removed member can never be used again.
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Delete
    whenDeleted: Retain
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "tidemark.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "tidemark.pod" . | nindent 6 }}
      {{- if or $backup.url $restore.url }}
      serviceAccountName: {{ $name }}
      {{- end }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      topologySpreadConstraints: {{ toJson .Values.topologySpreadConstraints }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "tidemark.selector" . | fromYaml)) }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{ toJson $term }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{ toJson $term }}
          {{- end }}
      containers:
        - name: tidemark
          {{- include "tidemark.container" . | nindent 10 }}
          command:
            - etcd
            - --autopilot
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --initial-cluster-token={{ .Release.Namespace }}/{{ $name }}
            - --initial-advertise-peer-urls={{ include "tidemark.url" (list . "$(POD_NAME)" 2380) }}
            - --advertise-client-urls={{ include "tidemark.url" (list . "$(POD_NAME)" 2379) }}
            - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-metrics-urls=http://0.0.0.0:2381
            {{- if $tls.enabled }}
            - --cert-file=/etc/tidemark/server/tls.crt
            - --key-file=/etc/tidemark/server/tls.key
            - --peer-cert-file=/etc/tidemark/peer/tls.crt
            - --peer-key-file=/etc/tidemark/peer/tls.key
            - --peer-trusted-ca-file=/etc/tidemark/peer/ca.crt
            - --peer-client-cert-auth
            {{- end }}
            {{- if $tls.issuerRef }}
            {{- /* The issuer also signs the certificates of clients. */}}
            - --peer-cert-allowed-cn={{ $name }}-peer
            {{- end }}
            {{- if $tls.clientCertAuth }}
            - --trusted-ca-file=/etc/tidemark/server/ca.crt
            - --client-cert-auth
            {{- end }}
            {{- if .Values.auth.rootPasswordSecret }}
            - --root-password-file=/etc/tidemark/auth/password
            {{- end }}
            {{- if $backup.url }}
            - {{ print "--backup-url=" $backup.url | quote }}
            - --backup-interval={{ $backup.interval }}
            - --backup-snapshot-interval={{ $backup.snapshotInterval }}
            - --backup-retention={{ $backup.retention }}
            {{- end }}
            {{- if $restore.url }}
            - {{ print "--restore-url=" $restore.url | quote }}
            - --restore-timeline={{ $restore.timeline }}
            - --restore-to-revision={{ int64 $restore.toRevision }}
            {{- end }}
            {{- range $kind, $archive := $archives }}
            {{- if $archive.keySecret }}
            - --{{ $kind }}-key-file=/etc/tidemark/{{ $kind }}/key
            {{- end }}
            {{- end }}
          args: {{ toJson .Values.extraArgs }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ETCD_INITIAL_CLUSTER
              valueFrom:
                configMapKeyRef:
                  name: {{ $name }}
                  key: initial-cluster
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.s3.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # A member without data does not respond while it waits for the others (up to an hour) or restores (up to a day).
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            failureThreshold: {{ empty $restore.url | ternary 1800 43200 }}
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 10
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            {{- include "tidemark.mounts" (list . "server" "peer") | nindent 12 }}
            {{- range $kind, $archive := $archives }}
            {{- if $archive.keySecret }}
            - {name: {{ $kind }}-key, mountPath: /etc/tidemark/{{ $kind }}, readOnly: true}
            {{- end }}
            {{- end }}
      volumes: {{- include "tidemark.volumes" (list . "server" "peer") | nindent 8 }}
        {{- range $kind, $archive := $archives }}
        {{- with $archive.keySecret }}
        - name: {{ $kind }}-key
          secret:
            secretName: {{ quote . }}
            items:
              - {key: key, path: key}
        {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
