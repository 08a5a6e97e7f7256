# Each `kubectl create -f job.yaml` runs the script once.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: shop-send-mail-
spec:
  backoffLimit: 0 # a retry could add the mail twice
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: { app: shop-send-mail }
    spec:
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: shop-send-mail
          image: shop:1.0.0
          command: [node, send-mail.ts, hello]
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
