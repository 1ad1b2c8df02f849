# Three nodes. PostgreSQL is yours. First fill in and apply secret.yaml, and make the secret webhook-certificates:
#   webhook certificates create certificates --name node sender secrets
#   kubectl create secret generic webhook-certificates \
#     --from-file=certificates/authority.pem --from-file=certificates/node.pfx --from-file=certificates/secrets.pfx
apiVersion: v1
kind: Service
metadata:
  name: webhook
  labels: { app: webhook }
spec:
  # Headless: each node has a name of its own, which is its address in the cluster.
  clusterIP: None
  # Nodes must find each other before they are ready, and senders one that is about to leave.
  publishNotReadyAddresses: true
  selector: { app: webhook }
  ports:
    - { name: remoting, port: 4053, targetPort: remoting }
---
apiVersion: v1
kind: Service
metadata:
  name: webhook-http
  labels: { app: webhook }
  annotations:
    # An open page lives in the memory of one node; a browser's next connection must lead there. Traefik does so by a cookie.
    traefik.ingress.kubernetes.io/service.sticky.cookie: "true"
    traefik.ingress.kubernetes.io/service.sticky.cookie.name: webhook-node
spec:
  sessionAffinity: ClientIP
  selector: { app: webhook }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: webhook
  labels: { app: webhook }
spec:
  podSelector:
    matchLabels: { app: webhook }
  policyTypes: [Ingress]
  ingress:
    # Who reaches remoting can read events: the nodes do, and senders, whose pods have this label in any namespace.
    - ports: [{ port: remoting }]
      from:
        - podSelector:
            matchLabels: { app: webhook }
        - namespaceSelector: {}
          podSelector:
            matchLabels: { webhook-sender: "true" }
    - ports: [{ port: http }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: webhook
  labels: { app: webhook }
spec:
  # The majority decides after a partition, so two of three stay.
  maxUnavailable: 1
  # A node that is not ready holds nothing back: without this, a machine with one could never be drained.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: webhook }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: webhook
  labels: { app: webhook }
spec:
  replicas: 3
  serviceName: webhook
  # Nodes wait for each other by themselves; a sick one must not keep the others from starting.
  podManagementPolicy: Parallel
  # One after the other in a rolling update, webhook-0 last; each has time to take its shards back.
  minReadySeconds: 10
  selector:
    matchLabels: { app: webhook }
  template:
    metadata:
      labels: { app: webhook }
    spec:
      # Above the 90 seconds that a node takes at most to hand over.
      terminationGracePeriodSeconds: 105
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: webhook }
      containers:
        - name: node
          image: webhook-actors:0.6.0
          ports:
            - { name: remoting, containerPort: 4053 }
            - { name: http, containerPort: 8080 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 2Gi }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: Webhook__Http__Url, value: "http://0.0.0.0:8080" }
            - { name: Webhook__Remoting__HostName, value: 0.0.0.0 }
            - { name: Webhook__Remoting__Port, value: "4053" }
            # The full name, so that senders in other namespaces reach a node by the address it goes by.
            - { name: Webhook__Remoting__PublicHostName, value: $(POD_NAME).webhook.$(POD_NAMESPACE).svc.cluster.local }
            # Each node lists all, so that any of them can found the cluster, and come back while another is away.
            - { name: Webhook__Cluster__SeedNodes__0, value: "akka.ssl.tcp://webhook@webhook-0.webhook.$(POD_NAMESPACE).svc.cluster.local:4053" }
            - { name: Webhook__Cluster__SeedNodes__1, value: "akka.ssl.tcp://webhook@webhook-1.webhook.$(POD_NAMESPACE).svc.cluster.local:4053" }
            - { name: Webhook__Cluster__SeedNodes__2, value: "akka.ssl.tcp://webhook@webhook-2.webhook.$(POD_NAMESPACE).svc.cluster.local:4053" }
            - { name: Webhook__Remoting__Tls__CertificatePath, value: /etc/webhook/certificates/node.pfx }
            - { name: Webhook__Remoting__Tls__AuthorityPath, value: /etc/webhook/certificates/authority.pem }
            - { name: Webhook__Secrets__CertificatePath, value: /etc/webhook/certificates/secrets.pfx }
            - { name: Webhook__Persistence__Provider, value: PostgreSQL.15 }
            # So that a long weekend does no harm.
            - { name: Webhook__Persistence__Retention, value: 7.00:00:00 }
            - { name: Webhook__ApiKeys__0__Name, value: operations }
            - { name: Webhook__ApiKeys__0__Role, value: operator }
            - { name: Webhook__ApiKeys__1__Name, value: lessons }
            - { name: Webhook__ApiKeys__1__Role, value: sender }
            - { name: Webhook__ApiKeys__2__Name, value: prometheus }
            - { name: Webhook__ApiKeys__2__Role, value: reader }
            # The connection string and the keys.
            - { name: Webhook__SettingsPath, value: /etc/webhook/settings }
          volumeMounts:
            - { name: settings, mountPath: /etc/webhook/settings, readOnly: true }
            - { name: certificates, mountPath: /etc/webhook/certificates, readOnly: true }
          # A node whose actor system does not come up within two minutes is started again.
          startupProbe:
            httpGet: { path: /healthz/live, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 24
          livenessProbe:
            httpGet: { path: /healthz/live, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # A probe of the database may take 3 seconds before it counts as failed.
          readinessProbe:
            httpGet: { path: /healthz/ready, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
      volumes:
        - name: settings
          secret: { secretName: webhook }
        - name: certificates
          secret: { secretName: webhook-certificates }
