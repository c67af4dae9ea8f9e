services:
  init:
    build: .
    command: [init]
    volumes: [./seed:/seed, shared:/shared]
  db_1:
    build: .
    command: [serve]
    hostname: first
    ports: ["8000:8000"]
    volumes: ["shared:/shared:ro", ./conf/store.conf:/etc/store/store.conf, ./data:/data]
    healthcheck: {test: [CMD, /server, health], interval: 1s, retries: 60}
    depends_on: {init: {condition: service_completed_successfully}}
  db_2:
    build: .
    command: [serve]
    expose: [8000]
    volumes: ["shared:/shared:ro", "./conf:/etc/store:ro"]
    depends_on: {db_1: {condition: service_healthy}}
volumes:
  shared:
