# Redis Cluster: three masters, each with a replica. Every key has the hash tag {bar}, so that the
# first master holds them all (slot 5061), and clients notice its failover. For Redis 7 and newer.
system: redis-cluster
about: Redis Cluster, whose masters agree on the replica that follows one of them
promise:
  consistency: none
  note: replication is asynchronous, so a failover may lose writes that were acknowledged (Redis Cluster specification, "Write safety")
vars: {port: 6379, bus_port: 16379, password: ""}
nodes: 6
ports: {redis: "{{.Vars.port}}", bus: "{{.Vars.bus_port}}"}
processes:
  redis:
    image: redis:7
    binary: redis-server
    args: ["{{.Data}}/redis.conf"]
    files:
      redis.conf: |
        port {{.Port "redis"}}
        bind {{.Bind "redis"}}
        dir {{quote .Data}}
        protected-mode no
        {{if .Vars.password}}requirepass {{quote .Vars.password}}
        masterauth {{quote .Vars.password}}{{end}}
        appendonly yes
        repl-diskless-sync-delay 0
        cluster-enabled yes
        cluster-require-full-coverage no
        cluster-node-timeout 1000
        cluster-port {{.Port "bus"}}
        cluster-announce-ip {{.Host .ID}}
        cluster-announce-port {{.AnnouncedPort "redis" .ID}}
        cluster-announce-bus-port {{.AnnouncedPort "bus" .ID}}
      # What the nodes would agree on, so that nothing needs to be formed: n4 follows n1, and so on.
      nodes.conf: |
        {{range $i, $n := .Nodes -}}
        {{printf "a%039d" $i}} {{$.Host $n}}:{{$.AnnouncedPort "redis" $n}}@{{$.AnnouncedPort "bus" $n}} {{if eq $n $.ID}}myself,{{end}}
        {{- if eq $i 0}}master - 0 0 1 connected 0-5460
        {{- else if eq $i 1}}master - 0 0 2 connected 5461-10922
        {{- else if eq $i 2}}master - 0 0 3 connected 10923-16383
        {{- else if eq $i 3}}slave {{printf "a%039d" 0}} 0 0 1 connected
        {{- else if eq $i 4}}slave {{printf "a%039d" 1}} 0 0 2 connected
        {{- else if eq $i 5}}slave {{printf "a%039d" 2}} 0 0 3 connected
        {{- else}}master - 0 0 0 connected{{end}}
        {{end}}vars currentEpoch 3 lastVoteEpoch 0
ready:
  - {redis: [PING], answers: [{match: PONG, is: ok}]}
form:
  - {on: every, redis: [CLUSTER, INFO], answers: [{match: "cluster_state:ok", is: ok}]}
leader:
  # Of the first slots, as the asked node knows it.
  redis: [CLUSTER, SLOTS]
  leader: "0.2"
times: {hold: 5s, interval: 12s, recover: 60s}
clients:
  of: leader
  password: "{{.Vars.password}}"
  answers:
    # Redis answers these before it carries out a command (processCommand in server.c), and in a script before its
    # first write (script.c). Whatever else it says stays info.
    - {error: "^READONLY", is: fail}              # a replica takes no writes
    - {error: "^LOADING", is: fail}               # it still reads its data
    - {error: "^(NOREPLICAS|MISCONF)", is: fail}  # too few replicas, or a disk that fails: no writes until that is over
    - {error: "^MASTERDOWN", is: fail}            # a replica without its master, which may not serve old data
    - {error: "^OOM", is: fail}                   # no memory for a command that needs more
    - {error: "^(MOVED|ASK|TRYAGAIN)", is: fail}  # the keys belong to another node, or are on their way there
    - {error: "^CLUSTERDOWN", is: fail}           # nobody serves the slot
objects:
  register:
    # As for redis-sentinel: a script that may write is refused by replicas as a whole.
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('GET',KEYS[1])", "1", "{bar}{{.Key}}"]
      answers: [{is: ok, value: .}]
    write:
      redis: [EVAL, "#!lua\nreturn redis.call('SET',KEYS[1],ARGV[1])", "1", "{bar}{{.Key}}", "{{.Value}}"]
      answers: [{match: OK, is: ok}]
    cas:
      redis:
        - EVAL
        - "#!lua\nlocal v=redis.call('GET',KEYS[1]) if (v or '')==ARGV[1] then redis.call('SET',KEYS[1],ARGV[2]) return {1,v} end return {0,v}"
        - "1"
        - "{bar}{{.Key}}"
        - "{{.Expect}}"
        - "{{.Value}}"
      answers:
        - {where: {"0": "1"}, is: ok}
        - {has: "1", is: refused, value: "1"}
        - {lacks: "1", is: absent}  # the key is not there, although a value was expected
  set:
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('SMEMBERS',KEYS[1])", "1", "{bar}{{.Key}}"]
      answers: [{is: ok, value: .}]
    add:
      redis: [EVAL, "#!lua\nreturn redis.call('SADD',KEYS[1],ARGV[1])", "1", "{bar}{{.Key}}", "{{.Value}}"]
      answers: [{match: "^[01]$", is: ok}]
  counter:
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('GET',KEYS[1]) or '0'", "1", "{bar}{{.Key}}"]
      answers: [{is: ok, value: .}]
    add:
      redis: [INCRBY, "{bar}{{.Key}}", "{{.Value}}"]
      answers: [{match: "^-?[0-9]+$", is: ok}]
  list:
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('LRANGE',KEYS[1],0,-1)", "1", "{bar}{{.Key}}"]
      answers: [{is: ok, value: .}]
    append:
      redis: [RPUSH, "{bar}{{.Key}}", "{{.Value}}"]
      answers: [{match: "^[0-9]+$", is: ok}]
  queue:
    enqueue:
      redis: [RPUSH, "{bar}{{.Key}}", "{{.Value}}"]
      answers: [{match: "^[0-9]+$", is: ok}]
    dequeue:
      redis: [LPOP, "{bar}{{.Key}}"]
      answers: [{is: ok, value: .}]
    drain:
      redis: [EVAL, "#!lua\nlocal all=redis.call('LRANGE',KEYS[1],0,-1) redis.call('DEL',KEYS[1]) return all", "1", "{bar}{{.Key}}"]
      answers: [{is: ok, value: .}]
  text:
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('GET',KEYS[1])", "1", "{bar}{{.Key}}"]
      answers: [{is: ok, value: ., as: string}]
    append:
      redis: [APPEND, "{bar}{{.Key}}", "{{.Text}}"]
      answers: [{match: "^[0-9]+$", is: ok}]
  log:
    append:
      redis: [EVAL, "#!lua\nreturn redis.call('RPUSH',KEYS[1],ARGV[1])-1", "1", "{bar}{{.Key}}", "{{.Value}}"]
      answers: [{match: "^[0-9]+$", is: ok, value: .}]
    poll:
      redis: [EVAL, "#!lua\nreturn redis.call('LRANGE',KEYS[1],ARGV[1],-1)", "1", "{bar}{{.Key}}", "{{.Value}}"]
      answers: [{is: ok, value: .}]
  lock:
    acquire:
      redis: [SET, "{bar}{{.Key}}", held, NX]
      answers:
        - {match: "^OK$", is: ok}
        - {match: '^\(nil\)$', is: fail}  # the key of its holder is there, so nothing was set
    release:
      redis: [DEL, "{bar}{{.Key}}"]
      answers:
        - {match: "^1$", is: ok}
        - {match: "^0$", is: fail}  # nobody held it, so nothing was deleted
  ids:
    generate:
      redis: [INCR, "{bar}{{.Key}}"]
      answers: [{match: "^[0-9]+$", is: ok, value: .}]
  bank:
    # The accounts of a bank are the fields of one hash.
    read:
      redis:
        - EVAL
        - "#!lua\nlocal h,all=redis.call('HGETALL',KEYS[1]),{} for i=1,#h,2 do all[#all+1]={h[i],h[i+1]} end return all"
        - "1"
        - "{bar}{{.Key}}"
      answers: [{is: ok, value: .}]
    transfer:
      redis:
        - EVAL
        - "#!lua\nlocal t=cjson.decode(ARGV[1]) redis.call('HINCRBY',KEYS[1],t.from,-t.amount) return redis.call('HINCRBY',KEYS[1],t.to,t.amount)"
        - "1"
        - "{bar}{{.Key}}"
        - "{{.Value}}"
      answers: [{match: "^-?[0-9]+$", is: ok}]
