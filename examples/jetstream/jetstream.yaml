# Three NATS servers, with the program in this folder as their only client.
system: jetstream
about: NATS JetStream under a workload program
promise:
  consistency: none
  note: the workload program asserts what JetStream promises of its streams and consumers
vars:
  features: ""  # such as limits,mirror; if it is empty, each seed chooses about half of them
ports: {client: 4222, route: 6222, http: 8222}
processes:
  nats:
    binary: nats-server
    package: github.com/nats-io/nats-server/v2  # for a simulation
    tags: [enable_antithesis_sdk]               # the server's own assertions
    args: [-c, "{{.Data}}/nats.conf"]
    files:
      # Without sync_interval, a power cut may lose acknowledged messages by design.
      nats.conf: |
        server_name: {{.ID}}
        listen: {{.Listen "client"}}
        http: {{.Listen "http"}}
        jetstream {store_dir: {{quote .Data}}, sync_interval: always}
        cluster {
          name: senkei
          listen: {{.Listen "route"}}
          advertise: {{quote (.Addr "route" .ID)}}
          no_advertise: true
          routes: [{{range .Others}}{{quote (print "nats-route://" ($.Addr "route" .))}}, {{end}}]
        }
ready:
  - {http: "GET /healthz?js-enabled-only=true", port: http}
leader: {http: GET /jsz, port: http, leader: meta_cluster.leader}
times: {hold: 3s, interval: 6s, recover: 4m}
workload:
  package: .
  args: ["-features={{.Vars.features}}"]
