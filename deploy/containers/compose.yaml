# Three identical nodes in containers on one machine, with HTTP on 127.0.0.1:8080, 8081 and 8082.
#   docker compose -f deploy/containers/compose.yaml up --build
# This survives the loss of a process, not of the machine.

x-node: &node
  image: failover-node:0.4.0
  # node-0 builds the image; it is not published to a registry.
  pull_policy: never
  # Unlike on-failure, this also starts the nodes after a reboot.
  restart: unless-stopped
  # Long enough to hand over all primary roles, and to run become-standby.
  stop_grace_period: 90s

services:
  node-0:
    <<: *node
    build: { context: ../.., dockerfile: deploy/containers/Dockerfile }
    environment: { FAILOVER_NODE: node-0, FAILOVER_ADDRESS: 172.30.83.10 }
    networks: { formation: { ipv4_address: 172.30.83.10 } }
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["node-0:/var/lib/failover"]

  node-1:
    <<: *node
    environment: { FAILOVER_NODE: node-1, FAILOVER_ADDRESS: 172.30.83.11 }
    networks: { formation: { ipv4_address: 172.30.83.11 } }
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node-1:/var/lib/failover"]

  node-2:
    <<: *node
    environment: { FAILOVER_NODE: node-2, FAILOVER_ADDRESS: 172.30.83.12 }
    networks: { formation: { ipv4_address: 172.30.83.12 } }
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node-2:/var/lib/failover"]

networks:
  formation:
    ipam:
      config:
        - subnet: 172.30.83.0/24

volumes:
  node-0:
  node-1:
  node-2:
