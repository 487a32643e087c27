{{- /*
Records in the ConfigMap that the release has had a cluster, as soon as a member is ready. It is not a hook, so that
Helm does not wait for it, and an upgrade can still repair a first installation that never became ready.
*/ -}}
{{- define "tidemark.recordPod" -}}
{{- $name := include "tidemark.name" . -}}
metadata:
  labels: {{- include "tidemark.labels" . | nindent 4 }}
spec:
  {{- include "tidemark.pod" . | nindent 2 }}
  serviceAccountName: {{ $name }}-record
  restartPolicy: OnFailure
  containers:
    - name: record
      {{- include "tidemark.container" . | nindent 6 }}
      command:
        - tidemarkctl
        - patch-configmap
        {{- range until (int .Values.replicas) }}
        - --when-ready={{ include "tidemark.url" (list $ (printf "%s-%d" $name .) 2381) }}/readyz
        {{- end }}
        - {{ .Release.Namespace }}/{{ $name }}
        - members={{ .Values.replicas }}
        {{- range list "formed" (include "tidemark.formedKey" .) (include "tidemark.recoveredKey" .) | compact | uniq }}
        - {{ . }}=existing
        {{- end }}
      resources:
        requests: {cpu: 100m, memory: 256Mi}
        limits: {memory: 256Mi}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: tmp, emptyDir: {}}
{{- end }}
{{- $name := include "tidemark.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-record
  labels: {{- include "tidemark.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-record
  labels: {{- include "tidemark.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-record
  labels: {{- include "tidemark.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-record}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-record, namespace: {{ quote .Release.Namespace }}}
{{- if .Values.replicas }}
{{- $pod := include "tidemark.recordPod" . }}
---
apiVersion: batch/v1
kind: Job
metadata:
  # Kubernetes cannot change the pod of a job, so other settings need another job.
  name: {{ $name }}-record-{{ sha256sum $pod | trunc 8 }}
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
    app.kubernetes.io/component: record
spec:
  backoffLimit: 1000000
  template: {{- $pod | nindent 4 }}
{{- end }}
