//go:build unix

package declared

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/known"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testport"
)

// postgresServer starts a real PostgreSQL server from the built-in description, as an unprivileged user.
func postgresServer(t *testing.T) (cluster.System, cluster.Node) {
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb"); len(found) == 0 {
		t.Skip("PostgreSQL is not here: apt-get install postgresql")
	}
	text, err := known.Source("postgresql")
	require.NoError(t, err)
	d, err := description.Read(text, "postgresql.yaml", "/", nil)
	require.NoError(t, err)
	sys := New(d, Options{Processes: true})
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"sql": testport.Reserve(t)}}
	dir, err := os.MkdirTemp("", "senkei sql-") // the start script must quote the path
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	launch := sys.Launch(cluster.Endpoint{
		ID:      "n1",
		Nodes:   []history.NodeID{"n1"},
		Listen:  at.Ports,
		Peers:   map[history.NodeID]cluster.Ports{"n1": at.Ports},
		DataDir: dir,
	})
	for name, text := range launch.Files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	cmd := exec.Command(launch.Processes[0].Binary, launch.Processes[0].Args...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if os.Getuid() == 0 {
		who, err := user.Lookup("postgres")
		require.NoError(t, err)
		uid, _ := strconv.Atoi(who.Uid)
		gid, _ := strconv.Atoi(who.Gid)
		require.NoError(t, os.Chown(dir, uid, gid))
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	}
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGQUIT) // ends its children too
		_ = cmd.Wait()
	})
	require.Eventually(t, func() bool {
		return sys.Ready(context.Background(), at) == nil
	}, time.Minute, 100*time.Millisecond)
	require.NoError(t, sys.(cluster.Former).Form(t.Context(), []cluster.Node{at}))
	return sys, at
}

func TestOperationsInSQLAgainstARealServer(t *testing.T) {
	testlevel.Slow(t, testlevel.Store)
	sys, at := postgresServer(t)
	do := func(o history.Object, in history.Input) history.Output {
		in.Key = string(o)
		out, err := invoke(t, sys, at, o, in)
		require.NoError(t, err, "%s %s", o, in.F)
		return out
	}
	cas := func(expect, value history.Value) (history.Output, error) {
		return invoke(t, sys, at, history.OnRegister, history.Input{
			F:      history.CAS,
			Key:    "register",
			Expect: expect,
			Value:  value,
		})
	}
	read := history.Input{F: history.Read}
	require.Equal(t, history.Output{}, do(history.OnRegister, read))
	out, err := cas(history.Absent, "1")
	require.NoError(t, err)
	require.True(t, out.Swapped)
	for _, expect := range []history.Value{history.Absent, "2"} {
		_, err = cas(expect, "3")
		require.ErrorIs(t, err, cluster.ErrNoEffect)
	}
	out, err = cas("1", "3")
	require.NoError(t, err)
	require.True(t, out.Swapped)
	do(history.OnRegister, history.Input{F: history.Write, Value: `"x"`})
	require.Equal(t, history.Value(`"x"`), do(history.OnRegister, read).Value)
	do(history.OnRegister, history.Input{F: history.Delete})
	require.Equal(t, history.Output{}, do(history.OnRegister, read))

	do(history.OnCounter, history.Input{F: history.Add, Value: "4"})
	do(history.OnCounter, history.Input{F: history.Add, Value: "-1"})
	require.Equal(t, history.Value("3"), do(history.OnCounter, read).Value)
	do(history.OnList, history.Input{F: history.Append, Value: "7"})
	do(history.OnList, history.Input{F: history.Append, Value: "5"})
	require.Equal(t, history.Value("[7,5]"), do(history.OnList, read).Value)
	do(history.OnSet, history.Input{F: history.Add, Value: "5"})
	require.Equal(t, history.Value("[5]"), do(history.OnSet, read).Value)

	_, err = invoke(t, sys, at, history.OnCounter, history.Input{F: history.Add, Key: "counter", Value: `"x"`})
	require.ErrorContains(t, err, "22P02")
	require.Equal(t, history.Unknown, cluster.OutcomeOf(err), "an error that no rule names")
}

func TestDeclinedStepRollsBack(t *testing.T) {
	sys, at := postgresServer(t)
	text, err := known.Source("postgresql")
	require.NoError(t, err)
	declines := strings.Replace(string(text), `          answers: [{where: {affected: "1"}, is: ok}]`+"\n",
		`          answers: [{where: {affected: "9"}, is: ok}, {where: {affected: "1"}, is: fail}]`+"\n", 1)
	require.NotEqual(t, string(text), declines)
	d, err := description.Read([]byte(declines), "declines.yaml", "/", nil)
	require.NoError(t, err)
	_, err = invoke(t, New(d, Options{}), at, history.OnList, history.Input{F: history.Append, Key: "k", Value: "1"})
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	out, err := invoke(t, sys, at, history.OnList, history.Input{F: history.Read, Key: "k"})
	require.NoError(t, err)
	require.Equal(t, history.List(), out.Value)
}

func TestSQLTxnUsesRequestedIsolation(t *testing.T) {
	sys, at := postgresServer(t)
	checkStepwiseTxns(t, sys, at)
	text, err := known.Source("postgresql")
	require.NoError(t, err)
	for _, level := range []string{"serializable", "repeatable-read", "read-committed"} {
		asks := strings.ReplaceAll(string(text),
			"SELECT CASE WHEN v LIKE ',%' THEN '[' || substr(v, 2) || ']' ELSE v END FROM kv WHERE k = $1",
			`SELECT to_json(replace(current_setting('transaction_isolation'), ' ', '-'))::text WHERE $1 = $1`)
		require.NotEqual(t, string(text), asks)
		d, err := description.Read([]byte(asks), "asks.yaml", "/", nil)
		require.NoError(t, err)
		require.Equal(t, history.Value(`[["r","a","`+level+`"]]`),
			runTxn(t, New(d, Options{Isolation: level}), at, txnOf(txnRead("a"))))
	}
	refuses := strings.ReplaceAll(string(text), `args: ["{{.Key}}", ",{{.Value}}"]`, `args: ["{{.Key}}"]`)
	d, err := description.Read([]byte(refuses), "refuses.yaml", "/", nil)
	require.NoError(t, err)
	_, err = invoke(t, New(d, Options{}), at, history.OnStore, txnOf(txnWrite("a", "5"), txnAppend("b", "5")))
	require.ErrorIs(t, err, cluster.ErrNoEffect, "a statement failed before the COMMIT")
	require.Equal(t, history.Value(`[["r","a",1]]`), runTxn(t, sys, at, txnOf(txnRead("a"))))
}

func TestFailedCommitUsesRulesOfLastWrite(t *testing.T) {
	_, at := postgresServer(t)
	l := protocol.NewConn("postgres", protocol.Config{Address: at.Ports["sql"], Login: protocol.Credentials{User: "senkei", Database: "postgres"}})
	defer l.Close()
	// Make every COMMIT of a write report statement_completion_unknown.
	for _, statement := range []string{
		`CREATE FUNCTION doubt() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE SQLSTATE ''40003''; END'`,
		`CREATE CONSTRAINT TRIGGER doubt AFTER INSERT ON kv INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION doubt()`,
	} {
		a, err := l.Send(t.Context(), protocol.Request{Statement: statement})
		require.NoError(t, err)
		require.Empty(t, a.ServerError)
	}
	// A read has no effect, so it may count any error as a failure.
	d := read(t, `system: doubtful
promise: {consistency: linearizable}
ports: {sql: 0}
processes: {server: {binary: /bin/true}}
clients: {user: senkei, database: postgres}
objects:
  store:
    read: {postgres: SELECT 1, answers: [{is: ok, value: rows.0.0}, {error: ".", is: fail}]}
    write: {postgres: "INSERT INTO kv VALUES ('a', '1')", answers: [{is: ok}]}
    append: {postgres: "INSERT INTO kv VALUES ('b', '1')", answers: [{is: ok}, {error: "^40003 ", is: fail}]}
`)
	require.Empty(t, d.UnsoundFailRules())
	for _, row := range []struct {
		name string
		txn  history.Input
		want history.Outcome
	}{
		{"a read comes first", txnOf(txnRead("a"), txnWrite("a", "1")), history.Unknown},
		{"a read comes last", txnOf(txnWrite("a", "1"), txnRead("a")), history.Unknown},
		{"the last write has a rule", txnOf(txnWrite("a", "1"), txnAppend("b", "1"), txnRead("a")), history.Failed},
	} {
		t.Run(row.name, func(t *testing.T) {
			_, err := invoke(t, New(d, Options{}), at, history.OnStore, row.txn)
			require.ErrorContains(t, err, "40003")
			require.Equal(t, row.want, cluster.OutcomeOf(err))
		})
	}
}

// runConcurrentTxns has concurrent clients each read two registers and write one of them.
func runConcurrentTxns(ctx context.Context, sys cluster.System, at cluster.Node, prefix string) history.History {
	const clients, each, onPair = 6, 100, 25
	b := history.NewBuilder()
	var clock sync.Mutex
	var all sync.WaitGroup
	for p := range history.Process(clients) {
		all.Go(func() {
			c := sys.Open(at, history.OnStore)
			defer c.Close()
			for n := range each {
				pair := []string{prefix + "x" + strconv.Itoa(n/onPair), prefix + "y" + strconv.Itoa(n/onPair)}
				in := txnOf(txnRead(pair[0]), txnRead(pair[1]),
					txnWrite(pair[int(p)%2], history.Int(int64(int(p)*each+n))))
				clock.Lock()
				b.Invoke(p, at.ID, in, 0)
				clock.Unlock()
				out, err := c.Invoke(ctx, in)
				clock.Lock()
				op := b.Complete(p, out, cluster.OutcomeOf(err), fmt.Sprint(err), 0)
				clock.Unlock()
				if op.Outcome == history.Unknown {
					return
				}
			}
		})
	}
	all.Wait()
	return b.History(0)
}

func TestPostgresGivesExactlyPromisedIsolation(t *testing.T) {
	testlevel.Slow(t, testlevel.Store)
	_, at := postgresServer(t)
	text, err := known.Source("postgresql")
	require.NoError(t, err)
	d, err := description.Read(text, "postgresql.yaml", "/", nil)
	require.NoError(t, err)
	for asked, exceeds := range map[string]isolation.Level{
		"read-committed": isolation.SnapshotIsolation, "repeatable-read": isolation.Serializable, "serializable": "",
	} {
		_, promised, err := d.Isolation(asked)
		require.NoError(t, err)
		h := runConcurrentTxns(t.Context(), New(d, Options{Isolation: asked}), at, asked)
		v := isolation.Property(promised).Check(t.Context(), h, checker.Limits{})
		require.Equal(t, checker.Valid, v.Status, "%s: %s", asked, v.Reason)
		if exceeds != "" {
			require.Equal(t, checker.Invalid,
				isolation.Property(exceeds).Check(t.Context(), h, checker.Limits{}).Status, asked)
		}
	}
}
