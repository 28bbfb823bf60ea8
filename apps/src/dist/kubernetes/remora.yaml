# Three members of the service that the group file names. Set "image" below, then, for the namespace "default":
#
#   domain=remora-members.default.svc.cluster.local
#   remora init group --data /var/lib/remora --bind 0.0.0.0 --hosts remora-0.$domain,remora-1.$domain,remora-2.$domain
#   kubectl create secret generic remora-group --from-file group/group.yaml --from-file group/group.key
#   kubectl apply --filename remora.yaml
#   kubectl exec remora-0 -- remora client --group /etc/remora/group.yaml accept-loss --yes
#
# The last command founds the log. Run it once the pods warn "begins no new log", and never from a script: a Secret is
# read-only, so the members cannot tell a new group from one that has lost its volumes. If they warn so later, look for
# the volumes first.
#
# Use these full names: a pod finds its own in /etc/hosts, so it reaches its memory before DNS knows it.
# "kubectl port-forward" needs --bind, because it connects to the loopback address of the pod.
# For TLS, add these options of "remora init". They name the Service for clients, and the end of a forwarded port:
#
#   --tls --aliases remora,remora.default,remora.default.svc,remora.default.svc.cluster.local,localhost
#
# Then there is no group.key. Create a second secret, and update it to renew the certificates:
#
#   kubectl create secret generic remora-certificates --from-file group/certificates
#
# To add a fourth pod, add its machine, and put the new list of machines into the Secret:
#
#   add="remora client --group /etc/remora/group.yaml machine add remora-3.$domain"
#   kubectl exec remora-0 -- $add --wait 0
#   kubectl exec remora-0 -- cat /var/lib/remora/member-1/replica/.machines >group/group.machines
#   kubectl create secret generic remora-group --from-file group/group.yaml --from-file group/group.key \
#     --from-file group/group.machines --dry-run=client --output yaml | kubectl apply --filename -
#   kubectl scale statefulset remora --replicas 4
#   kubectl exec remora-0 -- $add
#
# With TLS, leave out group.key, and before you scale, run "remora certificates group" and update the second secret.
# Update group.machines after "machine remove" too.
#
# Not for a Byzantine group: every pod gets the keys of all, and runs a memory beside its replica.
apiVersion: v1
kind: Service
metadata:
  name: remora-members
spec:
  clusterIP: None
  # A member becomes ready only after the members have found each other.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: remora
  ports:
    - { name: memory, port: 7100 }
    - { name: replica, port: 7200 }
    - { name: admin, port: 7400 }
---
# For clients. It leads to the members that are ready.
apiVersion: v1
kind: Service
metadata:
  name: remora
spec:
  selector:
    app.kubernetes.io/name: remora
  ports:
    - { name: store, port: 7300 }
    - { name: coordination, port: 2181 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: remora
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: remora
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: remora
spec:
  serviceName: remora-members
  # The number of machines. Scaling alone does not change the members: see above.
  replicas: 3
  # A new group begins only when all its memories run.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: remora
  template:
    metadata:
      labels:
        app.kubernetes.io/name: remora
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: remora
      containers:
        - name: remora
          image: remora # built from Containerfile, in your registry
          imagePullPolicy: IfNotPresent
          command:
            - bash
            - -ec
            - |
              service=$(sed -n 's/^service *:[^a-z]*\([a-z]*\).*/\1/p' /etc/remora/group.yaml)
              case $service in coordination | ordering) ;; *) service=replica ;; esac
              ordinal=${HOSTNAME##*-}
              exec remora "$service" --group /etc/remora/group.yaml --number $((ordinal + 1)) --with-memory
          ports:
            - { name: admin, containerPort: 7400 }
          # A member loads its store before it listens.
          startupProbe:
            tcpSocket: { port: admin }
            periodSeconds: 2
            failureThreshold: 300
          # Not /ready: a restart does not help a member that waits for the others.
          livenessProbe:
            tcpSocket: { port: admin }
          # Needs no token, and no TLS.
          readinessProbe:
            httpGet: { path: /ready, port: admin }
            # A member may take 2 s to answer.
            timeoutSeconds: 3
            periodSeconds: 2
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: group, mountPath: /etc/remora, readOnly: true }
            - { name: certificates, mountPath: /etc/remora/certificates, readOnly: true }
            - { name: data, mountPath: /var/lib/remora }
      volumes:
        - name: group
          secret: { secretName: remora-group }
        - name: certificates
          secret: { secretName: remora-certificates, optional: true }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
