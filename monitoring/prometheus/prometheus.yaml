# Scrapes the three nodes of docker/compose.yaml. Put an API key with the reader role in the file reader-key.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: webhook
    authorization:
      credentials_file: reader-key
    static_configs:
      - targets: [node-1:8080, node-2:8080, node-3:8080]

  # If you run relays, list their hosts, with the port of --listen. WebhookRelayDown depends on this job name.
  # - job_name: webhook-relay
  #   static_configs:
  #     - targets: [relay-1:8090]
