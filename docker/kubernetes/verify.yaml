# Runs "webhook database verify" with the nodes' secrets. Set the image to the version that should read the database.
apiVersion: batch/v1
kind: Job
metadata:
  name: webhook-verify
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
        - name: verify
          image: webhook-actors:0.23.0
          args: [database, verify]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 2Gi }
          env:
            - { name: Webhook__Persistence__Provider, value: PostgreSQL.15 }
            - { name: Webhook__Secrets__CertificatePath, value: /etc/webhook/certificates/secrets.pfx }
            - { name: Webhook__SettingsPath, value: /etc/webhook/settings }
          volumeMounts:
            - { name: settings, mountPath: /etc/webhook/settings, readOnly: true }
            - { name: certificates, mountPath: /etc/webhook/certificates, readOnly: true }
      volumes:
        - name: settings
          secret:
            secretName: webhook
            # Omits the API key hashes, which are invalid without their names and roles.
            items: [{ key: Webhook__Persistence__ConnectionString, path: Webhook__Persistence__ConnectionString }]
        - name: certificates
          secret: { secretName: webhook-certificates }
