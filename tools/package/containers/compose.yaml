# Three GraphDB nodes on one machine (docs/operating/containers.md).
#
#   GRAPHDB_ADMIN_PASSWORD=... docker compose up --wait
name: graphdb

x-node: &node
  image: graphdb:@VERSION@
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # The sizes of the caches follow this limit. Without it, each node would plan with all the memory.
  mem_limit: ${GRAPHDB_MEMORY:-2g}
  healthcheck:
    test: [CMD, graphdb-probe, ready]
    interval: 2s
    timeout: 5s
    start_period: 2m

x-environment: &environment
  GRAPHDB_PEERS: node1,node2,node3
  TMPDIR: /var/tmp
  # Compose reads this file for every command, but only the first start needs the password.
  GRAPHDB_ADMIN_PASSWORD: ${GRAPHDB_ADMIN_PASSWORD:-}
  GRAPHDB_ADMIN_PASSWORD_REQUIRED: "true"
  # With `statement`, a duplicate fails at its statement, as Spring Data and neomodel expect.
  GRAPHDB__TXN__CHECK_CONSTRAINTS: ${GRAPHDB__TXN__CHECK_CONSTRAINTS:-commit}

services:
  node1:
    <<: *node
    hostname: node1
    environment:
      <<: *environment
      GRAPHDB__BOLT__ADVERTISED_ADDR: 127.0.0.1:7687
    ports: ["127.0.0.1:7687:7687", "127.0.0.1:9000:9000", "127.0.0.1:9464:9464"]
    volumes: ["node1:/var/lib/graphdb", "scratch1:/var/tmp"]
  node2:
    <<: *node
    hostname: node2
    environment:
      <<: *environment
      GRAPHDB__BOLT__ADVERTISED_ADDR: 127.0.0.1:7688
    ports: ["127.0.0.1:7688:7687", "127.0.0.1:9001:9000", "127.0.0.1:9465:9464"]
    volumes: ["node2:/var/lib/graphdb", "scratch2:/var/tmp"]
  node3:
    <<: *node
    hostname: node3
    environment:
      <<: *environment
      GRAPHDB__BOLT__ADVERTISED_ADDR: 127.0.0.1:7689
    ports: ["127.0.0.1:7689:7687", "127.0.0.1:9002:9000", "127.0.0.1:9466:9464"]
    volumes: ["node3:/var/lib/graphdb", "scratch3:/var/tmp"]

volumes:
  node1:
  node2:
  node3:
  # For temporary files. A tmpfs would count towards the memory limit.
  scratch1:
  scratch2:
  scratch3:
