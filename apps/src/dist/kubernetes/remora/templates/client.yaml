# "manage" runs "remora client" here, where the members' names resolve. The pod has keys only during a command.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}-client
  labels: {{- include "remora.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-members
  replicas: 1
  # Otherwise a pod with a mistyped image would never be replaced.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "remora.labels" . | nindent 6 }}
      remora.org/pod: client
  template:
    metadata:
      labels: {{- include "remora.labels" . | nindent 8 }}
        app.kubernetes.io/component: client
        remora.org/pod: client
    spec: {{- include "remora.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 1
      containers:
        - name: remora
          image: {{ include "remora.image" . | quote }}
          command: [sleep, infinity]
          env:
            - { name: REMORA_JAVA_OPTIONS, value: "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC" }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
          {{- include "remora.container" . | nindent 10 }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        # Keys must not reach the node's disk.
        - { name: tmp, emptyDir: { medium: Memory } }
