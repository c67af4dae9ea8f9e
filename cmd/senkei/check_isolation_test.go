package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/isolation"
	"senkei/cmd/senkei/internal/cli"
)

// transactions holds small histories in every transaction format, each with the strongest levels
// that allow it and the weakest that do not.
var transactions = []struct {
	name, text     string
	allow, exclude []isolation.Level
}{
	{
		"two doctors both leave their shift", doctors,
		[]isolation.Level{isolation.SessionSnapshotIsolation}, []isolation.Level{isolation.Serializable},
	},
	{
		"a counter that each client raises in turn", counted,
		[]isolation.Level{isolation.SessionSerializable}, nil,
	},
	{
		"two clients raise a counter from the same value", "w(1,10,0,1)\nr(1,10,1,2)\nw(1,11,1,2)\nr(1,10,2,3)\nw(1,12,2,3)\n",
		[]isolation.Level{isolation.Causal}, []isolation.Level{isolation.SnapshotIsolation},
	},
	{
		"half of a transfer is seen", "w(1,5,0,1)\nw(2,5,0,1)\nr(1,0,1,1)\nr(2,5,1,1)\n",
		[]isolation.Level{isolation.ReadCommitted}, []isolation.Level{
			isolation.ReadAtomic, isolation.SnapshotIsolation,
		},
	},
	{
		"the older value comes second", "w(1,5,0,1)\nw(2,5,0,1)\nr(2,5,1,1)\nr(1,0,1,1)\n",
		[]isolation.Level{isolation.PL2}, []isolation.Level{isolation.ReadCommitted, isolation.SnapshotIsolation},
	},
	{
		"an answer without its question",
		`{"params":{"id":1},"data":[[{"events":[{"Write":{"variable":3,"version":1}}],"committed":true}],
[{"events":[{"Read":{"variable":3,"version":1}}],"committed":true},{"events":[{"Write":{"variable":4,"version":1}}],"committed":true}],
[{"events":[{"Read":{"variable":4,"version":1}}],"committed":true},{"events":[{"Read":{"variable":3,"version":null}}],"committed":true}]]}`,
		[]isolation.Level{isolation.ReadAtomic, isolation.Serializable}, []isolation.Level{isolation.Causal},
	},
	{
		"two readers see two posts in opposite orders",
		`[[{"events":[{"Write":{"variable":1,"version":7}}],"committed":true}],[{"events":[{"Write":{"variable":2,"version":8}}],"committed":true}],
[{"events":[{"Read":{"variable":1,"version":7}},{"Read":{"variable":2,"version":null}}],"committed":true}],
[{"events":[{"Read":{"variable":1,"version":null}},{"Read":{"variable":2,"version":8}}],"committed":true}]]`,
		[]isolation.Level{isolation.Causal}, []isolation.Level{isolation.SnapshotIsolation},
	},
	{
		"a read of what was rolled back", "w(6,1,0,-1)\nr(6,1,1,1)\n",
		nil, []isolation.Level{isolation.PL2},
	},
	{
		"a read of what its writer changed again", "w(6,1,0,1)\nw(6,2,0,1)\nr(6,1,1,1)\n",
		nil, []isolation.Level{isolation.PL2},
	},
	{
		"two transactions read from each other", `{:type :ok :process 0 :value [[:w :a 1] [:r :b 2]]}
{:type :ok :process 1 :value [[:w :b 2] [:r :a 1]]}
`,
		nil, []isolation.Level{isolation.PL2},
	},
	{
		"a transaction does not see its own write", `{"type":"ok","process":0,"value":[["w","a",1]]}
{"type":"ok","process":1,"value":[["w","a",2],["r","a",1]]}
`,
		nil, []isolation.Level{isolation.PL2},
	},
	{
		"skewed appends", skewed,
		[]isolation.Level{isolation.StrongSnapshotIsolation}, []isolation.Level{isolation.Serializable},
	},
	{
		"appends in opposite orders", `{:type :invoke :process 0 :value [[:append :a 1] [:append :b 1]]}
{:type :invoke :process 1 :value [[:append :a 2] [:append :b 2]]}
{:type :ok :process 0 :value [[:append :a 1] [:append :b 1]]}
{:type :ok :process 1 :value [[:append :a 2] [:append :b 2]]}
{:type :invoke :process 0 :value [[:r :a nil] [:r :b nil]]}
{:type :ok :process 0 :value [[:r :a [1 2]] [:r :b [2 1]]]}
`,
		nil, []isolation.Level{isolation.PL2},
	},
	{
		"a read misses what was acknowledged before", `{"type":"invoke","process":0,"f":"txn","value":[["append","a",1]]}
{"type":"ok","process":0,"f":"txn","value":[["append","a",1]]}
{"type":"invoke","process":1,"f":"txn","value":[["r","a",null]]}
{"type":"ok","process":1,"f":"txn","value":[["r","a",[]]]}
`,
		[]isolation.Level{isolation.SessionSerializable}, []isolation.Level{isolation.StrongSnapshotIsolation},
	},
	{
		"an append of unknown outcome is read, and then missed",
		`[{"type":"invoke","process":0,"value":[["append","a",1]]},
{"type":"info","process":0,"value":[["append","a",1]]},
{"type":"invoke","process":1,"value":[["r","a",null]]},
{"type":"ok","process":1,"value":[["r","a",[1]]]},
{"type":"invoke","process":1,"value":[["r","a",null]]},
{"type":"ok","process":1,"value":[["r","a",[]]]}]`,
		[]isolation.Level{isolation.Serializable}, []isolation.Level{isolation.SessionSnapshotIsolation},
	},
	{
		"one read contradicts another", `{:type :ok :process 0 :value [[:append :a 1]]}
{:type :ok :process 1 :value [[:append :a 2]]}
{:type :ok :process 2 :value [[:r :a [1 2]]]}
{:type :ok :process 3 :value [[:r :a [2]]]}
`,
		nil, []isolation.Level{isolation.PL2},
	},
}

const (
	doctors = `[[{"events":[{"Write":{"variable":1,"version":1}},{"Write":{"variable":2,"version":1}}],"committed":true}],
 [{"events":[{"Read":{"variable":2,"version":1}},{"Write":{"variable":1,"version":5}}],"committed":true}],
 [{"events":[{"Read":{"variable":1,"version":1}},{"Write":{"variable":2,"version":6}}],"committed":true}]]
`
	counted = "w(9,1,0,1)\nr(9,1,1,1)\nw(9,2,1,1)\nr(9,2,0,2)\nw(9,3,0,2)\nr(9,3,2,1)\n"
	skewed  = `{"type":"invoke","process":0,"f":"txn","value":[["r","a",null],["append","b",1]]}
{"type":"invoke","process":1,"f":"txn","value":[["r","b",null],["append","a",2]]}
{"type":"ok","process":0,"f":"txn","value":[["r","a",[]],["append","b",1]]}
{"type":"ok","process":1,"f":"txn","value":[["r","b",[]],["append","a",2]]}
`
	takenBack = `{"type":"invoke","process":0,"f":"txn","value":[["append","a",1]]}
{"type":"invoke","process":1,"f":"txn","value":[["r","a",null]]}
{"type":"ok","process":1,"f":"txn","value":[["r","a",[1]]]}
{"type":"info","process":"nemesis","f":"kill","value":["n1"],"fault":1,"phase":"inject","text":"kill n1"}
{"type":"info","process":0,"f":"txn","value":[["append","a",1]]}
{"type":"invoke","process":1,"f":"txn","value":[["r","a",null]]}
{"type":"ok","process":1,"f":"txn","value":[["r","a",[]]]}
`
)

func TestIsolationVerdictsAreRightAndCertified(t *testing.T) {
	proof := filepath.Join(t.TempDir(), "certificate")
	for _, row := range transactions {
		path := writeTempFile(t, row.text)
		for _, l := range isolation.Levels {
			ofRegisters := []isolation.Level{isolation.ReadCommitted, isolation.ReadAtomic, isolation.Causal}
			if strings.Contains(row.text, "append") && slices.Contains(ofRegisters, l) {
				continue
			}
			want := cli.ExitUnknown // the history is inconclusive
			switch {
			case slices.ContainsFunc(row.allow, func(is isolation.Level) bool { return is.Implies(l) }):
				want = 0
			case slices.ContainsFunc(row.exclude, l.Implies):
				want = 1
			}
			code, stdout, stderr := senkei("check", path, "--level", string(l), "--certificate", proof)
			require.Equal(t, want, code, "%s by %s: %s%s", row.name, l, stdout, stderr)
			code, stdout, stderr = senkei("verify", path, proof)
			require.Equal(t, want&cli.ExitUnknown, code, "%s by %s: %s%s", row.name, l, stdout, stderr)
		}
	}
}

// writeTempFile writes text to a new file, and returns its path.
func writeTempFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "history")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestCheckListsAllowedIsolationLevels(t *testing.T) {
	s := newTranscript(t)
	s.senkei(cli.ExitInvalid, "check", writeTempFile(t, doctors))
	s.senkei(0, "check", writeTempFile(t, counted))
}

func TestLevelFlagNeedsTransactions(t *testing.T) {
	s := newTranscript(t)
	s.senkei(cli.ExitUsage, "check", writeTempFile(t, counted), "--level", "chaos")
	path := filepath.Join(t.TempDir(), "register.jsonl")
	require.NoError(t,
		os.WriteFile(path,
			[]byte(`{"process":1,"type":"invoke","f":"read"}`+"\n"+`{"process":1,"type":"ok","f":"read","value":1}`+
				"\n"), 0o600))
	s.senkei(cli.ExitUsage, "check", path, "--level", "serializable")
}

func TestTransactionCertificateVerifiesOnlyItsHistory(t *testing.T) {
	proof := filepath.Join(t.TempDir(), "certificate")
	path := writeTempFile(t, doctors)
	s := newTranscript(t)
	s.senkei(cli.ExitInvalid, "check", path, "--certificate", proof)
	s.senkei(0, "verify", path, proof)
	s.senkei(cli.ExitInvalid, "verify", writeTempFile(t, counted), proof)
	register := filepath.Join(t.TempDir(), "register.jsonl")
	require.NoError(t, os.WriteFile(register, []byte(valid), 0o600))
	s.senkei(cli.ExitInvalid, "verify", register, proof)
}

func TestTransactionalRunGetsACertificate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	proof := filepath.Join(t.TempDir(), "certificate")
	require.NoError(t, os.Mkdir(dir, 0o700))
	for _, row := range []struct {
		test, history string
		code          int
		verified      int
		proved        string
	}{
		{`{"ended":"2026-01-02T03:04:05Z","workload":"txn-append"}`, skewed, 1, 0, "strict-serializable: violated"},
		{
			`{"ended":"2026-01-02T03:04:05Z","workload":"txn-append","level":"snapshot-isolation"}`, skewed, 0, 0,
			"snapshot-isolation: valid",
		},
		{`{"ended":"2026-01-02T03:04:05Z","workload":"txn-append"}`, takenBack, 1, 0, "strict-serializable: violated"},
		{
			`{"ended":"2026-01-02T03:04:05Z","workload":"txn-append","crash":"keeps-acknowledged"}`, takenBack, 0, 2,
			"strict-serializable: unknown: the run was checked without",
		},
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "test.json"), []byte(row.test), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "history.jsonl"), []byte(row.history), 0o600))
		code, stdout, stderr := senkei("check", dir, "--certificate", proof)
		require.Equal(t, row.code, code, "%s%s", stdout, stderr)
		code, stdout, stderr = senkei("verify", dir, proof)
		require.Equal(t, row.verified, code, "%s%s", stdout, stderr)
		require.Contains(t, stdout, row.proved)
	}
	newTranscript(t).senkei(cli.ExitInvalid, "check", dir, "--level", "session-snapshot-isolation")
}

func TestTransactionsAreConvertedForOtherTools(t *testing.T) {
	s := newTranscript(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "h.jsonl")
	require.NoError(t, os.WriteFile(path, []byte(`{"process":0,"type":"invoke","f":"txn","value":[["w",7,1]]}
{"process":0,"type":"ok","f":"txn","value":[["w",7,1]]}
{"process":1,"type":"invoke","f":"txn","value":[["r",7,null],["w",8,2]]}
{"process":1,"type":"info","f":"txn","value":[["r",7,null],["w",8,2]]}
`), 0o600))
	plume, _ := s.senkei(0, "convert", "--to", "plume", path)
	there := filepath.Join(dir, "h.txt")
	require.NoError(t, os.WriteFile(there, []byte(plume), 0o600))
	s.senkei(0, "convert", "--to", "dbcop", there)
	s.senkei(0, "convert", "--to", "edn", there)
	s.senkei(cli.ExitUsage, "convert", "--to", "csv", there)
	require.NoError(t, os.WriteFile(path, []byte(stale), 0o600))
	s.senkei(cli.ExitUsage, "convert", "--to", "dbcop", path)
}
