# MariaDB, one node, over the protocol of MySQL.
system: mariadb
about: one MariaDB server, which has only its disk to survive by
promise:
  consistency: linearizable
  # Repeatable reads take a snapshot, and writes change what is newest, so that updates get lost, unless
  # innodb_snapshot_isolation is on (https://mariadb.com/kb/en/innodb-system-variables/#innodb_snapshot_isolation).
  isolation: {serializable: serializable, repeatable-read: pl-2, read-committed: pl-2}
  # InnoDB shows a commit to others, and then writes its log (commit_in_memory in trx0trx.cc).
  crash: keeps-acknowledged
  note: this covers single statements about one row on one server; an acknowledged commit survives a crash while innodb_flush_log_at_trx_commit is 1, as it is by default
vars: {port: 3306, user: root, password: "", database: mysql}
nodes: 1
ports: {sql: "{{.Vars.port}}"}
processes:
  mariadb:
    image: mariadb:11
    image-args: [sh]
    binary: sh
    pack:
      - /usr/bin/mariadb-install-db
      - /usr/bin/my_print_defaults
      - /usr/bin/resolveip
      - /usr/sbin/mariadbd
      - /usr/share/mysql
      - /etc/passwd
      - /bin/sh
      - /bin/id
      - /bin/rm
      - /bin/sync
      - /bin/mv
      - /bin/cat
      - /bin/sed
      - /bin/chmod
      - /bin/dirname
      - /bin/mkdir
      - /bin/uname
      - /bin/hostname
    args: ["{{.Data}}/start.sh"]
    files:
      start.sh: |
        set -e
        export TMPDIR={{shell .Data}}
        data={{shell .Data}}/maria
        if [ "$(id -u)" = 0 ]; then as=--user=root; fi
        if ! [ -d "$data" ]; then
          rm -rf "$data.new"
          mariadb-install-db --no-defaults $as --datadir="$data.new" --skip-test-db --auth-root-authentication-method=normal >/dev/null
          mkdir -p "$data.new"/{{shell .Vars.database}}
          sync "$data.new" "$data.new"/* "$data.new"/*/*
          mv "$data.new" "$data"
          sync {{shell .Data}}
        fi
        exec mariadbd --no-defaults $as --datadir="$data" --bind-address={{.Bind "sql"}} --port={{.Port "sql"}} --socket="$data/socket" --skip-name-resolve --skip-grant-tables --transaction-isolation=READ-COMMITTED
ready:
  - mysql: SELECT 1
form:
  - mysql: CREATE TABLE IF NOT EXISTS kv (k varchar(64) PRIMARY KEY, v text NOT NULL)
  - mysql: CREATE TABLE IF NOT EXISTS items (n bigint AUTO_INCREMENT PRIMARY KEY, k varchar(64) NOT NULL, v varchar(64) NOT NULL, KEY (k, n))
  - mysql: CREATE TABLE IF NOT EXISTS accounts (k varchar(64), name varchar(16), balance bigint NOT NULL, PRIMARY KEY (k, name))
clients:
  user: "{{.Vars.user}}"
  password: "{{.Vars.password}}"
  database: "{{.Vars.database}}"
  answers:
    - {error: "^1040 ", is: fail}  # too many connections: it was refused before it could ask anything
    - {error: "^1213 ", is: fail}  # a deadlock: InnoDB has rolled the whole transaction back
    - {error: "^1205 ", is: fail}  # no lock in time: InnoDB rolls the statement back, and here each is a transaction
objects:
  register:
    read:
      mysql: SELECT v FROM kv WHERE k = ?
      args: ["{{.Key}}"]
      answers:
        - {where: {count: "0"}, is: absent}  # the key has no row
        - {where: {count: "1"}, is: ok, value: rows.0.0}
    write:
      mysql: REPLACE INTO kv (k, v) VALUES (?, ?)
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{has: affected, is: ok}]
    cas:
      mysql: >-
        {{if .Expect}}UPDATE kv SET v = ? WHERE v = ? AND k = ?
        {{else}}INSERT IGNORE INTO kv (v, k) SELECT ?, ? WHERE '' = ?{{end}}
      args: ["{{.Value}}", "{{or .Expect .Key}}", "{{if .Expect}}{{.Key}}{{end}}"]
      answers:
        - {where: {affected: "1"}, is: ok}
        - {where: {affected: "0"}, is: fail}  # no row had the expected value, or for "nothing" one was there
    delete:
      mysql: DELETE FROM kv WHERE k = ?
      args: ["{{.Key}}"]
      answers: [{has: affected, is: ok}]
  set:
    read:
      mysql: SELECT DISTINCT v FROM items WHERE k = ?
      args: ["{{.Key}}"]
      answers: [{has: rows, is: ok, value: rows.*.0}]
    add:
      mysql: INSERT INTO items (k, v) VALUES (?, ?)
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{where: {affected: "1"}, is: ok}]
  counter:
    read:
      mysql: SELECT balance FROM accounts WHERE k = ?
      args: ["{{.Key}}"]
      answers:
        - {where: {count: "0"}, is: absent}  # nothing was added yet
        - {where: {count: "1"}, is: ok, value: rows.0.0}
    add:
      mysql: INSERT INTO accounts (k, name, balance) VALUES (?, '', ?) ON DUPLICATE KEY UPDATE balance = balance + VALUES(balance)
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{has: affected, is: ok}]
  queue:
    enqueue:
      mysql: INSERT INTO items (k, v) VALUES (?, ?)
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{where: {affected: "1"}, is: ok}]
    dequeue:
      mysql: DELETE FROM items WHERE k = ? ORDER BY n LIMIT 1 RETURNING v
      args: ["{{.Key}}"]
      answers:
        - {where: {count: "0"}, is: absent}  # the queue has no row, so none was deleted
        - {where: {count: "1"}, is: ok, value: rows.0.0}
    drain:
      mysql: DELETE FROM items WHERE k = ? RETURNING v
      args: ["{{.Key}}"]
      answers: [{has: rows, is: ok, value: rows.*.0}]
  lock:
    acquire:
      mysql: INSERT IGNORE INTO kv (k, v) VALUES (?, 'held')
      args: ["{{.Key}}"]
      answers:
        - {where: {affected: "1"}, is: ok}
        - {where: {affected: "0"}, is: fail}  # the row of its holder is there, so none was inserted
    release:
      mysql: DELETE FROM kv WHERE k = ?
      args: ["{{.Key}}"]
      answers:
        - {where: {affected: "1"}, is: ok}
        - {where: {affected: "0"}, is: fail}  # nobody held it, so no row was deleted
  bank:
    # Both accounts change in one statement.
    read:
      mysql: SELECT name, balance FROM accounts WHERE k = ?
      args: ["{{.Key}}"]
      answers: [{has: rows, is: ok, value: rows}]
    transfer:
      mysql: >-
        INSERT INTO accounts (k, name, balance)
        SELECT ?, JSON_VALUE(t.j, CONCAT('$.', leg.side)), leg.sign * JSON_VALUE(t.j, '$.amount')
        FROM (SELECT ? AS j) t, (SELECT 'from' AS side, -1 AS sign UNION ALL SELECT 'to', 1) leg
        ON DUPLICATE KEY UPDATE balance = balance + VALUES(balance)
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{has: affected, is: ok}]
  store:
    # Lists are stored as their elements with a comma before each.
    read:
      mysql: SELECT IF(v LIKE ',%', CONCAT('[', SUBSTR(v, 2), ']'), v) FROM kv WHERE k = ?
      args: ["{{.Key}}"]
      answers:
        - {where: {count: "0"}, is: absent}  # the key has no row
        - {where: {count: "1"}, is: ok, value: rows.0.0}
    write:
      mysql: INSERT INTO kv (k, v) VALUES (?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v)
      args: ["{{.Key}}", "{{.Value}}"]
      answers: [{has: affected, is: ok}]
    append:
      mysql: INSERT INTO kv (k, v) VALUES (?, ?) ON DUPLICATE KEY UPDATE v = CONCAT(v, VALUES(v))
      args: ["{{.Key}}", ",{{.Value}}"]
      answers: [{has: affected, is: ok}]
