# Three identical nodes in containers on one machine, with HTTPS on 127.0.0.1:8080, 8081 and 8082.
#   docker compose up --build --detach
#   docker compose exec node-0 failover status
# The first start generates the credentials. Clients need the CA certificate and a token:
#   docker compose exec node-0 cat /etc/failover/tls/ca.crt /etc/failover/tokens
# This survives the loss of a process, not of the machine.

x-node: &node
  image: failover-node:0.5.0
  # init builds the image; it is not published to a registry.
  pull_policy: never
  # Unlike on-failure, this also starts the nodes after a reboot.
  restart: unless-stopped
  # Long enough to hand over all primary roles, and to run become-standby.
  stop_grace_period: 90s
  # The nodes never wait for each other, because the first start needs all of them.
  depends_on: { init: { condition: service_completed_successfully } }

services:
  init:
    image: failover-node:0.5.0
    build: { context: ../.., dockerfile: deploy/containers/Dockerfile }
    # New volumes belong to root.
    user: root
    network_mode: none
    entrypoint:
      - sh
      - -ec
      - |
        test -e /credentials/ca.key || failover init --out /credentials node-0=172.30.83.10 node-1=172.30.83.11 node-2=172.30.83.12
        chown -R 1654 /credentials/node-?
    volumes:
      - credentials:/credentials
      - node-0-config:/credentials/node-0
      - node-1-config:/credentials/node-1
      - node-2-config:/credentials/node-2

  node-0:
    <<: *node
    environment: { FAILOVER_NODE: node-0, FAILOVER_ADDRESS: 172.30.83.10 }
    networks: { formation: { ipv4_address: 172.30.83.10 } }
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["node-0:/var/lib/failover", "node-0-config:/etc/failover:ro,nocopy"]

  node-1:
    <<: *node
    environment: { FAILOVER_NODE: node-1, FAILOVER_ADDRESS: 172.30.83.11 }
    networks: { formation: { ipv4_address: 172.30.83.11 } }
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node-1:/var/lib/failover", "node-1-config:/etc/failover:ro,nocopy"]

  node-2:
    <<: *node
    environment: { FAILOVER_NODE: node-2, FAILOVER_ADDRESS: 172.30.83.12 }
    networks: { formation: { ipv4_address: 172.30.83.12 } }
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node-2:/var/lib/failover", "node-2-config:/etc/failover:ro,nocopy"]

networks:
  formation:
    ipam:
      config:
        - subnet: 172.30.83.0/24

volumes:
  node-0:
  node-1:
  node-2:
  credentials:
  node-0-config:
  node-1-config:
  node-2-config:
