# 1 senkei nodes, written by "senkei compose". Run "make build" first, then
#   docker-compose up -d --build    and    curl http://127.0.0.1:8001/status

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
      - --peers=node1=node1:7000
      - --peer-listen=0.0.0.0:7000
      - --client-listen=0.0.0.0:8080
      - --advertise=127.0.0.1:8001
      - --data=/data
    ports:
      - "127.0.0.1:8001:8080"
    volumes:
      - node1:/data

volumes:
  node1: {}
