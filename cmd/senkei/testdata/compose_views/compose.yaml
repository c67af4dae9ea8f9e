# Uses as many settings as both Compose and Senkei honour. Each "look" prints what its container sees.
x-service: &service
  build: {context: ., target: store, args: {BASE: "${BASE}", FLAVOUR: plain}}
x-node: &node
  <<: *service
  env_file: node.env
  environment:
    - UNSET
    - EMPTIED=
    - OVERRIDDEN=environment
    - LEVEL=${LEVEL}
    - PRICE=$$5
    - SERVICES=cache1 cache2
    - NAMES=backend cache1 caches nickname ${BASE}-cache fixed

services:
  init:
    <<: *service
    command: [prepare, /out/result, /handover, /named/result, /conf/common.conf]
    volumes: [./frozen/out:/out, ./handover:/handover, named:/named, ./conf:/conf]
  cache1:
    <<: *service
    hostname: nickname
    networks: {default: {aliases: [caches]}}
  cache2:
    <<: *service
    container_name: ${BASE}-cache
    networks: {default: {aliases: [caches]}}
  spare:
    <<: *service
    scale: 0
  db1:
    <<: *node
    hostname: first
    domainname: shop.test
    extra_hosts: ["fixed:127.0.0.9"]
    links: ["cache1:backend"]
    depends_on: &dependencies
      init: {condition: service_completed_successfully}
      cache1: {condition: service_started}
      cache2: {condition: service_started}
    user: "70:70"
    group_add: ["71"]
    working_dir: /conf
    init: true
    command: look "two words"
    shm_size: 8m
    ulimits: {nofile: {soft: 1000, hard: 1000}, core: 0}
    sysctls: {net.core.somaxconn: 777, kernel.msgmax: 4096}
    secrets: [token]
    tmpfs: ["/memory:size=1m,mode=1770"]
    volumes:
      - ./conf:/conf
      - ./db1.conf:/conf/node.conf
      - ./handover:/handover:ro
      - ./seed:/hidden
      - named:/named
      - filled:/filled
  db2:
    <<: *node
    hostname: second
    extra_hosts: ["fixed:127.0.0.8"]
    links: ["cache2:backend"]
    depends_on: *dependencies
    entrypoint: [/server, look]
    read_only: true
    cap_drop: [ALL]
    cap_add: [DAC_OVERRIDE, NET_RAW]
    expose: [61070]
    secrets: [{source: token, target: renamed}]
    volumes:
      - ./conf:/conf
      - ./db2.conf:/conf/node.conf
      - ./frozen:/frozen:ro
      - ./db2.conf:/frozen/node.conf
      - ./db2.conf:/memory/node.conf
      - ./handover:/handover
      - {type: tmpfs, target: /memory, tmpfs: {size: 2097152}}
      - {type: tmpfs, target: /memory-frozen, read_only: true}
      - {type: volume, source: empty, target: /filled, volume: {nocopy: true}}
      - named:/named:ro

volumes: {named: {}, filled: {}, empty: {}}
secrets:
  token: {file: token}
