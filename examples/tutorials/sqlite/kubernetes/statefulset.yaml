# The replicas. Each runs the service, and keeps the database and the queue on its own volume.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  replicas: 3
  serviceName: shop-peers
  podManagementPolicy: Parallel # one replica alone would never become ready
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000 # the image's user
        runAsGroup: 1000
        fsGroup: 1000 # lets that user write to the volume
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # A rollout stops each pod before it starts the next, so the scheduler must count the pods of both versions.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: shop }
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: shop }
      containers:
        - name: shop
          image: shop:1.0.0
          command: [node, server.ts]
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi } # 512 MiB for SQLite, and the rest for the application and the queue
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          env:
            - { name: MOSAIK_BOOTSTRAP, value: 'shop-peers:4001' }
            - { name: MOSAIK_REPLICAS, value: '3' }
            - { name: MOSAIK_DATA_DIR, value: /data }
            - name: MOSAIK_ZONE # Kubernetes 1.35 and later copy this label from the machine to the pod
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            - name: MOSAIK_NETWORK_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: network-secret }
            - name: SQL_KEY
              valueFrom:
                secretKeyRef: { name: shop, key: sql-key }
            - name: MOSAIK_CLI_GROUP_SECRET # lets `kubectl exec shop-0 -- mosaik …` do without --group-secret
              valueFrom:
                secretKeyRef: { name: shop, key: sql-key }
            - { name: HOST, value: 0.0.0.0 } # '::' in an IPv6 cluster
            - { name: HEALTH_PORT, value: '9090' }
          ports:
            - { name: http, containerPort: 3000 }
            - { name: health, containerPort: 9090 }
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 1
            failureThreshold: 5 # longer than an election
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            timeoutSeconds: 5
            failureThreshold: 30 # 5 minutes, so that it ends a read that runs away
            initialDelaySeconds: 3600 # a write that the probe has killed runs again at the next start, and must then finish
          lifecycle:
            preStop:
              exec: { command: [sleep, '5'] } # until the load balancers have dropped this pod
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi } # for a database of up to 3 GiB: see docs/sizing.md
