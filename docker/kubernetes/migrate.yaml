# Runs "webhook database migrate", for nodes with a restricted role. Set the image to the new version, and store the owner's
# connection string once, in the form that secret.yaml shows:
#   kubectl create secret generic webhook-owner --from-file=Webhook__Persistence__ConnectionString=certificates/owner.txt
# The Job does not start until the secret webhook-certificates exists (see webhook.yaml).
apiVersion: batch/v1
kind: Job
metadata:
  name: webhook-migrate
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
        - name: migrate
          image: webhook-actors:0.23.0
          args: [database, migrate]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 2Gi }
          env:
            - { name: Webhook__Persistence__Provider, value: PostgreSQL.15 }
            - { name: Webhook__SettingsPath, value: /etc/webhook/settings }
          volumeMounts:
            - { name: settings, mountPath: /etc/webhook/settings, readOnly: true }
            # Holds the database's CA certificate.
            - { name: certificates, mountPath: /etc/webhook/certificates, readOnly: true }
      volumes:
        - name: settings
          secret: { secretName: webhook-owner }
        - name: certificates
          secret: { secretName: webhook-certificates }
