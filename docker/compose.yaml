# For trials only: three nodes, PostgreSQL, a sample endpoint and a sample sender.
#   cp docker/.env.example docker/.env     then fill in every variable
#   docker compose --file docker/compose.yaml up --build --wait
name: webhook-actors

x-node: &node
  image: webhook-actors
  # A node exits when it is downed or frozen for too long, and rejoins after a restart.
  restart: unless-stopped
  # A graceful shutdown takes up to 90 seconds.
  stop_grace_period: 105s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, dotnet, /app/Webhook.Cluster.dll, health]
    interval: 10s
    timeout: 15s
    # After a crash of all nodes, a cluster takes up to a minute to form.
    start_period: 120s
  depends_on:
    postgres:
      condition: service_healthy

x-node-environment: &node-environment
  Webhook__Http__Url: http://0.0.0.0:8080
  Webhook__Remoting__HostName: 0.0.0.0
  Webhook__Remoting__Port: "4053"
  # For trials only: every container on this network can read and send events. In production, set Remoting:Tls.
  Webhook__Remoting__AllowPlaintext: "true"
  # Every node is a seed node, so any of them can bootstrap the cluster or rejoin while another is down.
  Webhook__Cluster__SeedNodes__0: akka.tcp://webhook@node-1:4053
  Webhook__Cluster__SeedNodes__1: akka.tcp://webhook@node-2:4053
  Webhook__Cluster__SeedNodes__2: akka.tcp://webhook@node-3:4053
  Webhook__Persistence__Provider: PostgreSQL.15
  # For trials only: this database has no certificate. In production, remove SSL Mode, so that nodes verify the server.
  Webhook__Persistence__ConnectionString: Host=postgres;Database=webhook;Username=webhook;SSL Mode=Disable;Password=${POSTGRES_PASSWORD:?set it in docker/.env}
  # For trials only: a copy of the database can decrypt its secrets. In production, set Secrets:CertificatePath.
  Webhook__Secrets__AllowUnencryptedKeys: "true"
  Webhook__ApiKeys__0__Name: operations
  Webhook__ApiKeys__0__Key: ${OPERATOR_KEY:?set it in docker/.env}
  Webhook__ApiKeys__0__Role: operator
  Webhook__ApiKeys__1__Name: lessons
  Webhook__ApiKeys__1__Key: ${SENDER_KEY:?set it in docker/.env}
  Webhook__ApiKeys__1__Role: sender
  # For the sample endpoint only: it uses plain HTTP on this private network.
  Webhook__Delivery__AllowHttp: "true"
  Webhook__Delivery__AllowedNetworks__0: 10.213.0.0/24
  # Shortened so that retries are easy to watch. The default is five minutes.
  Webhook__Delivery__Interval: "00:00:10"

services:
  postgres:
    image: postgres:17
    restart: unless-stopped
    # Allows a clean shutdown, which avoids crash recovery at the next start.
    stop_grace_period: 60s
    environment:
      POSTGRES_USER: webhook
      POSTGRES_DB: webhook
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set it in docker/.env}
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck:
      # Over TCP, because the temporary server of the first start already responds on the Unix socket.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=webhook, --dbname=webhook]
      interval: 5s
      timeout: 3s
      retries: 12

  node-1:
    <<: *node
    # Only this service builds the image, because parallel builds with the same tag fail.
    build:
      context: ..
      dockerfile: docker/Dockerfile
    # The image is in no registry. With "build", every "run" and "up" would rebuild it, and could upgrade during a restore.
    pull_policy: never
    ports: ["127.0.0.1:8081:8080"]
    environment:
      <<: *node-environment
      Webhook__Remoting__PublicHostName: node-1
      Webhook__Http__PublicUrl: http://127.0.0.1:8081

  node-2:
    <<: *node
    # node-1 builds the image, which is not in any registry.
    pull_policy: never
    ports: ["127.0.0.1:8082:8080"]
    environment:
      <<: *node-environment
      Webhook__Remoting__PublicHostName: node-2
      Webhook__Http__PublicUrl: http://127.0.0.1:8082

  node-3:
    <<: *node
    pull_policy: never
    ports: ["127.0.0.1:8083:8080"]
    environment:
      <<: *node-environment
      Webhook__Remoting__PublicHostName: node-3
      Webhook__Http__PublicUrl: http://127.0.0.1:8083

  endpoint:
    image: webhook-actors
    pull_policy: never
    restart: unless-stopped
    read_only: true
    # The image's health check is for nodes. This one always passes: with "disable: true", "up --wait" fails in Compose 2.
    healthcheck: &always-healthy
      test: [CMD, dotnet, --list-runtimes]
      interval: 10s
    # Every tenth POST fails, to demonstrate retries.
    command: [sample, endpoint, --listen, "http://0.0.0.0:9000", --fail-every, "10"]
    depends_on:
      node-1:
        condition: service_started

  sender:
    image: webhook-actors
    pull_policy: never
    restart: unless-stopped
    read_only: true
    healthcheck: *always-healthy
    environment:
      # Creating the sample subscription requires an operator key.
      WEBHOOK_KEY: ${OPERATOR_KEY:?set it in docker/.env}
    command:
      - sample
      - sender
      - --url=http://node-1:8080
      - --callback-url=http://endpoint:9000/sample
      - --contact-point=node-1:4053
      - --contact-point=node-2:4053
      - --contact-point=node-3:4053
      - --host-name=0.0.0.0
      - --public-host-name=sender
    depends_on:
      node-1:
        condition: service_healthy

  # The CLI, for "docker compose run". The profile keeps "up" from starting it.
  webhook:
    image: webhook-actors
    pull_policy: never
    profiles: [commands]
    read_only: true
    healthcheck: { disable: true }
    environment:
      WEBHOOK_URL: http://node-1:8080
      WEBHOOK_KEY: ${OPERATOR_KEY:?set it in docker/.env}

volumes:
  postgres:

networks:
  default:
    ipam:
      config:
        - subnet: 10.213.0.0/24
