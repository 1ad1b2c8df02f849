# A patch for webhook.yaml, which mounts the catalog of event types (see docs/event-types.md):
#   kubectl patch statefulset webhook --patch-file docker/kubernetes/event-types.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: webhook
spec:
  template:
    spec:
      containers:
        - name: node
          env:
            - { name: Webhook__EventTypesPath, value: /etc/webhook/event-types }
          volumeMounts:
            # Without subPath, so that changes to the ConfigMap reach running pods.
            - { name: event-types, mountPath: /etc/webhook/event-types, readOnly: true }
      volumes:
        - name: event-types
          # Optional, because a missing catalog must not keep a node from starting.
          configMap: { name: webhook-event-types, optional: true }
