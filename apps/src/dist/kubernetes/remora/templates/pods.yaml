{{- if not .Values.pods }}
{{- fail "give --values DIR/pods.json, which 'manage DIR init' writes" }}
{{- end }}
{{- if or (ne .Release.Name .Values.group.name) (ne .Release.Namespace .Values.group.namespace) }}
{{- fail (printf "the group's addresses need the release %s in the namespace %s" .Values.group.name .Values.group.namespace) }}
{{- end }}
{{- /* The pods of one StatefulSet have the same Secrets. So each machine is a StatefulSet of its own. */}}
{{- range $short, $pod := .Values.pods }}
{{- $name := printf "%s-%s" $.Release.Name $short }}
{{- $isMachine := ne $pod.kind "learner" }}
{{- $isOwn := and (eq $pod.kind "replica") $.Values.program.command }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "remora.labels" $ | nindent 4 }}
spec:
  serviceName: {{ $.Release.Name }}-members
  replicas: 1
  # Kubernetes would restart all machines at once. "manage DIR restart" takes them in turn.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: {{- include "remora.labels" $ | nindent 6 }}
      remora.org/pod: {{ quote $short }}
  template:
    metadata:
      labels: {{- include "remora.labels" $ | nindent 8 }}
        app.kubernetes.io/component: {{ $pod.kind }}
        remora.org/pod: {{ quote $short }}
      annotations: {{ toJson $.Values.podAnnotations }}
    spec: {{- include "remora.pod" $ | nindent 6 }}
      {{- if $isMachine }}
      # A stop may have to save a large state.
      terminationGracePeriodSeconds: 900
      {{- end }}
      {{- if and $isMachine $.Values.topologyKey }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ quote $.Values.topologyKey }}
              labelSelector:
                matchLabels: {{- include "remora.labels" $ | nindent 18 }}
                matchExpressions:
                  - { key: app.kubernetes.io/component, operator: In, values: [replica, memory] }
      {{- end }}
      containers:
        - name: remora
          {{- if $isOwn }}
          image: {{ $.Values.program.image | default (include "remora.image" $) | quote }}
          command: {{ toJson $.Values.program.command }}
          {{- else }}
          image: {{ include "remora.image" $ | quote }}
          command: {{ splitList " " $pod.command | toJson }}
          {{- end }}
          {{- if eq $pod.kind "learner" }}
          args: {{ concat (list "--clients" "tcp:0.0.0.0:2181" "--admin" "tcp:0.0.0.0:7400") $.Values.arguments | toJson }}
          {{- else if eq $pod.kind "replica" }}
          args: {{ toJson $.Values.arguments }}
          {{- end }}
          workingDir: /etc/remora
          env:
            - { name: GROUP, value: /etc/remora/group.yaml }
            {{- if $isMachine }}
            - { name: MEMBER, value: {{ trimPrefix "memory-" $pod.machine | quote }} }
            {{- end }}
            {{- range $.Values.env }}
            - {{ toJson . }}
            {{- end }}
          {{- $port := eq $pod.kind "memory" | ternary "memory" "admin" }}
          ports:
            - { name: {{ $port }}, containerPort: {{ eq $pod.kind "memory" | ternary 7100 7400 }} }
          # A member loads its store before it listens.
          startupProbe:
            tcpSocket: { port: {{ $port }} }
            periodSeconds: 2
            failureThreshold: 900
          # Not /ready: a restart does not help a member that waits for the others.
          livenessProbe:
            tcpSocket: { port: {{ $port }} }
            failureThreshold: 30
          {{- if ne $pod.kind "memory" }}
          readinessProbe:
            httpGet: { path: /ready, port: admin }
            # A member may take 2 s to answer.
            timeoutSeconds: 3
            periodSeconds: 2
          {{- end }}
          resources: {{ toJson $.Values.resources }}
          {{- include "remora.container" $ | nindent 10 }}
          volumeMounts:
            - { name: group, mountPath: /etc/remora, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- if $isMachine }}
            - { name: data, mountPath: /var/lib/remora }
            {{- end }}
            {{- range $.Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: group
          secret:
            secretName: {{ $name }}
            defaultMode: 288 # 0440
            items:
              {{- range $pod.files }}
              - { key: {{ regexReplaceAll "[^-._a-zA-Z0-9]" . "_" | quote }}, path: {{ quote . }} }
              {{- end }}
        - { name: tmp, emptyDir: {} }
        {{- range $.Values.volumes }}
        - {{ toJson . }}
        {{- end }}
  {{- if $isMachine }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote $.Values.storage.size }} }
  {{- end }}
{{- end }}
