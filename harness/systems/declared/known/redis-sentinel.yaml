# Redis with Sentinel: one of each a node, asynchronous replication. For Redis 7 and newer.
system: redis-sentinel
about: Redis with a Sentinel beside each server, which makes another one the master when the master is gone
promise:
  consistency: none
  note: replication is asynchronous, so a failover may lose writes that were acknowledged (Redis' own documentation of Sentinel)
vars: {port: 6379, sentinel_port: 26379, password: "", master: m}  # the Sentinels have the same password
nodes: 3
ports: {redis: "{{.Vars.port}}", sentinel: "{{.Vars.sentinel_port}}"}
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
        replica-announce-ip {{.Host .ID}}
        replica-announce-port {{.AnnouncedPort "redis" .ID}}
        {{if not .IsFirst}}replicaof {{.Host .First}} {{.AnnouncedPort "redis" .First}}{{end}}
  sentinel:
    image: redis:7
    binary: redis-server
    args: ["{{.Data}}/sentinel.conf", --sentinel]
    files:
      sentinel.conf: |
        port {{.Port "sentinel"}}
        bind {{.Bind "sentinel"}}
        dir {{quote .Data}}
        protected-mode no
        sentinel resolve-hostnames yes
        sentinel announce-ip {{.Host .ID}}
        sentinel announce-port {{.AnnouncedPort "sentinel" .ID}}
        sentinel monitor {{.Vars.master}} {{.Host .First}} {{.AnnouncedPort "redis" .First}} {{.Majority}}
        sentinel down-after-milliseconds {{.Vars.master}} 1000
        sentinel failover-timeout {{.Vars.master}} 3000
        {{if .Vars.password}}requirepass {{quote .Vars.password}}
        sentinel auth-pass {{.Vars.master}} {{quote .Vars.password}}{{end}}
ready:
  - {redis: [PING], port: redis, answers: [{match: PONG, is: ok}]}
  - {redis: [PING], port: sentinel, answers: [{match: PONG, is: ok}]}
form:
  - {on: every, redis: [SENTINEL, CKQUORUM, "{{.Vars.master}}"], port: sentinel, answers: [{where: {".": "OK {{.Size}} usable Sentinels. Quorum and failover authorization can be reached"}, is: ok}]}
leader:
  redis: [SENTINEL, GET-MASTER-ADDR-BY-NAME, "{{.Vars.master}}"]
  port: sentinel
  leader: .
  claims: {redis: [ROLE], port: redis, answers: [{where: {"0": master}, is: ok}]}
times: {hold: 5s, interval: 12s, recover: 60s}
clients:
  of: leader
  password: "{{.Vars.password}}"
  port: redis
  answers:
    # Redis answers these before it carries out a command (processCommand in server.c), and in a script before its
    # first write (script.c). Whatever else it says stays info.
    - {error: "^READONLY", is: fail}              # a replica takes no writes
    - {error: "^LOADING", is: fail}               # it still reads its data
    - {error: "^(NOREPLICAS|MISCONF)", is: fail}  # too few replicas, or a disk that fails: no writes until that is over
    - {error: "^MASTERDOWN", is: fail}            # a replica without its master, which may not serve old data
    - {error: "^OOM", is: fail}                   # no memory for a command that needs more
objects:
  register:
    # A script that may write is refused by replicas as a whole, so that reads go to a master too.
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('GET',KEYS[1])", "1", "{{.Key}}"]
      answers: [{is: ok, value: .}]
    write:
      redis: [EVAL, "#!lua\nreturn redis.call('SET',KEYS[1],ARGV[1])", "1", "{{.Key}}", "{{.Value}}"]
      answers: [{match: OK, is: ok}]
    cas:
      redis:
        - EVAL
        - "#!lua\nlocal v=redis.call('GET',KEYS[1]) if (v or '')==ARGV[1] then redis.call('SET',KEYS[1],ARGV[2]) return {1,v} end return {0,v}"
        - "1"
        - "{{.Key}}"
        - "{{.Expect}}"
        - "{{.Value}}"
      answers:
        - {where: {"0": "1"}, is: ok}
        - {has: "1", is: refused, value: "1"}
        - {lacks: "1", is: absent}  # the key is not there, although a value was expected
  set:
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('SMEMBERS',KEYS[1])", "1", "{{.Key}}"]
      answers: [{is: ok, value: .}]
    add:
      redis: [EVAL, "#!lua\nreturn redis.call('SADD',KEYS[1],ARGV[1])", "1", "{{.Key}}", "{{.Value}}"]
      answers: [{match: "^[01]$", is: ok}]
  counter:
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('GET',KEYS[1]) or '0'", "1", "{{.Key}}"]
      answers: [{is: ok, value: .}]
    add:
      redis: [INCRBY, "{{.Key}}", "{{.Value}}"]
      answers: [{match: "^-?[0-9]+$", is: ok}]
  list:
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('LRANGE',KEYS[1],0,-1)", "1", "{{.Key}}"]
      answers: [{is: ok, value: .}]
    append:
      redis: [RPUSH, "{{.Key}}", "{{.Value}}"]
      answers: [{match: "^[0-9]+$", is: ok}]
  queue:
    enqueue:
      redis: [RPUSH, "{{.Key}}", "{{.Value}}"]
      answers: [{match: "^[0-9]+$", is: ok}]
    dequeue:
      redis: [LPOP, "{{.Key}}"]
      answers: [{is: ok, value: .}]
    drain:
      redis: [EVAL, "#!lua\nlocal all=redis.call('LRANGE',KEYS[1],0,-1) redis.call('DEL',KEYS[1]) return all", "1", "{{.Key}}"]
      answers: [{is: ok, value: .}]
  text:
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('GET',KEYS[1])", "1", "{{.Key}}"]
      answers: [{is: ok, value: ., as: string}]
    append:
      redis: [APPEND, "{{.Key}}", "{{.Text}}"]
      answers: [{match: "^[0-9]+$", is: ok}]
  log:
    append:
      redis: [EVAL, "#!lua\nreturn redis.call('RPUSH',KEYS[1],ARGV[1])-1", "1", "{{.Key}}", "{{.Value}}"]
      answers: [{match: "^[0-9]+$", is: ok, value: .}]
    poll:
      redis: [EVAL, "#!lua\nreturn redis.call('LRANGE',KEYS[1],ARGV[1],-1)", "1", "{{.Key}}", "{{.Value}}"]
      answers: [{is: ok, value: .}]
  lock:
    acquire:
      redis: [SET, "{{.Key}}", held, NX]
      answers:
        - {match: "^OK$", is: ok}
        - {match: '^\(nil\)$', is: fail}  # the key of its holder is there, so nothing was set
    release:
      redis: [DEL, "{{.Key}}"]
      answers:
        - {match: "^1$", is: ok}
        - {match: "^0$", is: fail}  # nobody held it, so nothing was deleted
  ids:
    generate:
      redis: [INCR, "{{.Key}}"]
      answers: [{match: "^[0-9]+$", is: ok, value: .}]
  bank:
    # The accounts of a bank are the fields of one hash.
    read:
      redis:
        - EVAL
        - "#!lua\nlocal h,all=redis.call('HGETALL',KEYS[1]),{} for i=1,#h,2 do all[#all+1]={h[i],h[i+1]} end return all"
        - "1"
        - "{{.Key}}"
      answers: [{is: ok, value: .}]
    transfer:
      redis:
        - EVAL
        - "#!lua\nlocal t=cjson.decode(ARGV[1]) redis.call('HINCRBY',KEYS[1],t.from,-t.amount) return redis.call('HINCRBY',KEYS[1],t.to,t.amount)"
        - "1"
        - "{{.Key}}"
        - "{{.Value}}"
      answers: [{match: "^-?[0-9]+$", is: ok}]
  store:
    # Between MULTI and EXEC. Lists are stored as their elements with a comma before each.
    read:
      redis: [EVAL, "#!lua\nreturn redis.call('GET',KEYS[1])", "1", "{{.Key}}"]
      answers:
        - {match: "^,", is: ok, value: ., each: "[{{slice . 1}}]"}
        - {is: ok, value: .}
    write:
      redis: [SET, "{{.Key}}", "{{.Value}}"]
      answers: [{match: ^OK$, is: ok}]
    append:
      redis: [APPEND, "{{.Key}}", ",{{.Value}}"]
      answers: [{match: "^[0-9]+$", is: ok}]
