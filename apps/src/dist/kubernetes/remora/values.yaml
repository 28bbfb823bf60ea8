# The settings of the chart. Put yours into values.yaml in the group's directory.
# docs/operate/kubernetes.md has the tasks.

# Required: the image that you have built from Containerfile.
image: ""
imagePullSecrets: []

# A service of your own. The command replaces that of each replica, and needs sh in its image.
# $(GROUP) stands for the group file, and $(MEMBER) for the member's number.
program:
  image: ""
  command: []

# Further options of each replica and learner, such as [--require-auth, sasl].
arguments: []

# The ports of the Service for clients, by name. By default the port of the ready service.
ports: {}

# The volume of each machine. Kubernetes refuses a change of these after the installation.
storage:
  size: 10Gi
  className: ""

# No two machines share a value of this label of nodes. With "" they may, and then fail together.
topologyKey: kubernetes.io/hostname

# These go into the pods of machines and learners as they are.
resources:
  requests: { cpu: "1", memory: 1Gi }
  limits: { memory: 1Gi }
env: []
volumes: []
volumeMounts: []
podAnnotations: {}

# These go into all pods.
nodeSelector: {}
tolerations: []
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# The script "manage" writes these into pods.json in the group's directory.
group: {}
pods: {}
