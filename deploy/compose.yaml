# Three members on one machine: docker compose -f deploy/compose.yaml up --wait
# The client ports are published on 127.0.0.1. A member whose volume was deleted rejoins by itself.
name: tidemark

x-member: &member
  image: ${TIDEMARK_IMAGE:-tidemark:latest}
  user: "10001"
  read_only: true
  restart: on-failure
  mem_limit: 512m
  environment:
    ETCD_AUTOPILOT: "true"
    ETCD_DATA_DIR: /var/lib/etcd/data
    ETCD_INITIAL_CLUSTER: n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  healthcheck:
    test: [CMD, /opt/tidemark/bin/healthy]
    interval: 5s
    start_period: 30s

services:
  n1:
    <<: *member
    command: [etcd, --name=n1, --initial-advertise-peer-urls=http://n1:2380, --advertise-client-urls=http://n1:2379]
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["n1:/var/lib/etcd"]
  n2:
    <<: *member
    command: [etcd, --name=n2, --initial-advertise-peer-urls=http://n2:2380, --advertise-client-urls=http://n2:2379]
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["n2:/var/lib/etcd"]
  n3:
    <<: *member
    command: [etcd, --name=n3, --initial-advertise-peer-urls=http://n3:2380, --advertise-client-urls=http://n3:2379]
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["n3:/var/lib/etcd"]

volumes:
  n1:
  n2:
  n3:
