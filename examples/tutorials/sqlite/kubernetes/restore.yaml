# A patch for the StatefulSet, which starts the replicas from a backup. Only then do they depend on the backups' volume.
spec:
  replicas: 3
  template:
    spec:
      containers:
        - name: shop
          env:
            - { name: SQL_RESTORE, value: /backups/shop-2031-05-04-0600.db } # put your file here
          volumeMounts:
            - { name: backups, mountPath: /backups, readOnly: true }
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: shop-backups, readOnly: true }
