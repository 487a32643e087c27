{{- $name := include "tidemark.name" . }}
{{- $scheme := include "tidemark.scheme" . }}
{{- $tls := .Values.tls }}
{{- $backup := .Values.backup }}
{{- $restore := .Values.restore }}
{{- $recoveredKey := include "tidemark.recoveredKey" . }}
{{- include "tidemark.validateValues" . }}
{{- include "tidemark.validateChange" . }}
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
  # The controller would delete a healthy pod while another is down, so {{ $name }}-rollout replaces the pods instead.
  # OnDelete would break `kubectl rollout status`, and server-side apply cannot switch a StatefulSet to it.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 1000
  persistentVolumeClaimRetentionPolicy:
    whenScaled: {{ .Values.persistence.whenScaled }}
    whenDeleted: {{ .Values.persistence.whenDeleted }}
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
      automountServiceAccountToken: false
      {{- if not .Values.replicas }}
      # The next start first creates pods from this template. They must not run before they have the new settings.
      schedulingGates:
        - name: tidemark.io/stopped-by-replicas-0
      {{- end }}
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
      {{- if .Values.import.volume }}
      initContainers:
        - name: import
          {{- include "tidemark.container" . | nindent 10 }}
          command:
            - bash
            - -ec
            - |
              if [ "$ETCD_INITIAL_CLUSTER_STATE" = existing ] || [ -e /var/lib/etcd/data/member ]; then
                echo "skipping the import: this member has data, or the snapshot has been imported before"
              elif [ -n "$HAD_CLUSTER" ] && [ "$BUMP_REVISION" != 0 ]; then
                exec "$@" --bump-revision="$BUMP_REVISION" --mark-compacted
              else
                exec "$@"
              fi
            - import
            - etcdutl
            - snapshot
            - restore
            - {{ print "/var/lib/import/" .Values.import.path | quote }}
            - --initial-cluster=$(ETCD_INITIAL_CLUSTER)
            {{- include "tidemark.memberFlags" . | nindent 12 }}
          env: {{- include "tidemark.clusterEnv" . | nindent 12 }}
            {{- /* A migration keeps the revisions, but an earlier cluster's clients have seen later ones. */}}
            - name: HAD_CLUSTER
              valueFrom:
                configMapKeyRef: {name: {{ $name }}, key: formed, optional: true}
            - {name: BUMP_REVISION, value: {{ include "tidemark.bumpRevision" $restore | quote }}}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: tmp, mountPath: /tmp}
            - {name: import, mountPath: /var/lib/import, readOnly: true}
      {{- end }}
      containers:
        - name: tidemark
          {{- include "tidemark.container" . | nindent 10 }}
          command:
            {{- if $recoveredKey }}
            {{- /*
            A second start with the flag would remove the members that have joined since. The file prevents that until
            the record job has run, and the record prevents it on a volume that replaces this one.
            */}}
            - bash
            - -ec
            - |
              marker=/var/lib/etcd/{{ $recoveredKey }}
              if [ "$POD_NAME" = {{ .Values.recovery.pod }} ] && [ -z "$RECOVERED" ] && [ ! -e "$marker" ]; then
                touch "$marker"
                sync "$marker" /var/lib/etcd
                exec "$@" --force-new-cluster --force-new-cluster-bump-revision={{ include "tidemark.bumpRevision" .Values.recovery }}
              fi
              exec "$@"
            - recover
            {{- end }}
            - etcd
            - --autopilot
            {{- include "tidemark.memberFlags" . | nindent 12 }}
            - --advertise-client-urls={{ include "tidemark.url" (list . "$(POD_NAME)" 2379) }}
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --auto-compaction-mode={{ .Values.compaction.mode }}
            - --auto-compaction-retention={{ include "tidemark.text" .Values.compaction.retention }}
            {{- if $tls.enabled }}
            - --cert-file=/etc/tidemark/server/tls.crt
            - --key-file=/etc/tidemark/server/tls.key
            {{- end }}
            - --peer-cert-file=/etc/tidemark/peer/tls.crt
            - --peer-key-file=/etc/tidemark/peer/tls.key
            - --peer-trusted-ca-file=/etc/tidemark/peer/ca.crt
            - --peer-client-cert-auth
            {{- if not $tls.peerSecret }}
            {{- /* Only this release has such a certificate, and DNS learns a new pod's address late. */}}
            - --peer-skip-client-san-verification
            {{- end }}
            {{- if and $tls.issuerRef (not $tls.peerSecret) }}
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
            {{- if ne (include "tidemark.bumpRevision" $restore) "auto" }}
            - --restore-bump-revision={{ include "tidemark.bumpRevision" $restore }}
            {{- end }}
            {{- end }}
            {{- range $kind, $archive := $archives }}
            {{- if $archive.keySecret }}
            - --{{ $kind }}-key-file=/etc/tidemark/{{ $kind }}/key
            {{- end }}
            {{- end }}
          args: {{ toJson .Values.extraArgs }}
          env:
            {{- include "tidemark.clusterEnv" . | nindent 12 }}
            # `tidemarkctl revert` keeps its plan there, and the root file system is read-only.
            - name: HOME
              value: /tmp
            # A new pod sets the data of a removed member aside and joins. A restarted container does not.
            - name: ETCD_INSTANCE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
            {{- with $recoveredKey }}
            - name: RECOVERED
              valueFrom:
                configMapKeyRef: {name: {{ $name }}, key: {{ . }}, optional: true}
            {{- end }}
            {{- if .Values.s3.caSecret }}
            - name: AWS_CA_BUNDLE
              value: /etc/tidemark/s3/ca.crt
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          envFrom:
            - configMapRef: {name: {{ $name }}-defaults}
            {{- with .Values.s3.credentialsSecret }}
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
            {{- if .Values.s3.caSecret }}
            - {name: s3-ca, mountPath: /etc/tidemark/s3, readOnly: true}
            {{- end }}
            {{- range $kind, $archive := $archives }}
            {{- if $archive.keySecret }}
            - {name: {{ $kind }}-key, mountPath: /etc/tidemark/{{ $kind }}, readOnly: true}
            {{- end }}
            {{- end }}
      volumes: {{- include "tidemark.volumes" (list . "server" "peer") | nindent 8 }}
        {{- with .Values.s3.caSecret }}
        - name: s3-ca
          secret:
            secretName: {{ quote . }}
            items:
              - {key: ca.crt, path: ca.crt}
        {{- end }}
        {{- with .Values.import.volume }}
        - {{ merge (dict "name" "import") . | toJson }}
        {{- end }}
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
