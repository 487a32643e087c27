{{- /*
Replaces the members' outdated pods, which the StatefulSet's partition keeps its controller from doing. It runs all
the time, because `kubectl rollout restart` runs no hook.
*/ -}}
{{- $name := include "tidemark.name" . }}
{{- $pods := list }}
{{- range until 5 }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- end }}
{{- /* The image of 0.5.0 lacks the command, so members of that release are rolled with the chart's own version. */}}
{{- $image := deepCopy .Values.image }}
{{- if eq (toString $image.tag) "0.5.0" }}
{{- $_ := set $image "tag" "" }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-rollout
  labels: {{- include "tidemark.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-rollout
  labels: {{- include "tidemark.labels" . | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets/status], resourceNames: [{{ $name }}], verbs: [patch]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [delete]}
  - {apiGroups: [""], resources: [pods/eviction], resourceNames: {{ toJson $pods }}, verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-rollout
  labels: {{- include "tidemark.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-rollout, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-rollout
  labels: {{- include "tidemark.labels" . | nindent 4 }}
spec:
  replicas: 1
  # The old pod stays until a new image has shown that it runs.
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "tidemark.labels" . | nindent 6 }}
      app.kubernetes.io/component: rollout
  template:
    metadata:
      labels:
        {{- include "tidemark.labels" . | nindent 8 }}
        app.kubernetes.io/component: rollout
    spec:
      {{- include "tidemark.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-rollout
      priorityClassName: {{ quote .Values.priorityClassName }}
      containers:
        - name: rollout
          {{- include "tidemark.container" (dict "Chart" .Chart "Values" (dict "image" $image)) | nindent 10 }}
          command:
            - tidemarkctl
            - roll-statefulset
            - --members={{ .Values.replicas }}
            - {{ .Release.Namespace }}/{{ $name }}
          resources:
            requests: {cpu: 10m, memory: 256Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
