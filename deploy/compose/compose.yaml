# Three nodes, an S3 store, HAProxy and Prometheus on one machine, to try floeberg or to develop against it.
# docs/kubernetes.md says how to start them. They survive the loss of a node, but not of the machine.
name: floeberg

x-node: &node
  # Without "image", each node has its own tag. Compose builds them at once, which fails if they share one.
  pull_policy: build # no registry has these images
  build:
    context: ../../bin
    dockerfile: ../deploy/container/Containerfile
  depends_on: {s3: {condition: service_healthy}}
  restart: unless-stopped
  stop_grace_period: 40s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # A node that was down for long responds only when it has caught up.
  healthcheck: {test: [CMD, /usr/bin/floeberg, cluster, ready], interval: 5s, start_period: 2m}

x-settings: &settings
  FLOEBERG_HTTP_LISTEN: 0.0.0.0:8181
  FLOEBERG_CLUSTER_LISTEN: 0.0.0.0:8182
  FLOEBERG_GOSSIP_LISTEN: 0.0.0.0:8183
  FLOEBERG_INSECURE_CLUSTER: "true" # their traffic stays on this machine
  FLOEBERG_JOIN: node1:8183,node2:8183,node3:8183
  FLOEBERG_BOOTSTRAP_EXPECT: "3"
  FLOEBERG_BOOTSTRAP_KEY: ${FLOEBERG_KEY:?see docs/kubernetes.md}
  FLOEBERG_WAREHOUSE: s3://lake/warehouse
  FLOEBERG_WAREHOUSE_PURGE_DELAY: 7d
  FLOEBERG_WAREHOUSE_MAINTENANCE: all
  FLOEBERG_S3_ENDPOINT: http://s3:7070
  FLOEBERG_S3_REGION: us-east-1
  FLOEBERG_S3_PATH_STYLE: "true"
  FLOEBERG_S3_ACCESS_KEY_ID: floeberg
  FLOEBERG_S3_SECRET_ACCESS_KEY: &secret ${S3_SECRET_KEY:?see docs/kubernetes.md}

services:
  node1:
    <<: *node
    environment:
      <<: *settings
      FLOEBERG_NODE_ID: node1
      FLOEBERG_HTTP_ADVERTISE: node1:8181
      FLOEBERG_CLUSTER_ADVERTISE: node1:8182
      FLOEBERG_GOSSIP_ADVERTISE: node1:8183
    volumes: ["node1:/var/lib/floeberg"]
  node2:
    <<: *node
    environment:
      <<: *settings
      FLOEBERG_NODE_ID: node2
      FLOEBERG_HTTP_ADVERTISE: node2:8181
      FLOEBERG_CLUSTER_ADVERTISE: node2:8182
      FLOEBERG_GOSSIP_ADVERTISE: node2:8183
    volumes: ["node2:/var/lib/floeberg"]
  node3:
    <<: *node
    environment:
      <<: *settings
      FLOEBERG_NODE_ID: node3
      FLOEBERG_HTTP_ADVERTISE: node3:8181
      FLOEBERG_CLUSTER_ADVERTISE: node3:8182
      FLOEBERG_GOSSIP_ADVERTISE: node3:8183
    volumes: ["node3:/var/lib/floeberg"]

  # A bucket is a directory.
  s3:
    image: versity/versitygw:v1.8.0
    entrypoint: [sh, -c, "mkdir -p /data/lake && exec versitygw --port :7070 --region us-east-1 --health /health posix /data"]
    environment: {ROOT_ACCESS_KEY: floeberg, ROOT_SECRET_KEY: *secret}
    volumes: ["s3:/data"]
    ports: ["127.0.0.1:7070:7070"]
    restart: unless-stopped
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:7070/health"], interval: 5s}

  # The address for clients.
  haproxy:
    image: haproxy:3.2-alpine
    # Names instead of addresses, which change when Docker creates a container again.
    entrypoint:
      - sh
      - -c
      - sed 's/10.0.0.\([123]\):8181/node\1:8181 resolvers default init-addr libc,none/' /etc/haproxy/haproxy.cfg >/tmp/haproxy.cfg && exec haproxy -W -db -f /tmp/haproxy.cfg
    volumes: ["../haproxy/haproxy.cfg:/etc/haproxy/haproxy.cfg:ro"]
    depends_on: [node1, node2, node3]
    ports: ["127.0.0.1:8181:8181"]
    restart: unless-stopped
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8181/ready"], interval: 5s}

  prometheus:
    image: prom/prometheus:v3.5.0
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/floeberg.rules.yml:/etc/prometheus/floeberg.rules.yml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]
    restart: unless-stopped
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/ready"], interval: 5s}

volumes: {node1: , node2: , node3: , s3: , prometheus: }
