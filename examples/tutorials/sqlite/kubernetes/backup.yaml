# Choose a storage class that does not share the fate of the replicas' volumes, such as a file share in another place.
# User 1000 must be able to write to the share. By default, Kubernetes ignores `fsGroup` for a ReadWriteMany volume.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: shop-backups
spec:
  accessModes: [ReadWriteMany] # a restore may run on another host
  resources:
    requests: { storage: 100Gi } # for the 32 backups that are kept
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: shop-backup
spec:
  schedule: '0 */6 * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 3600
      template:
        metadata:
          labels: { app: shop-backup }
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
            - name: backup
              image: shop:1.0.0
              workingDir: /backups
              command:
                - sh
                - -ec # the first command that fails ends the job, before anything is deleted
                - |
                  mosaik backup "shop-$(date -u +%Y-%m-%d-%H%M).gz"
                  find . -maxdepth 1 -name 'shop-*' -mtime +7 -delete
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
                - name: MOSAIK_CLI_GROUP_SECRET # stands for --group-secret. With the read key, this job cannot change the data
                  valueFrom:
                    secretKeyRef: { name: shop, key: sql-read-key }
              volumeMounts:
                - { name: backups, mountPath: /backups }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: shop-backups }
