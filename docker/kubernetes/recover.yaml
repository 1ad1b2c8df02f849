# Runs "webhook database recover" with the nodes' secrets (see docs/container-restore.md). Set the image to the nodes' image, and
# copy their Webhook__Delivery__* and Webhook__Persistence__* variables. Remove the options for missing or empty files.
apiVersion: batch/v1
kind: Job
metadata:
  name: webhook-recover
spec:
  backoffLimit: 0
  template:
    # No "app: webhook" label, or the services would send requests to this pod.
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: recover
          image: webhook-actors:0.23.0
          args: [database, recover, --import, "-", --audit, /restore/audit.json, --erase, /restore/learners.txt]
          # "kubectl attach" passes the export, which can exceed a Secret's limit of 1 MiB.
          stdin: true
          stdinOnce: true
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 2Gi }
          env:
            - { name: Webhook__Persistence__Provider, value: PostgreSQL.15 }
            - { name: Webhook__Persistence__Retention, value: 7.00:00:00 }
            - { name: Webhook__Secrets__CertificatePath, value: /etc/webhook/certificates/secrets.pfx }
            - { name: Webhook__SettingsPath, value: /etc/webhook/settings }
          volumeMounts:
            - { name: settings, mountPath: /etc/webhook/settings, readOnly: true }
            - { name: certificates, mountPath: /etc/webhook/certificates, readOnly: true }
            - { name: restore, mountPath: /restore, readOnly: true }
      volumes:
        - name: settings
          secret:
            secretName: webhook
            # Omits the API key hashes, which are invalid without their names and roles.
            items: [{ key: Webhook__Persistence__ConnectionString, path: Webhook__Persistence__ConnectionString }]
        - name: certificates
          secret: { secretName: webhook-certificates }
        - name: restore
          secret: { secretName: webhook-restore, optional: true }
