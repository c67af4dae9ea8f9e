package promise

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
	"senkei/internal/check/judge"
	"senkei/nemesis"
)

// A correct server may make a write visible before its log is on disk.
func TestCrashMayRollBackUnacknowledgedWrite(t *testing.T) { testRollback(t, history.Write, "5") }

func TestCrashMayRollBackUnacknowledgedDelete(t *testing.T) {
	testRollback(t, history.Delete, history.Absent)
}

func testRollback(t *testing.T, update history.Func, value history.Value) {
	status := func(acknowledged, crashed bool, defined ...nemesis.Definition) checker.Status {
		b := history.NewBuilder()
		now := time.Duration(0)
		do := func(p history.Process, f history.Func, in, out history.Value, outcome history.Outcome) {
			now += time.Second
			b.Invoke(p, "n1", history.Input{F: f, Key: "x", Value: in}, now)
			b.Complete(p, history.Output{Value: out}, outcome, "", now)
		}
		do(0, history.Write, "4", "", history.OK)
		if crashed { // the operations below happen during the fault
			b.Inject(1, "kill", "kill n1", now)
		}
		outcome := history.Unknown
		if acknowledged {
			outcome = history.OK
		}
		do(1, update, value, "", outcome)
		do(2, history.Read, "", value, history.OK)
		if crashed {
			b.Heal(1, now)
		}
		do(3, history.Read, "", "4", history.OK)
		c := Checker{History: judge.Hold(b.History(now)), Defined: defined}
		p := linearizable.Of(models.KV{})
		verdict := c.Check(t.Context(), p, checker.Limits{})
		require.Equal(t, checker.Invalid, verdict.Status)
		return c.tolerateRollbacks(t.Context(), p, verdict, checker.Limits{}).Status
	}
	require.Equal(t, checker.Valid, status(false, true))
	require.Equal(t, checker.Invalid, status(false, false), "no node crashed")
	require.Equal(t, checker.Invalid, status(true, true), "the write was acknowledged")
	require.Equal(t, checker.Invalid, status(false, true, nemesis.Definition{Name: "kill"}), "it is only called kill")
	require.Equal(t, checker.Valid, status(false, true, nemesis.Definition{Name: "kill", Effect: nemesis.Crashes}))
}
