package promise

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/history"
)

// A correct server may make a write visible before its log is on disk.
func TestCrashMayRollBackUnacknowledgedWrite(t *testing.T) { testRollback(t, history.Write, "5") }

func TestCrashMayRollBackUnacknowledgedDelete(t *testing.T) {
	testRollback(t, history.Delete, history.Absent)
}

func testRollback(t *testing.T, update history.Func, value history.Value) {
	status := func(acknowledged, crashed bool, defined map[string]bool) checker.Status {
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
		c := Checker{History: parallel.Hold(b.History(now)), Promise: Promise{Crash: KeepsAcknowledged}, Crashes: CrashFinder{Defined: defined}}
		p := linearizable.Of(models.KV{})
		verdict := c.Check(t.Context(), p, checker.Limits{})
		require.Equal(t, checker.Invalid, verdict.Status)
		_, verdict = c.CheckProperty(t.Context(), p, checker.Limits{})
		return verdict.Status
	}
	require.Equal(t, checker.Valid, status(false, true, nil))
	require.Equal(t, checker.Invalid, status(false, false, nil), "no node crashed")
	require.Equal(t, checker.Invalid, status(true, true, nil), "the write was acknowledged")
	require.Equal(t, checker.Invalid, status(false, true, map[string]bool{"kill": false}), "it is only called kill")
	require.Equal(t, checker.Valid, status(false, true, map[string]bool{"kill": true}))
}

func TestAnUnconfirmedCrashMayRollBackOnlyUnacknowledgedWrites(t *testing.T) {
	for script, want := range map[string]checker.Status{
		"write 4; write? 5; read 5; read 4": checker.Valid,
		"write 4; write 5; read 5; read 4":  checker.Invalid,
	} {
		c := parseScript(KeepsAcknowledged, script)
		c.Crashes.Unconfirmed = true
		_, verdict := c.CheckProperty(t.Context(), linearizable.Of(models.KV{}), checker.Limits{})
		require.Equal(t, want, verdict.Status, script)
	}
}

// parseScript returns a checker for one key's operations, such as "add 1; add? 2; read [1,2]; kill; heal". A question mark stands for
// an unknown outcome.
func parseScript(crash, script string) Checker {
	b, c := history.NewBuilder(), Checker{Promise: Promise{Crash: crash}}
	var now, killed time.Duration
	for i, step := range strings.Split(script, "; ") {
		now += time.Second
		word, value, _ := strings.Cut(step, " ")
		switch word {
		case "kill", "disk":
			killed = now
			b.Inject(int(killed.Seconds()), word, word, now)
		case "heal":
			b.Heal(int(killed.Seconds()), now)
			if crash == KeepsNothing {
				c.Outages = append(c.Outages, Outage{From: killed, To: now})
			}
		default:
			op := history.Op{In: history.Input{F: history.Func(strings.TrimSuffix(word, "?")), Key: "x", Value: history.Value(value)}}
			if !strings.HasSuffix(word, "?") {
				op.Outcome = history.OK
			}
			if op.In.F.RequiresResult() {
				op.In.Value, op.Out.Value = history.Absent, op.In.Value
			}
			b.Invoke(history.Process(i), "n1", op.In, now)
			b.Complete(history.Process(i), op.Out, op.Outcome, "", now)
		}
	}
	c.History = parallel.Hold(b.History(now))
	return c
}

func judgeScript(t *testing.T, p checker.Property, crash, script string) checker.Verdict {
	_, v := parseScript(crash, script).CheckProperty(t.Context(), p, checker.Limits{})
	return v
}

func TestAReadOfAnUnacknowledgedWriteIsStillChecked(t *testing.T) {
	for script, want := range map[string]checker.Status{
		"read [1,2]; kill; heal; read [1]":             checker.Valid,
		"kill; read [1,2]; read [1]; read [1,2]; heal": checker.Valid,
		"kill; heal; read [1,2]; kill; heal; read [1]": checker.Valid,
		"disk; heal; read [1,2]; read [1]":             checker.Valid,
		"read [2]; kill; heal; read [1]":               checker.Invalid,
		"kill; read [2]; heal; read [1]":               checker.Invalid,
		"kill; heal; read [2]":                         checker.Invalid,
		"disk; heal; read [2]":                         checker.Invalid,
		"read [1,2]; read [1]; kill; heal":             checker.Invalid,
		"kill; heal; read [1,2]; read [1]":             checker.Invalid,
	} {
		require.Equal(t, want, judgeScript(t, specs.Set.Property, KeepsAcknowledged, "add 1; add? 2; "+script).Status, script)
	}
}

func TestCrashMayRollBackUnacknowledgedDequeue(t *testing.T) {
	v := judgeScript(t, specs.UnorderedQueue.Property, KeepsAcknowledged, "enqueue 1; dequeue?; dequeue; kill; heal; dequeue 1")
	require.Equal(t, checker.Valid, v.Status, v.Reason)
}

// The check up to the crash does not see the later write, so its explanation must not deny that write.
func TestAValueReadBeforeItsWriteHadNotBeenWritten(t *testing.T) {
	b := history.NewBuilder()
	now := time.Duration(0)
	do := func(p history.Process, outcome history.Outcome, micros ...history.Micro) {
		now += time.Second
		transaction := history.Transaction(micros...)
		b.Invoke(p, "n1", history.Input{F: history.Txn, Value: transaction}, now)
		b.Complete(p, history.Output{Value: transaction}, outcome, "", now)
	}

	do(0, history.Unknown, history.Micro{F: history.Write, Key: "y", Value: "1"})
	do(1, history.OK, history.Micro{F: history.Read, Key: "x", Value: "4"}, history.Micro{F: history.Read, Key: "y", Value: "1"})
	b.Inject(1, "kill", "kill n1", now)
	b.Heal(1, now)
	do(2, history.OK, history.Micro{F: history.Write, Key: "x", Value: "4"})
	do(3, history.OK, history.Micro{F: history.Read, Key: "y"})

	p := Transactions{Property: isolation.Property(isolation.StrictSerializable), MayRollBack: true}
	verdict := p.Check(t.Context(), b.History(now), checker.Limits{})
	require.Equal(t, checker.Invalid, verdict.Status)
	require.Equal(t, "T1 read 4 from x, but no transaction had written 4 there.", verdict.Reason)
}
