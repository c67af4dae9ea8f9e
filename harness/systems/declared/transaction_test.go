package declared

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/isolation"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// runTxnStep runs the transaction of a script step and returns its result.
func runTxnStep(t *testing.T, sys cluster.System, at cluster.Node, s scriptStep) history.Value {
	out, err := invoke(t, sys, at, history.OnStore, s.Input)
	require.NoError(t, err)
	return out.Value
}

func TestRedisTxnIsAtomic(t *testing.T) {
	at, sys := redisServer(t), standaloneRedis(t)
	checkStepwiseTxns(t, sys, at)
	_, err := invoke(t, sys, at, history.OnRegister, history.Input{F: history.Write, Key: "full", Value: "1"})
	require.NoError(t, err)
	l := &redisConn{address: at.Ports["redis"]}
	defer l.close()
	_, err = l.send(t.Context(), request{words: []string{"CONFIG", "SET", "min-replicas-to-write", "1"}})
	require.NoError(t, err)
	_, err = invoke(t, sys, at, history.OnStore, transaction(readOf("a"), writeTo("a", "9")).Input)
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	require.ErrorContains(t, err, "NOREPLICAS")
}

// checkStepwiseTxns runs transactions on an empty store and checks their results.
func checkStepwiseTxns(t *testing.T, sys cluster.System, at cluster.Node) {
	require.Equal(t, history.Value(`[["r","a",null],["w","a",1],["r","a",1],["append","b","x"],["append","b",2]]`),
		runTxnStep(t, sys, at, transaction(readOf("a"), writeTo("a", "1"), readOf("a"), appendTo("b", `"x"`),
			appendTo("b", "2"))))
	require.Equal(t, history.Value(`[["r","b",["x",2]],["r","a",1]]`),
		runTxnStep(t, sys, at, transaction(readOf("b"), readOf("a"))))
	require.Equal(t, []history.Func{history.Txn}, sys.Functions(history.OnStore))
}

func TestTxnResponseCarriesReads(t *testing.T) {
	in := transaction(readOf("a"), writeTo("b", "1")).Input
	for answer, fits := range map[history.Value]bool{
		`[["r","a",7],["w","b",1]]`:    true,
		`[["read","a",7],["w","b",1]]`: true,
		`[["r","a",7]]`:                false,
		`[["r","a",7],["w","b",2]]`:    false,
		`[["r","c",7],["w","b",1]]`:    false,
		`{"a":7}`:                      false,
		history.Absent:                 false,
	} {
		v, err := parseTxnResult(in, answer)
		if !fits {
			require.Error(t, err, "%s", answer)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, history.Value(`[["r","a",7],["w","b",1]]`), v)
	}
}

func TestIsolationLevels(t *testing.T) {
	text, err := Source("postgresql")
	require.NoError(t, err)
	d, err := Read(text, "postgresql.yaml", "/", nil)
	require.NoError(t, err)
	for name, want := range map[string]isolation.Level{"": isolation.Serializable, "read-committed": isolation.PL2} {
		_, promised, err := d.Isolation(name)
		require.NoError(t, err)
		require.Equal(t, want, promised)
	}
	_, _, err = d.Isolation("chaos")
	golden.Says(t, err)
}
