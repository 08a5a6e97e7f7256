# The continuous backup. Apply it together with backup.yaml, which has the claim `shop-backups`.
# Choose a storage class that does not share the fate of the replicas' volumes, such as a file share in another place.
# User 1000 must be able to write to the share. By default, Kubernetes ignores `fsGroup` for a ReadWriteMany volume.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: shop-archive
spec:
  accessModes: [ReadWriteMany] # the pod can then move to another host without waiting for its volume
  resources:
    requests: { storage: 100Gi } # for nine compressed copies of the data, and the writes of eight days
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-archiver
spec:
  replicas: 1
  strategy: { type: Recreate } # only one process can write the directory
  selector:
    matchLabels: { app: shop-archiver }
  template:
    metadata:
      labels: { app: shop-archiver }
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: archiver
          image: shop:1.0.0
          workingDir: /backups
          command: [mosaik, backup, /archive, --follow, --keep, 7d]
          resources:
            requests: { cpu: 250m, memory: 1Gi } # also for `mosaik history` in this container
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          env:
            - { name: MOSAIK_BOOTSTRAP, value: 'shop-peers:4001' }
            - name: MOSAIK_NETWORK_SECRET
              valueFrom:
                secretKeyRef: { name: shop, key: network-secret }
            - name: MOSAIK_CLI_GROUP_SECRET # stands for --group-secret. With the read key, this pod cannot change the data
              valueFrom:
                secretKeyRef: { name: shop, key: sql-read-key }
          volumeMounts:
            - { name: backups, mountPath: /backups } # `mosaik history` writes its file here, where restore.yaml finds it
            - { name: archive, mountPath: /archive }
            - { name: scratch, mountPath: /tmp } # `mosaik history` rebuilds the database here
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: shop-backups }
        - name: archive
          persistentVolumeClaim: { claimName: shop-archive }
        - { name: scratch, emptyDir: {} }
