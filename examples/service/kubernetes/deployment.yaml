# The replicas. Their state is in memory, and survives as long as one replica runs. Apply this file or statefulset.yaml, not both.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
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
        seccompProfile: { type: RuntimeDefault }
      # Without matchLabelKeys the scheduler also counts the old release's pods, and often puts two new ones on one machine.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: { app: shop }
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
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
            - { name: MOSAIK_IN_MEMORY, value: 'true' }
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
