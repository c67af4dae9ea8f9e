package record

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/history"
	"senkei/workloads"
)

func readOf(key string, v history.Value) history.Micro {
	return history.Micro{F: history.Read, Key: key, Value: v}
}

func appendTo(key string, v history.Value) history.Micro {
	return history.Micro{F: history.Append, Key: key, Value: v}
}

// recordTxn records a committed transaction of process p.
func recordTxn(b *history.Builder, p history.Process, ms ...history.Micro) {
	asked := make([]history.Micro, len(ms))
	for i, m := range ms {
		if asked[i] = m; m.F == history.Read {
			asked[i].Value = history.Absent
		}
	}
	b.Invoke(p, "n1", history.Input{F: history.Txn, Value: history.Transaction(asked...)}, 0)
	b.Complete(p, history.Output{Value: history.Transaction(ms...)}, history.OK, "", 0)
}

// rolledBackRead returns a history in which a transaction read a write that a crash then rolled back.
func rolledBackRead(alsoWrites ...history.Micro) history.History {
	b := history.NewBuilder()
	recordTxn(b, 0, appendTo("x", "1"))
	b.Invoke(1, "n1", history.Input{F: history.Txn, Value: history.Transaction(appendTo("x", "5"))}, 0)
	recordTxn(b, 2, append([]history.Micro{readOf("x", "[1,5]")}, alsoWrites...)...)
	b.Inject(1, "kill", "kill n1", 0)
	b.Complete(1, history.Output{}, history.Unknown, "connection reset", 0)
	b.Heal(1, 0)
	recordTxn(b, 3, readOf("x", "[1]"))
	return b.History(0)
}

func TestRolledBackTransactionReadIsTolerated(t *testing.T) {
	onlyPaused, killedEarlier := rolledBackRead(), rolledBackRead()
	onlyPaused.Faults[0].Kind = "pause"
	killedEarlier.Faults[0].From, killedEarlier.Faults[0].To = 0, 1
	for _, row := range []struct {
		crash   string
		history history.History
		want    checker.Status
	}{
		{"", rolledBackRead(), checker.Invalid},
		{KeepsAcknowledged, rolledBackRead(), checker.Valid},
		{KeepsAcknowledged, onlyPaused, checker.Invalid},
		{KeepsAcknowledged, killedEarlier, checker.Invalid},
		// Its acknowledged write is logged after the one that it read.
		{KeepsAcknowledged, rolledBackRead(appendTo("y", "1")), checker.Invalid},
	} {
		p := Record{Test: Test{Crash: row.crash}}.AdaptWorkload(workloads.TxnAppend()).Property
		require.Equal(t, row.want, p.Check(t.Context(), row.history, checker.Limits{}).Status, "%+v", row)
	}
}

func TestTransactionsAreJudgedByTheLevelAskedFor(t *testing.T) {
	h := rolledBackRead()
	h.Ops = h.Ops[:3] // the last one reads an open transaction's write
	for level, name := range map[isolation.Level]string{"": "strict serializability", isolation.SnapshotIsolation: "snapshot isolation"} {
		v := Record{Test: Test{Level: level}}.AdaptWorkload(workloads.TxnAppend()).Property.Check(t.Context(), h, checker.Limits{})
		require.Equal(t, checker.Valid, v.Status)
		require.Equal(t, name, v.Property)
	}
	require.Implements(t, (*checker.Keyed)(nil), Record{Test: Test{Level: isolation.Causal}}.AdaptWorkload(workloads.Register()).Property, "others are not")
}
