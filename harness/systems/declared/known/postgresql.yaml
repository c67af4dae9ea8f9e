# PostgreSQL, one node. The server refuses to run as root, and becomes the user postgres then.
system: postgresql
about: one PostgreSQL server, which has only its disk to survive by
promise:
  # A commit's log is on disk before others see it (XLogFlush in RecordTransactionCommit, xact.c).
  consistency: linearizable
  # https://www.postgresql.org/docs/current/transaction-iso.html
  isolation: {serializable: serializable, repeatable-read: strong-snapshot-isolation, read-committed: pl-2}
  note: this covers single statements about one row on one server; an acknowledged commit survives a crash while fsync and synchronous_commit are on
vars: {port: 5432, user: senkei, password: "", database: postgres}
nodes: 1
ports: {sql: "{{.Vars.port}}"}
processes:
  postgres:
    image: postgres:17
    image-args: [sh]
    binary: sh
    env: {LC_ALL: C}  # on macOS the server does not start without a locale
    pack:
      - /usr/lib/postgresql/*/bin/initdb
      - /usr/lib/postgresql/*/bin/postgres
      - /usr/lib/postgresql/*/lib/plpgsql.so
      - /usr/lib/postgresql/*/lib/dict_snowball.so
      - /usr/share/postgresql
      - /usr/share/zoneinfo/Etc
      - /etc/passwd
      - /bin/sh
      - /bin/id
      - /bin/rm
      - /bin/sync
      - /bin/mv
    args: ["{{.Data}}/start.sh"]
    stop-signal: SIGINT  # a fast shutdown; after SIGTERM it waits for its clients to leave
    files:
      pg_hba.conf: |
        host all all all trust
      start.sh: |
        set -e
        if [ "$(id -u)" = 0 ]; then
          chown -R postgres {{shell .Data}}
          exec setpriv --reuid=postgres --regid=postgres --clear-groups sh "$0"
        fi
        for folder in /usr/lib/postgresql/*/bin; do PATH="$folder:$PATH"; done
        data={{shell .Data}}/pg
        if ! [ -d "$data" ]; then
          rm -rf "$data.new"
          initdb -D "$data.new" -U {{shell .Vars.user}} -A trust -E UTF8 --locale=C >/dev/null
          if [ {{shell .Vars.database}} != postgres ]; then
            echo CREATE DATABASE {{shell (quote .Vars.database)}} | postgres --single -D "$data.new" postgres >/dev/null
          fi
          mv "$data.new" "$data"
          sync {{shell .Data}}  # initdb syncs its own files, but not their folder's new name
        fi
        exec postgres -D "$data" -h {{.Bind "sql"}} -p {{.Port "sql"}} -c hba_file={{shell .Data}}/pg_hba.conf -c unix_socket_directories=
ready:
  - postgres: SELECT 1
form:
  - postgres: CREATE TABLE IF NOT EXISTS kv (k text PRIMARY KEY, v text NOT NULL)
  - postgres: CREATE TABLE IF NOT EXISTS items (k text, n bigserial, v text NOT NULL)
  - postgres: CREATE TABLE IF NOT EXISTS accounts (k text, name text, balance bigint NOT NULL, PRIMARY KEY (k, name))
clients:
  user: "{{.Vars.user}}"
  password: "{{.Vars.password}}"
  database: "{{.Vars.database}}"
  answers:
    - {error: "^(57P03|53300) ", is: fail}  # starting, too many clients: the connection is refused, and no statement was sent
    - {error: "^(40001|40P01) ", is: fail}  # a serialization failure, a deadlock: the transaction was rolled back
objects:
  register:
    read:
      postgres: SELECT v FROM kv WHERE k = $1
      args: ["{{.Key}}"]
      answers:
        - {where: {count: "0"}, is: absent}  # the key has no row
        - {where: {count: "1"}, is: ok, value: rows.0.0}
    write:
      postgres: INSERT INTO kv (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = excluded.v
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{where: {affected: "1"}, is: ok}]
    cas:
      postgres: >-
        {{if .Expect}}UPDATE kv SET v = $2 WHERE k = $1 AND v = $3
        {{else}}INSERT INTO kv (k, v) SELECT $1, $2 WHERE $3::text = '' ON CONFLICT DO NOTHING{{end}}
      args: ["{{.Key}}", "{{.Value}}", "{{.Expect}}"]
      answers:
        - {where: {affected: "1"}, is: ok}
        - {where: {affected: "0"}, is: fail}  # no row had the expected value, or for "nothing" one was there
    delete:
      postgres: DELETE FROM kv WHERE k = $1
      args: ["{{.Key}}"]
      answers: [{has: affected, is: ok}]
  set:
    read:
      postgres: SELECT DISTINCT v FROM items WHERE k = $1
      args: ["{{.Key}}"]
      answers: [{has: rows, is: ok, value: rows.*.0}]
    add:
      postgres: INSERT INTO items (k, v) VALUES ($1, $2)
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{where: {affected: "1"}, is: ok}]
  counter:
    read:
      postgres: SELECT v::bigint FROM kv WHERE k = $1
      args: ["{{.Key}}"]
      answers:
        - {where: {count: "0"}, is: absent}  # nothing was added yet
        - {where: {count: "1"}, is: ok, value: rows.0.0}
    add:
      postgres: INSERT INTO kv (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = (kv.v::bigint + excluded.v::bigint)::text
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{where: {affected: "1"}, is: ok}]
  list:
    # Appends of one list take turns, so that their numbers are in the order of the commits.
    read:
      postgres: SELECT v FROM items WHERE k = $1 ORDER BY n
      args: ["{{.Key}}"]
      answers: [{has: rows, is: ok, value: rows.*.0}]
    append:
      transaction: read-committed
      steps:
        - postgres: SELECT pg_advisory_xact_lock(hashtext($1))
          args: ["{{.Key}}"]
          answers: [{has: rows, is: next}]
        - postgres: INSERT INTO items (k, v) VALUES ($1, $2)
          args: ["{{.Key}}", "{{.Value}}"]
          answers: [{where: {affected: "1"}, is: ok}]
  text:
    read:
      postgres: SELECT v FROM kv WHERE k = $1
      args: ["{{.Key}}"]
      answers:
        - {where: {count: "0"}, is: absent}  # nothing was appended yet
        - {where: {count: "1"}, is: ok, value: rows.0.0, as: string}
    append:
      postgres: INSERT INTO kv (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = kv.v || excluded.v
      args: ["{{.Key}}", "{{.Text}}"]
      answers: [{where: {affected: "1"}, is: ok}]
  queue:
    enqueue:
      postgres: INSERT INTO items (k, v) VALUES ($1, $2)
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{where: {affected: "1"}, is: ok}]
    dequeue:
      transaction: read-committed
      steps:
        - postgres: SELECT pg_advisory_xact_lock(hashtext($1))
          args: ["{{.Key}}"]
          answers: [{has: rows, is: next}]
        - postgres: DELETE FROM items WHERE n = (SELECT min(n) FROM items WHERE k = $1) RETURNING v
          args: ["{{.Key}}"]
          answers:
            - {where: {count: "0"}, is: absent}  # the queue has no row, so none was deleted
            - {where: {count: "1"}, is: ok, value: rows.0.0}
    drain:
      postgres: DELETE FROM items WHERE k = $1 RETURNING v
      args: ["{{.Key}}"]
      answers: [{has: rows, is: ok, value: rows.*.0}]
  log:
    append:
      transaction: read-committed
      steps:
        - postgres: SELECT pg_advisory_xact_lock(hashtext($1))
          args: ["{{.Key}}"]
          answers: [{has: rows, is: next}]
        - postgres: INSERT INTO items (k, v) VALUES ($1, $2) RETURNING (SELECT count(*) FROM items WHERE k = $1)
          args: ["{{.Key}}", "{{.Value}}"]
          answers: [{where: {count: "1"}, is: ok, value: rows.0.0}]
    poll:
      postgres: SELECT v FROM items WHERE k = $1 ORDER BY n OFFSET $2
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{has: rows, is: ok, value: rows.*.0}]
  lock:
    acquire:
      postgres: INSERT INTO kv (k, v) VALUES ($1, 'held') ON CONFLICT DO NOTHING
      args: ["{{.Key}}"]
      answers:
        - {where: {affected: "1"}, is: ok}
        - {where: {affected: "0"}, is: fail}  # the row of its holder is there, so none was inserted
    release:
      postgres: DELETE FROM kv WHERE k = $1
      args: ["{{.Key}}"]
      answers:
        - {where: {affected: "1"}, is: ok}
        - {where: {affected: "0"}, is: fail}  # nobody held it, so no row was deleted
  ids:
    generate:
      postgres: SELECT nextval('items_n_seq')
      answers: [{where: {count: "1"}, is: ok, value: rows.0.0}]
  bank:
    # Both accounts change in one statement. Of two that block each other PostgreSQL rolls one back.
    read:
      postgres: SELECT name, balance FROM accounts WHERE k = $1
      args: ["{{.Key}}"]
      answers: [{has: rows, is: ok, value: rows}]
    transfer:
      postgres: >-
        INSERT INTO accounts (k, name, balance) VALUES ($1, $2::json->>'from', -($2::json->>'amount')::bigint), ($1, $2::json->>'to', ($2::json->>'amount')::bigint)
        ON CONFLICT (k, name) DO UPDATE SET balance = accounts.balance + excluded.balance
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{where: {affected: "2"}, is: ok}]
  store:
    # Lists are stored as their elements with a comma before each.
    read:
      postgres: SELECT CASE WHEN v LIKE ',%' THEN '[' || substr(v, 2) || ']' ELSE v END FROM kv WHERE k = $1
      args: ["{{.Key}}"]
      answers:
        - {where: {count: "0"}, is: absent}  # the key has no row
        - {where: {count: "1"}, is: ok, value: rows.0.0}
    write:
      postgres: INSERT INTO kv (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = excluded.v
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{where: {affected: "1"}, is: ok}]
    append:
      postgres: INSERT INTO kv (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = kv.v || excluded.v
      args: ["{{.Key}}", ",{{.Value}}"]
      answers: [{where: {affected: "1"}, is: ok}]
