# Three dnodes in Kubernetes. docs/operate/kubernetes.md has the steps.
#
# Needs the Secret `tdnode` with the keys `cluster-secret` and `root-password`. Optional: the ConfigMap `tdnode-config` and the
# Secret `tdnode-secret-config` with TAOS_* variables, and the Secret `tdnode-tls`.

# Gives each pod its DNS name. A dnode must be reachable before it is ready, or it could never join.
apiVersion: v1
kind: Service
metadata:
  name: tdnode
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: tdnode
  ports:
    - { name: rpc, port: 6030 }
    - { name: replication, port: 6040 }
    - { name: rest, port: 6041 }
---
# For clients: only ready dnodes.
apiVersion: v1
kind: Service
metadata:
  name: tdnode-client
spec:
  selector:
    app.kubernetes.io/name: tdnode
  ports:
    - { name: rpc, port: 6030 }
    - { name: rest, port: 6041 }
---
# Defaults for new databases: any one pod may fail without losing an acknowledged row. `tdnode-config` overrides them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: tdnode-defaults
data:
  TAOS_REPLICA: '3'
  TAOS_QUORUM: '2'
---
# Three replicas keep their majority with one dnode down.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tdnode
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: tdnode
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tdnode
spec:
  serviceName: tdnode
  replicas: 3
  # After a full stop no dnode is ready until a majority of mnodes runs, so pods must not wait for each other.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: tdnode
  template:
    metadata:
      labels:
        app.kubernetes.io/name: tdnode
    spec:
      # 120 s for preStop, and 90 s for taosd.
      terminationGracePeriodSeconds: 210
      automountServiceAccountToken: false
      # A Service named taos-… would otherwise add TAOS_* variables, which the entrypoint reads as parameters.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
      # A preference, so that pods also start on nodes without a zone.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: tdnode
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: tdnode
      containers:
        - name: taosd
          image: tdnode
          imagePullPolicy: IfNotPresent
          envFrom:
            - configMapRef: { name: tdnode-defaults }
            - configMapRef: { name: tdnode-config, optional: true }
            - secretRef: { name: tdnode-secret-config, optional: true }
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - name: DNODE_DOMAIN
              value: tdnode.$(POD_NAMESPACE).svc.cluster.local
            - name: TAOS_FQDN
              value: $(POD_NAME).$(DNODE_DOMAIN)
            - name: TAOS_FIRST_EP
              value: tdnode-0.$(DNODE_DOMAIN):6030
            - name: TAOS_SECOND_EP
              value: tdnode-1.$(DNODE_DOMAIN):6030
            # Kubernetes 1.35 and later copy this label from the node. Without it, each dnode is a zone of its own.
            - name: TAOS_ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            - name: TAOS_CLUSTER_SECRET
              valueFrom:
                secretKeyRef: { name: tdnode, key: cluster-secret }
            - name: TDNODE_ROOT_PASSWORD
              valueFrom:
                secretKeyRef: { name: tdnode, key: root-password }
          ports:
            - { name: rpc, containerPort: 6030 }
            - { name: replication, containerPort: 6040 }
            - { name: rest, containerPort: 6041 }
          # The probes are commands, so that they follow the TLS settings. Replaying a long WAL may take an hour.
          startupProbe:
            exec:
              command: [/usr/local/taos/bin/entrypoint.sh, probe, healthy]
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          # Not `ready`: a restart does not help a dnode that has lost its majority.
          livenessProbe:
            exec:
              command: [/usr/local/taos/bin/entrypoint.sh, probe, healthy]
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [/usr/local/taos/bin/entrypoint.sh, probe, ready]
            periodSeconds: 10
            timeoutSeconds: 5
          # A ready pod may still be catching up, so the next one waits until it is safe to stop. Without an answer, it stops at once.
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - |
                    ask() {
                      timeout 15 /usr/local/taos/bin/entrypoint.sh taos -h "$TAOS_FQDN" -p \
                        -s "show cluster maintenance '$TAOS_FQDN:6030'" <<<"$TDNODE_ROOT_PASSWORD"
                    }
                    while ((SECONDS < 105)) && ask | grep -F '| wait '; do sleep 2; done
          resources:
            requests: { cpu: '1', memory: 2Gi }
            limits: { cpu: '2', memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /var/lib/taos }
            - { name: logs, mountPath: /var/log/taos }
            - { name: tls, mountPath: /etc/taos/tls, readOnly: true }
      volumes:
        - name: tls
          secret: { secretName: tdnode-tls, optional: true, defaultMode: 288 } # 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
    # logDir also records the cluster, so that tdnode-0 does not found another on an empty data volume.
    - metadata:
        name: logs
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 5Gi
