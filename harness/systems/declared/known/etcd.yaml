# etcd 3.4 and later, over its JSON gateway. Keys and values go in base64; values are stored as JSON text.
# An error of etcd may come after a proposal that is carried out later, so nearly all are info.
system: etcd
about: etcd's key-value store, over the JSON gateway of its v3 API
promise:
  # A member answers a read once the leader has heard from a majority since (ReadIndex).
  consistency: linearizable
  revisions: store-wide
  watches: atomic
  compaction: on-request  # remove this if you turn on automatic compaction
  available: majority
  note: reads are linearizable unless a request asks for serializable ones (etcd's own API guarantees)
# An empty setting keeps etcd's default.
vars:
  port: 2379
  peer_port: 2380
  snapshot_count: ""
  catchup_entries: ""
  compaction_batch: ""
  commit_interval: ""
  commit_batch: ""
  pre_vote: ""
  progress_interval: 250ms  # of an idle watch's notifications; etcd's default is 10 minutes
  progress_request: "false"  # each new watch also asks for a notification at once
  level: warn  # of the log
  version: ""  # if Senkei cannot tell it
  spelling: ""  # 3.5 or 3.7, for the settings that 3.7 has renamed; empty follows the version
choices:
  snapshot_count: [3, 5, 10, 20, 100]
  catchup_entries: [1, 2, 5, 10, 100]
  compaction_batch: [1, 2]
  commit_interval: [10ms, 1s]
  commit_batch: [2]
  pre_vote: ["false"]
  progress_request: ["true"]
nodes: 3
ports: {client: "{{.Vars.port}}", peer: "{{.Vars.peer_port}}"}
processes:
  etcd:
    image: gcr.io/etcd-development/etcd:v3.6.6
    image-args: [/usr/local/bin/etcd]
    binary: etcd
    package: go.etcd.io/etcd/server/v3  # for a simulation, in the version that the current directory's module requires
    version:
      args: [--version]
      var: version
      since: {catchup_entries: 3.5.14, compaction_batch: "3.4", spelling=3.7: "3.6"}
      before: {spelling=3.5: "3.7"}
    args:
      - --name={{.ID}}
      - --data-dir={{.Data}}/etcd
      - --listen-client-urls=http://{{.Listen "client"}}
      - --advertise-client-urls=http://{{.Addr "client" .ID}}
      - --listen-peer-urls=http://{{.Listen "peer"}}
      - --initial-advertise-peer-urls=http://{{.Addr "peer" .ID}}
      - --initial-cluster={{range $i, $n := .Members}}{{if $i}},{{end}}{{$n}}=http://{{$.Addr "peer" $n}}{{end}}
      - --initial-cluster-state={{if .Joining}}existing{{else}}new{{end}}
      - --logger=zap
      - --log-level={{.Vars.level}}
    env:  # not flags, because a version that lacks one of these only warns
      ETCD_SNAPSHOT_COUNT: "{{.Vars.snapshot_count}}"
      # 3.6 takes either spelling, but refuses to start with both.
      ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: >-
        {{if or (eq .Vars.spelling "3.5") (and (ne .Vars.spelling "3.7") (not (.Since "3.7")))}}{{.Vars.catchup_entries}}{{end}}
      ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT: >-
        {{if or (eq .Vars.spelling "3.5") (and (ne .Vars.spelling "3.7") (not (.Since "3.7")))}}{{.Vars.compaction_batch}}{{end}}
      ETCD_SNAPSHOT_CATCHUP_ENTRIES: >-
        {{if or (eq .Vars.spelling "3.7") (and (ne .Vars.spelling "3.5") (.Since "3.7"))}}{{.Vars.catchup_entries}}{{end}}
      ETCD_COMPACTION_BATCH_LIMIT: >-
        {{if or (eq .Vars.spelling "3.7") (and (ne .Vars.spelling "3.5") (.Since "3.7"))}}{{.Vars.compaction_batch}}{{end}}
      ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: >-
        {{if or (eq .Vars.spelling "3.5") (and (ne .Vars.spelling "3.7") (not (.Since "3.7")))}}{{.Vars.progress_interval}}{{end}}
      ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL: >-
        {{if or (eq .Vars.spelling "3.7") (and (ne .Vars.spelling "3.5") (.Since "3.7"))}}{{.Vars.progress_interval}}{{end}}
      ETCD_AUTO_COMPACTION_RETENTION: "0"  # off, whatever Senkei's own environment says
      ETCD_BACKEND_BATCH_INTERVAL: "{{.Vars.commit_interval}}"
      ETCD_BACKEND_BATCH_LIMIT: "{{.Vars.commit_batch}}"
      ETCD_STRICT_RECONFIG_CHECK: "false"  # or members could change only after five seconds without a fault
      ETCD_PRE_VOTE: "{{.Vars.pre_vote}}"
      ETCD_BCRYPT_COST: "4"  # the cheapest
ready:
  # What it says of itself needs no quorum.
  - http: POST /v3/maintenance/status
    body: "{}"
    answers: [{status: 200, is: ok}, {status: 400, match: user name is empty, is: ok}]
form:
  - on: every
    http: GET /health
    answers: [{status: 200, where: {health: "true"}, is: ok}]
leader:
  http: POST /v3/maintenance/status
  body: "{}"
  leader: leader
  self: header.member_id
  term: raftTerm
replicas:
  # HashKV hashes every revision up to the current one, which is header.revision. Before 3.6, the JSON gateway cannot
  # call it; its /v3/maintenance/hash also covers data in which members may differ.
  grpc: etcdserverpb.Maintenance/HashKV
  body: "{}"
  index: header.revision
  hash: hash
  answers:
    - {status: OK, where: {compact_revision: "-1"}, is: ok}  # never compacted
    # After a compaction, the hash also depends on its revision, on how far it has come, and on etcd's version.
    - {status: [OK, PERMISSION_DENIED], is: info}
logs:
  # A member that has been removed is about to stop. It panics if it is asked for its status first (etcd issue 21966).
  allow: [failed to find local ID in cluster members]
maintenance:
  compact:
    targets: one
    steps:
      - http: POST /v3/maintenance/status
        body: "{}"
        answers: [{has: header.revision, is: next, take: {revision: header.revision}}]
      - http: POST /v3/kv/compaction
        body: '{"revision": "{{.Taken.revision}}", "physical": true}'  # answers when it is done
        answers: [{status: 200, is: ok}, {status: 400, match: has been compacted, is: ok}]
  defragment: {http: POST /v3/maintenance/defragment, body: "{}"}
  member:
    on: leader
    http: POST /v3/cluster/member/remove
    body: '{"ID": "{{.MemberID}}"}'
    answers: [{status: 200, is: ok}, {status: 404, match: member not found, is: ok}]  # the log has decided both
    list: {http: POST /v3/cluster/member/list, body: "{}", members: members, name: peerURLs.0, id: ID, learner: {isLearner: "true"}}
    voters-min: 2  # if the last voter crashes before it has saved the removal of the other, it waits for that one for ever
    join: add-then-start  # a removed member cannot return with its data
    undo:
      on: leader
      steps:
        # There is room for one learner, and an interrupted request learner leaves its own behind.
        - http: POST /v3/cluster/member/list
          body: "{}"
          answers: [{status: 200, match: '"ID": *"(\d+)"[^}]*senkei-learner', is: next, take: {id: match.1}}, {status: 200, is: next}]
        - http: POST /v3/cluster/member/{{if .Taken.id}}remove{{else}}list{{end}}
          body: '{ {{- if .Taken.id}}"ID": "{{.Taken.id}}"{{end -}} }'
        - http: POST /v3/cluster/member/add
          body: '{"peerURLs": ["http://{{.Announced "peer" .Target}}"], "isLearner": true}'
    promote: {on: leader, http: POST /v3/cluster/member/promote, body: '{"ID": "{{.MemberID}}"}'}
  transfer:
    to: target
    steps:
      - http: POST /v3/maintenance/status
        body: "{}"
        answers: [{has: header.member_id, is: next, take: {id: header.member_id}}]
      - on: leader
        http: POST /v3/maintenance/transfer-leadership
        body: '{"targetID": "{{.Taken.id}}"}'
  lease:
    # Its expiry is a change that the leader makes by itself.
    targets: one
    steps:
      - http: POST /v3/lease/grant
        body: '{"TTL": "2"}'
        answers: [{has: ID, is: next, take: {id: ID}}]
      - http: POST /v3/kv/put
        body: '{"key": "{{base64 (print "senkei-lease/" .Taken.id)}}", "lease": "{{.Taken.id}}"}'
  learner:
    # Adds and removes a member that never starts.
    targets: one
    steps:
      - http: POST /v3/cluster/member/add
        body: '{"peerURLs": ["unix://senkei-learner:0"], "isLearner": true}'
        answers: [{status: 200, is: next}, {match: already exist, is: next}]  # an interrupted request leaves it behind
      - http: POST /v3/cluster/member/list
        body: "{}"
        answers: [{status: 200, match: '"ID": *"(\d+)"[^}]*senkei-learner', is: next, take: {id: match.1}}]
      - http: POST /v3/cluster/member/remove
        body: '{"ID": "{{.Taken.id}}"}'
  auth:
    # Authentication is on for a while, which locks the clients out. An interrupted request leaves its users behind.
    targets: one
    on: leader
    steps:
      - http: POST /v3/auth/user/add
        body: '{"name": "root", "password": "senkei"}'
        answers: [{status: 200, is: next}, {match: already exists, is: next}]
      - {http: POST /v3/auth/user/grant, body: '{"user": "root", "role": "root"}'}
      - http: POST /v3/auth/role/add
        body: '{"name": "senkei"}'
        answers: [{status: 200, is: next}, {match: already exists, is: next}]
      - {http: POST /v3/auth/role/grant, body: '{"name": "senkei", "perm": {"permType": "WRITE", "key": "{{base64 "senkei-auth"}}"}}'}
      - http: POST /v3/auth/user/add
        body: '{"name": "senkei", "password": "senkei"}'
        answers: [{status: 200, is: next}, {match: already exists, is: next}]
      - {http: POST /v3/auth/user/grant, body: '{"user": "senkei", "role": "senkei"}'}
      - {http: POST /v3/auth/enable, body: "{}"}
    undo:
      steps:
        - http: POST /v3/auth/authenticate
          body: '{"name": "senkei", "password": "senkei"}'
          answers: [{has: token, is: next, take: {token: token}}, {match: is not enabled|invalid user, is: ok}]
        - http: POST /v3/kv/put  # each member allows or denies it by itself
          headers: {Authorization: "{{.Taken.token}}"}
          body: '{"key": "{{base64 "senkei-auth"}}"}'
          answers: [{status: [200, 403], is: next}]
        - http: POST /v3/auth/authenticate
          body: '{"name": "root", "password": "senkei"}'
          answers: [{has: token, is: next, take: {token: token}}]
        - {http: POST /v3/auth/disable, headers: {Authorization: "{{.Taken.token}}"}, body: "{}"}
        - {http: POST /v3/auth/user/delete, body: '{"name": "root"}'}
        - {http: POST /v3/auth/user/delete, body: '{"name": "senkei"}'}
        - {http: POST /v3/auth/role/delete, body: '{"role": "senkei"}'}
clients:
  answers:
    - {status: 400, match: user name is empty, is: fail}  # during the request auth
    - {status: [400, 503], match: rpc not supported for learner, is: fail}  # it is refused before it is handled
objects:
  register:
    read:
      http: POST /v3/kv/range
      body: '{"key": "{{base64 .Key}}"}'
      answers:
        - {status: 200, has: kvs, is: ok, value: kvs.0.value, as: base64, revision: kvs.0.mod_revision}
        - {status: 200, has: header, is: absent}  # the range is empty: the key is not there
    write:
      http: POST /v3/kv/put
      body: '{"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}'
      answers: [{status: 200, has: header.revision, is: ok, revision: header.revision}]
    cas:
      http: POST /v3/kv/txn
      body: >-
        {"compare": [{"key": "{{base64 .Key}}", "result": "EQUAL",
        {{if .Expect}}"target": "VALUE", "value": "{{base64 .Expect}}"{{else}}"target": "CREATE", "create_revision": "0"{{end}}}],
        "success": [{"request_put": {"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}}],
        "failure": [{"request_range": {"key": "{{base64 .Key}}"}}]}
      answers:
        - {status: 200, where: {succeeded: "true"}, is: ok, revision: header.revision}
        - {status: 200, has: responses.0.response_range.kvs, is: refused, value: responses.0.response_range.kvs.0.value, as: base64}
        - {status: 200, has: responses.0.response_range, is: absent}  # the compare failed, and the key is not there
    delete:
      http: POST /v3/kv/deleterange
      body: '{"key": "{{base64 .Key}}"}'
      answers:
        - {status: 200, has: deleted, is: ok, revision: header.revision}
        - {status: 200, has: header.revision, is: absent}  # the key was not there, and the revision is another change's
    batch:
      http: POST /v3/kv/txn
      body: >-
        {"success": [{{range $i, $c := .Changes}}{{if $i}}, {{end}}
        {{- if .Value}}{"request_put": {"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}}
        {{- else}}{"request_delete_range": {"key": "{{base64 .Key}}"}}{{end}}{{end}}]}
      answers: [{status: 200, where: {succeeded: "true"}, is: ok, revision: header.revision}]
    range:
      http: POST /v3/kv/range
      body: '{"key": "{{base64 .Key}}", "range_end": "{{base64 (print .Key "~")}}", "revision": "{{.Value}}"}'
      answers:
        - status: 200
          has: kvs
          is: ok
          value: kvs.*
          each: '[{{.mod_revision}},{{json (unbase64 .key)}},{{unbase64 .value}}]'
          revision: header.revision
        - {status: 200, has: header, is: absent, revision: header.revision}  # no key had this prefix
        - {status: 400, match: required revision has been compacted, is: compacted}
        - {status: 400, match: required revision is a future revision, is: fail}  # nothing was read
    follow:
      # Every key with this prefix; "~" comes after digits and letters. Only the event of a delete names its type.
      # The gateway takes each JSON value of the body for one request on the watch's stream.
      http: POST /v3/watch
      body: >-
        {"create_request": {"key": "{{base64 .Key}}", "range_end": "{{base64 (print .Key "~")}}", "start_revision": "{{sum .Value "1"}}",
        "progress_notify": true}}{{if eq .Vars.progress_request "true"}} {"progress_request": {}}{{end}}
      stream:
        items: result.events
        compacted: result.compact_revision
        canceled: result.canceled
        progress: result.header.revision
        created: result.created
      answers:
        - status: 200
          is: ok
          value: "*"
          each: '[{{.kv.mod_revision}},{{json (unbase64 .kv.key)}},{{if index . "type"}}null{{else}}{{unbase64 .kv.value}}{{end}}]'
    watch:
      # First what the latest change is, then every change up to it.
      steps:
        - http: POST /v3/kv/range
          body: '{"key": "{{base64 .Key}}"}'
          answers:
            - {status: 200, where: {kvs.0.mod_revision: "{{.Value}}"}, is: absent}  # the latest change is the one that is known
            - {status: 200, has: kvs, is: next, take: {latest: kvs.0.mod_revision}}
            - {status: 200, has: header, is: absent}  # the key is not there
        - http: POST /v3/watch
          body: '{"create_request": {"key": "{{base64 .Key}}", "start_revision": "{{sum .Value "1"}}"}}'
          stream: {items: result.events, until: {kv.mod_revision: "{{.Taken.latest}}"}}
          answers: [{status: 200, is: ok, value: "*", each: "[{{.kv.mod_revision}},{{unbase64 .kv.value}}]"}]
  set:
    # One key an element, below a prefix; "0" is the byte after "/".
    read:
      http: POST /v3/kv/range
      body: '{"key": "{{base64 (print .Key "/")}}", "range_end": "{{base64 (print .Key "0")}}"}'
      answers:
        - {status: 200, has: kvs, is: ok, value: kvs.*.value, as: base64}
        - {status: 200, has: header, is: absent}  # no element has a key
    add:
      http: POST /v3/kv/put
      body: '{"key": "{{base64 (print .Key "/" .Value)}}", "value": "{{base64 .Value}}"}'
      answers: [{status: 200, has: header.revision, is: ok}]
  queue:
    # One key an element; the one that was put first goes first, if nobody else takes it meanwhile.
    enqueue:
      http: POST /v3/kv/put
      body: '{"key": "{{base64 (print .Key "/" .Value)}}", "value": "{{base64 .Value}}"}'
      answers: [{status: 200, has: header.revision, is: ok}]
    dequeue:
      steps:
        - http: POST /v3/kv/range
          body: >-
            {"key": "{{base64 (print .Key "/")}}", "range_end": "{{base64 (print .Key "0")}}", "limit": "1", "sort_order": "ASCEND", "sort_target": "CREATE"}
          answers:
            - {status: 200, has: kvs, is: next, take: {key: kvs.0.key}}
            - {status: 200, has: header, is: absent}  # the queue has no element
        - http: POST /v3/kv/deleterange
          body: '{"key": "{{.Taken.key}}", "prev_kv": true}'
          answers:
            - {status: 200, has: prev_kvs, is: ok, value: prev_kvs.0.value, as: base64}
            - {status: 200, has: header, is: fail}  # somebody else deleted it first
    drain:
      http: POST /v3/kv/deleterange
      body: '{"key": "{{base64 (print .Key "/")}}", "range_end": "{{base64 (print .Key "0")}}", "prev_kv": true}'
      answers:
        - {status: 200, has: prev_kvs, is: ok, value: prev_kvs.*.value, as: base64}
        - {status: 200, has: header, is: absent}  # nothing was deleted: the queue was empty
  counter:
    # Read, and stored if nobody changed it meanwhile.
    read:
      http: POST /v3/kv/range
      body: '{"key": "{{base64 .Key}}"}'
      answers:
        - {status: 200, has: kvs, is: ok, value: kvs.0.value, as: base64}
        - {status: 200, has: header, is: absent}  # nothing was added yet
    add:
      steps:
        - http: POST /v3/kv/range
          body: '{"key": "{{base64 .Key}}"}'
          answers:
            - {status: 200, has: kvs, is: next, take: {held: kvs.0.value, revision: kvs.0.mod_revision}}
            - {status: 200, has: header, is: next}
        - http: POST /v3/kv/txn
          body: >-
            {"compare": [{"key": "{{base64 .Key}}", "result": "EQUAL", "target": "MOD", "mod_revision": "{{or .Taken.revision "0"}}"}],
            "success": [{"request_put": {"key": "{{base64 .Key}}", "value": "{{base64 (sum (unbase64 .Taken.held) .Value)}}"}}]}
          answers:
            - {status: 200, where: {succeeded: "true"}, is: ok}
            - {status: 200, has: header, is: fail}  # the compare failed, and nothing was put
  list:
    read:
      http: POST /v3/kv/range
      body: '{"key": "{{base64 .Key}}"}'
      answers:
        - {status: 200, has: kvs, is: ok, value: kvs.0.value, as: base64}
        - {status: 200, has: header, is: absent}  # nothing was appended yet
    append:
      steps:
        - http: POST /v3/kv/range
          body: '{"key": "{{base64 .Key}}"}'
          answers:
            - {status: 200, has: kvs, is: next, take: {held: kvs.0.value, revision: kvs.0.mod_revision}}
            - {status: 200, has: header, is: next}
        - http: POST /v3/kv/txn
          body: >-
            {"compare": [{"key": "{{base64 .Key}}", "result": "EQUAL", "target": "MOD", "mod_revision": "{{or .Taken.revision "0"}}"}],
            "success": [{"request_put": {"key": "{{base64 .Key}}", "value": "{{base64 (append (unbase64 .Taken.held) .Value)}}"}}]}
          answers:
            - {status: 200, where: {succeeded: "true"}, is: ok}
            - {status: 200, has: header, is: fail}  # the compare failed, and nothing was put
  lock:
    # Held while its key is there. No lease ends it, so it stays held where its holder is gone.
    acquire:
      http: POST /v3/kv/txn
      body: >-
        {"compare": [{"key": "{{base64 .Key}}", "result": "EQUAL", "target": "CREATE", "create_revision": "0"}],
        "success": [{"request_put": {"key": "{{base64 .Key}}"}}]}
      answers:
        - {status: 200, where: {succeeded: "true"}, is: ok}
        - {status: 200, has: header, is: fail}  # the key of its holder is there, and nothing was put
    release:
      http: POST /v3/kv/deleterange
      body: '{"key": "{{base64 .Key}}"}'
      answers:
        - {status: 200, has: deleted, is: ok}
        - {status: 200, has: header, is: fail}  # nobody held it: nothing was deleted
  fenced-lock:
    # The token is the revision of the acquisition.
    acquire:
      http: POST /v3/kv/txn
      body: >-
        {"compare": [{"key": "{{base64 .Key}}", "result": "EQUAL", "target": "CREATE", "create_revision": "0"}],
        "success": [{"request_put": {"key": "{{base64 .Key}}"}}]}
      answers:
        - {status: 200, where: {succeeded: "true"}, is: ok, value: header.revision, as: text}
        - {status: 200, has: header, is: fail}  # the key of its holder is there, and nothing was put
    release:
      http: POST /v3/kv/txn
      body: >-
        {"compare": [{"key": "{{base64 .Key}}", {{if .Value}}"result": "EQUAL", "target": "MOD", "mod_revision": "{{.Value}}"
        {{- else}}"result": "GREATER", "target": "MOD", "mod_revision": "0"{{end}}}],
        "success": [{"request_delete_range": {"key": "{{base64 .Key}}"}}]}
      answers:
        - {status: 200, where: {succeeded: "true"}, is: ok}
        - {status: 200, has: header, is: fail}  # another holder has it by now, or nobody: nothing was deleted
  ids:
    # Every change has a revision of its own.
    generate:
      http: POST /v3/kv/put
      body: '{"key": "{{base64 .Key}}"}'
      answers: [{status: 200, has: header.revision, is: ok, value: header.revision}]
