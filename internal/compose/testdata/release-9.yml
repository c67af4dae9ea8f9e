# 3 senkei nodes, written by "senkei compose". Run "make build" first, then
#   docker-compose up -d --build    and    curl http://127.0.0.1:8001/status
# The volumes remember the cluster's size. Before you start another number of nodes, delete the data of all:
#   senkei compose --nodes 9 -o - | docker-compose -f - down -v

x-node: &node
  image: senkei/node
  build:
    context: .
    target: node
  user: "65534:65534"
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true

services:
  node1:
    <<: *node
    container_name: node1
    hostname: node1
    command:
      - --id=node1
      - --peers=node1=node1:7000,node2=node2:7000,node3=node3:7000
      - --peer-listen=0.0.0.0:7000
      - --client-listen=0.0.0.0:8080
      - --advertise=127.0.0.1:8001
      - --data=/data
    ports:
      - "127.0.0.1:8001:8080"
    volumes:
      - node1:/data
  node2:
    <<: *node
    container_name: node2
    hostname: node2
    command:
      - --id=node2
      - --peers=node1=node1:7000,node2=node2:7000,node3=node3:7000
      - --peer-listen=0.0.0.0:7000
      - --client-listen=0.0.0.0:8080
      - --advertise=127.0.0.1:8002
      - --data=/data
    ports:
      - "127.0.0.1:8002:8080"
    volumes:
      - node2:/data
  node3:
    <<: *node
    container_name: node3
    hostname: node3
    command:
      - --id=node3
      - --peers=node1=node1:7000,node2=node2:7000,node3=node3:7000
      - --peer-listen=0.0.0.0:7000
      - --client-listen=0.0.0.0:8080
      - --advertise=127.0.0.1:8003
      - --data=/data
    ports:
      - "127.0.0.1:8003:8080"
    volumes:
      - node3:/data

volumes:
  node1: {}
  node2: {}
  node3: {}
