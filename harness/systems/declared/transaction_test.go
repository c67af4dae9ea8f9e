package declared

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// txnOf returns the operation that runs the micro-operations as one transaction.
func txnOf(ms ...history.Micro) history.Input {
	return history.Input{F: history.Txn, Value: history.Transaction(ms...)}
}

func txnRead(key string) history.Micro { return history.Micro{F: history.Read, Key: key} }

func txnWrite(key string, v history.Value) history.Micro {
	return history.Micro{F: history.Write, Key: key, Value: v}
}

func txnAppend(key string, v history.Value) history.Micro {
	return history.Micro{F: history.Append, Key: key, Value: v}
}

// runTxn runs a transaction and returns its result.
func runTxn(t *testing.T, sys cluster.System, at cluster.Node, in history.Input) history.Value {
	out, err := invoke(t, sys, at, history.OnStore, in)
	require.NoError(t, err)
	return out.Value
}

func TestRedisTxnIsAtomic(t *testing.T) {
	at, sys := redisServer(t), standaloneRedis(t)
	checkStepwiseTxns(t, sys, at)
	_, err := invoke(t, sys, at, history.OnRegister, history.Input{F: history.Write, Key: "full", Value: "1"})
	require.NoError(t, err)
	l := protocol.NewConn("redis", protocol.Config{Address: at.Ports["redis"]})
	defer l.Close()
	_, err = l.Send(t.Context(), protocol.Request{Words: []string{"CONFIG", "SET", "min-replicas-to-write", "1"}})
	require.NoError(t, err)
	_, err = invoke(t, sys, at, history.OnStore, txnOf(txnRead("a"), txnWrite("a", "9")))
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	require.ErrorContains(t, err, "NOREPLICAS")
}

// checkStepwiseTxns runs transactions on an empty store and checks their results.
func checkStepwiseTxns(t *testing.T, sys cluster.System, at cluster.Node) {
	require.Equal(t, history.Value(`[["r","a",null],["w","a",1],["r","a",1],["append","b","x"],["append","b",2]]`),
		runTxn(t, sys, at, txnOf(txnRead("a"), txnWrite("a", "1"), txnRead("a"), txnAppend("b", `"x"`),
			txnAppend("b", "2"))))
	require.Equal(t, history.Value(`[["r","b",["x",2]],["r","a",1]]`),
		runTxn(t, sys, at, txnOf(txnRead("b"), txnRead("a"))))
	require.Equal(t, []history.Func{history.Txn}, sys.Functions(history.OnStore))
}
