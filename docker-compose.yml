# Escapement with everything that it needs, on one machine. docs/reference/deployment.md has a tour.
#
#   mvn -q -DskipTests package      not in an unpacked distribution, which brings what is built
#   docker compose up -d --build
#
# Only loopback ports are published, and no login has a password: for trying, not for production.
# Variables: PUBLISHED_POSTGRES_PORT and PUBLISHED_KAFKA_PORT; IMAGE_NAME (escapement:local),
# IMAGE_DISTRIBUTION, what the image is made of (escapement/target/escapement-slim), and IMAGE_BASE.
#
# With "--profile observe", Prometheus (PUBLISHED_PROMETHEUS_PORT, 19090) and Grafana with two dashboards
# (PUBLISHED_GRAFANA_PORT, 13000) start too.

x-settings: &settings
  ESCAPEMENT_LEDGER_URL: jdbc:postgresql://postgres:5432/escapement
  ESCAPEMENT_KAFKA_BOOTSTRAP_SERVERS: kafka:9092
  # How many ingest processes, and how many dispatchers, can share the work.
  ESCAPEMENT_TOPICS_PARTITIONS: "6"
  # A part that restarts while a server is away waits for it.
  ESCAPEMENT_START_WAIT: "true"
  # Inside the network of the containers only.
  ESCAPEMENT_HTTP_LISTEN: 0.0.0.0:9464

x-image: &image
  image: ${IMAGE_NAME:-escapement:local}
  # It is in no registry; migrate builds it.
  pull_policy: never
  environment: *settings
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-part: &part
  <<: *image
  depends_on:
    migrate:
      condition: service_completed_successfully
  restart: unless-stopped
  # A dispatcher lets its handlers end for 20 seconds (dispatcher.drain-limit). A Kafka that does
  # not answer adds about 35.
  stop_grace_period: 60s

services:
  postgres:
    image: postgres:18
    command:
      - postgres
      - -c
      - wal_level=logical
      # A slot that nobody reads may hold back this much of the log; then it is given up, and the
      # relay makes a new one.
      - -c
      - max_slot_wal_keep_size=4GB
      # Each part opens up to 20 (ledger.pool).
      - -c
      - max_connections=300
      - -c
      - shared_buffers=256MB
      - -c
      - max_wal_size=4GB
    environment:
      POSTGRES_DB: escapement
      POSTGRES_HOST_AUTH_METHOD: trust
    ports:
      - "127.0.0.1:${PUBLISHED_POSTGRES_PORT:-15432}:5432"
    volumes:
      - postgres:/var/lib/postgresql
    shm_size: 256m
    healthcheck:
      # By TCP: the server that prepares a new volume listens on a socket only.
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "postgres", "-d", "escapement"]
      interval: 2s
      timeout: 3s
      retries: 30
      start_period: 60s
    restart: unless-stopped
    stop_grace_period: 30s

  kafka:
    image: apache/kafka:4.4.0
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_LISTENERS: INSIDE://:9092,OUTSIDE://:19092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:9092,OUTSIDE://127.0.0.1:${PUBLISHED_KAFKA_PORT:-19092}
      KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: 1
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_HEAP_OPTS: -Xms256m -Xmx512m
    ports:
      - "127.0.0.1:${PUBLISHED_KAFKA_PORT:-19092}:19092"
    volumes:
      - kafka:/var/lib/kafka/data
    healthcheck:
      test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/9092"]
      interval: 2s
      timeout: 3s
      retries: 30
      start_period: 60s
    restart: unless-stopped
    stop_grace_period: 30s

  # The schema and the topics, with their partitions and retention; then it ends.
  migrate:
    <<: *image
    # Here only: several builds of one name at once would be in each other's way.
    build:
      context: ${IMAGE_DISTRIBUTION:-escapement/target/escapement-slim}
      args:
        BASE: ${IMAGE_BASE:-eclipse-temurin:25-jre}
    command: [migrate]
    depends_on:
      postgres:
        condition: service_healthy
      kafka:
        condition: service_healthy

  ingest:
    <<: *part
    command: [ingest]
    deploy:
      replicas: 2

  # One leads, the other stands by.
  relay:
    <<: *part
    command: [relay]
    deploy:
      replicas: 2

  dispatcher:
    <<: *part
    command: [dispatch]
    environment:
      <<: *settings
      # Handlers of the demo's kinds, to try it with; your own go into the image's handlers/.
      ESCAPEMENT_CLASSPATH: /opt/escapement/examples/handlers/*
    deploy:
      replicas: 3

  # How full the budgets are, and what happened in each minute.
  views:
    <<: *part
    command: [views]

  prometheus:
    profiles: [observe]
    image: prom/prometheus:v3.13.1
    ports:
      - "127.0.0.1:${PUBLISHED_PROMETHEUS_PORT:-19090}:9090"
    volumes:
      - type: bind
        source: ${IMAGE_DISTRIBUTION:-escapement/target/escapement-slim}/observe
        target: /etc/prometheus
        read_only: true

  grafana:
    profiles: [observe]
    image: grafana/grafana:13.1.1
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/provisioning/dashboards/overview.json
    ports:
      - "127.0.0.1:${PUBLISHED_GRAFANA_PORT:-13000}:3000"
    volumes:
      - type: bind
        source: ${IMAGE_DISTRIBUTION:-escapement/target/escapement-slim}/observe/grafana
        target: /etc/grafana/provisioning
        read_only: true

volumes:
  postgres:
  kafka:
