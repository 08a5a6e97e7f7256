# The replicas. Their state is on disks, and survives a restart of all replicas. Apply this file or deployment.yaml, not both.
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
      # A release stops each pod before it starts the next, so the scheduler must count the pods of both releases.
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
          command: [mosaik, serve, shop, --metrics, ':9090']
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 512Mi } # the collections may take a quarter of what exceeds 128 MiB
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
          ports:
            - { name: health, containerPort: 9090 }
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 1
            failureThreshold: 5 # longer than an election
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi } # at least three times the 96 MiB of data, plus 320 MiB
