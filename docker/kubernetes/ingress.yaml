# Exposes the dashboard and the API through Traefik. Set the host and the TLS secret, and add
# Traefik's network to webhook.yaml as Webhook__Http__TrustedProxies__0.
# For HSTS, which nodes don't send, add a headers middleware with stsSeconds. That binds the whole host name.
# With the Gateway API, use an HTTPRoute to the service webhook-http instead, with sessionPersistence.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: webhook
  labels: { app: webhook }
spec:
  ingressClassName: traefik
  tls:
    - { hosts: [webhooks.example.com], secretName: webhook-tls }
  rules:
    - host: webhooks.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: webhook-http, port: { name: http } }
