# A Job that returns the running service to a backup. Apply it only to restore.
apiVersion: batch/v1
kind: Job
metadata:
  name: shop-restore
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: restore
          image: shop:1.0.0
          workingDir: /backups
          command: [mosaik, restore, shop-2031-05-04-0600.gz, --replace] # put your file here
          resources:
            requests: { cpu: '1', memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          env:
            - { name: MOSAIK_BOOTSTRAP, value: 'shop-peers:4001' }
            - name: MOSAIK_NETWORK_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: network-secret }
            - name: MOSAIK_CLI_GROUP_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: sql-key }
          volumeMounts:
            - { name: backups, mountPath: /backups, readOnly: true }
            - { name: scratch, mountPath: /tmp } # takes up to twice the database
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: shop-backups, readOnly: true }
        - { name: scratch, emptyDir: {} }
