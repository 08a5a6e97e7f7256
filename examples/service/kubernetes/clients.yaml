# The web pods and the worker are clients. They keep no data, so they may scale freely.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-web
spec:
  replicas: 2
  selector:
    matchLabels: { app: shop-web }
  template:
    metadata:
      labels: { app: shop-web }
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: shop-web
          image: shop:1.0.0
          command: [node, server.ts]
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          env:
            - { name: MOSAIK_BOOTSTRAP, value: 'shop-peers:4001' }
            - { name: MOSAIK_CLIENT, value: 'true' }
            - name: MOSAIK_NETWORK_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: network-secret }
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
          lifecycle:
            preStop:
              exec: { command: [sleep, '5'] } # until the load balancers have dropped this pod
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-worker
spec:
  replicas: 1
  selector:
    matchLabels: { app: shop-worker }
  template:
    metadata:
      labels: { app: shop-worker }
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: shop-worker
          image: shop:1.0.0
          command: [node, worker.ts]
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          env:
            - { name: MOSAIK_BOOTSTRAP, value: 'shop-peers:4001' }
            - name: MOSAIK_NETWORK_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: network-secret }
            - { name: HEALTH_PORT, value: '9090' }
          ports:
            - { name: health, containerPort: 9090 }
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 1
            failureThreshold: 5 # longer than an election
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            timeoutSeconds: 5
