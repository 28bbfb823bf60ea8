{{- $service := .Values.group.service | default "store" }}
{{- $standard := dict "store" 7300 "coordination" 2181 "ordering" 7050 }}
# Gives each pod its name.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-members
  labels: {{- include "remora.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # A member becomes ready only after the members have found each other.
  publishNotReadyAddresses: true
  selector: {{- include "remora.labels" . | nindent 4 }}
---
# Leads clients to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "remora.labels" . | nindent 4 }}
spec:
  selector: {{- include "remora.labels" . | nindent 4 }}
    # A ZooKeeper client believes its server, and a Byzantine replica may lie.
    app.kubernetes.io/component: {{ and .Values.group.byzantine (eq $service "coordination") | ternary "learner" "replica" }}
  ports:
    {{- range $name, $port := .Values.ports | default (dict $service (get $standard $service)) }}
    - { name: {{ quote $name }}, port: {{ int $port }} }
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "remora.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "remora.labels" . | nindent 6 }}
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: In, values: [replica, memory] }
