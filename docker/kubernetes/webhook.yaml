# Three nodes; PostgreSQL is not included. Apply a filled-in copy of secret.yaml, and create the secret webhook-certificates
# with the database's CA certificate as database.pem (see docs/containers.md):
#   webhook certificates create certificates --name node sender secrets
#   kubectl create secret generic webhook-certificates --from-file=certificates/authority.pem \
#     --from-file=certificates/node.pfx --from-file=certificates/secrets.pfx --from-file=certificates/database.pem
apiVersion: v1
kind: Service
metadata:
  name: webhook
  labels: { app: webhook }
spec:
  # Headless, so that each pod gets a stable DNS name to use as its cluster address.
  clusterIP: None
  # Nodes must find each other before they are ready, and senders must still reach a node that is shutting down.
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
    # Sticky sessions: the state of an open dashboard page is held in one node's memory.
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
    # Remoting gives access to events, so allow only nodes and labeled sender pods (from any namespace).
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
  # Keeps two nodes running, so that the cluster survives a crash during maintenance.
  maxUnavailable: 1
  # Otherwise an unready pod would block its machine from being drained.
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
  # Nodes coordinate their own startup, and an unhealthy pod must not block the others.
  podManagementPolicy: Parallel
  # Gives each node time to take shards back before a rolling update replaces the next pod.
  minReadySeconds: 10
  selector:
    matchLabels: { app: webhook }
  template:
    metadata:
      labels: { app: webhook }
    spec:
      # A graceful shutdown takes up to 90 seconds.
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
          image: webhook-actors:0.23.0
          ports:
            - { name: remoting, containerPort: 4053 }
            - { name: http, containerPort: 8080 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            # A busy node uses about 1 GiB. Pods that exceed their request are the first to be evicted.
            requests: { cpu: 500m, memory: 1280Mi }
            limits: { memory: 2Gi }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: Webhook__Http__Url, value: "http://*:8080" }
            # If your pods' names have only IPv6 addresses, replace the next setting with these two (see docs/production.md#ipv6):
            # - { name: Webhook__Remoting__HostName, value: "::" }
            # - { name: Webhook__Remoting__ResolveToIPv6, value: "true" }
            - { name: Webhook__Remoting__HostName, value: 0.0.0.0 }
            - { name: Webhook__Remoting__Port, value: "4053" }
            # Fully qualified, because senders in other namespaces must use exactly this name.
            - { name: Webhook__Remoting__PublicHostName, value: $(POD_NAME).webhook.$(POD_NAMESPACE).svc.cluster.local }
            # Every node is a seed node, so any of them can bootstrap the cluster or rejoin while another is down.
            - { name: Webhook__Cluster__SeedNodes__0, value: "akka.ssl.tcp://webhook@webhook-0.webhook.$(POD_NAMESPACE).svc.cluster.local:4053" }
            - { name: Webhook__Cluster__SeedNodes__1, value: "akka.ssl.tcp://webhook@webhook-1.webhook.$(POD_NAMESPACE).svc.cluster.local:4053" }
            - { name: Webhook__Cluster__SeedNodes__2, value: "akka.ssl.tcp://webhook@webhook-2.webhook.$(POD_NAMESPACE).svc.cluster.local:4053" }
            - { name: Webhook__Remoting__Tls__CertificatePath, value: /etc/webhook/certificates/node.pfx }
            - { name: Webhook__Remoting__Tls__AuthorityPath, value: /etc/webhook/certificates/authority.pem }
            - { name: Webhook__Secrets__CertificatePath, value: /etc/webhook/certificates/secrets.pfx }
            # A node blocks its own addresses and /64. If other pods or services have global addresses, list their networks:
            # - { name: Webhook__Delivery__BlockedNetworks__0, value: "YOUR-NETWORK/56" }
            - { name: Webhook__Persistence__Provider, value: PostgreSQL.15 }
            # Keeps delivered events replayable after a long weekend.
            - { name: Webhook__Persistence__Retention, value: 7.00:00:00 }
            - { name: Webhook__ApiKeys__0__Name, value: operations }
            - { name: Webhook__ApiKeys__0__Role, value: operator }
            - { name: Webhook__ApiKeys__1__Name, value: lessons }
            - { name: Webhook__ApiKeys__1__Role, value: sender }
            - { name: Webhook__ApiKeys__2__Name, value: prometheus }
            - { name: Webhook__ApiKeys__2__Role, value: reader }
            # Holds the connection string and the API key hashes.
            - { name: Webhook__SettingsPath, value: /etc/webhook/settings }
          volumeMounts:
            - { name: settings, mountPath: /etc/webhook/settings, readOnly: true }
            - { name: certificates, mountPath: /etc/webhook/certificates, readOnly: true }
          # Restarts a node whose actor system has not started within two minutes.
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
          # timeoutSeconds must exceed the 3-second timeout of the database health check.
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
