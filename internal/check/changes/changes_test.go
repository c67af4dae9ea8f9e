package changes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/golden"
	"senkei/history"
)

// put returns a write, or a delete if v is Absent.
func put(key string, v history.Value, revision uint64) history.Op {
	op := history.Op{In: history.Input{F: history.Write, Key: key, Value: v}, Outcome: history.OK}
	if v == history.Absent {
		op.In.F = history.Delete
	}
	op.Out.Revision = revision
	return op
}

func follow(after uint64, changes history.Value) history.Op {
	in := history.Input{F: history.Follow, Key: "k", Value: history.Cursor{After: after}.Value()}
	return history.Op{In: in, Out: history.Output{Value: changes}, Outcome: history.OK}
}

func ending(outcome history.Outcome, op history.Op) history.Op {
	op.Outcome = outcome
	return op
}

// inTurn returns the history of three changes and then ops, none of which overlap.
func inTurn(ops ...history.Op) history.History {
	b := history.NewBuilder()
	for i, op := range append([]history.Op{put("k1", "1", 2), put("k1", "", 4), put("k2", "2", 6)}, ops...) {
		p, now := history.Process(i), time.Duration(i)*time.Second
		b.Invoke(p, "n1", op.In, now)
		b.Complete(p, op.Out, op.Outcome, "", now)
	}
	return b.History(time.Minute)
}

func TestLegalLogsAreValid(t *testing.T) {
	compacted := follow(1, `[]`)
	compacted.Out.Revision = 6
	for name, h := range map[string]history.History{
		"a watch lags":              inTurn(follow(1, `[[2,"k1",1]]`), follow(2, `[]`), follow(2, `[[4,"k1",null]]`)),
		"a watch starts again":      inTurn(follow(4, `[[6,"k2",2]]`), follow(3, `[[4,"k1",null]]`), follow(99, `[]`)),
		"revisions are compacted":   inTurn(compacted, follow(5, `[[6,"k2",2]]`)),
		"an unknown write happened": inTurn(ending(history.Unknown, put("k1", "3", 0)), follow(6, `[[7,"k1",3]]`)),
		"a delete found nothing":    inTurn(put("k1", "", 0), put("k1", "3", 7), follow(6, `[[7,"k1",3]]`)),
		"others use the store":      inTurn(put("x", "3", 7), put("k1", "4", 9), follow(6, `[[8,"key",0],[9,"k1",4]]`)),
	} {
		v := Log{Rising: true, Watched: true}.Scan(h.ByKey(), nil)
		require.Equal(t, checker.Valid, v.Status, "%s: %s", name, v.Reason)
	}
}

func TestViolationsAreNamed(t *testing.T) {
	unknown := ending(history.Unknown, put("k1", "3", 0))
	for _, c := range []struct {
		want checker.Kind
		h    history.History
	}{
		{revisionFell, inTurn(put("k3", "3", 5))},
		{revisionFell, inTurn(unknown, follow(6, `[[9,"k1",3]]`), put("k3", "4", 8))},
		{revisionShared, inTurn(follow(2, `[[4,"k2",2]]`))},
		{changeRepeated, inTurn(follow(6, `[[7,"k2",2]]`))},
		{watchWentBack, inTurn(follow(4, `[[6,"k2",2]]`), follow(6, `[[6,"k2",2]]`))},
		{watchEarly, inTurn(follow(9, `[[6,"k2",2]]`))},
		{watchInvented, inTurn(ending(history.Failed, unknown), follow(6, `[[7,"k1",3]]`))},
		{watchInvented, inTurn(follow(6, `[[7,"k1",3]]`), unknown)},
		{watchSkipped, inTurn(follow(3, `[[6,"k2",2]]`))},
		{watchSkipped, inTurn(unknown, put("k2", "4", 8), follow(6, `[[8,"k2",4]]`), follow(6, `[[7,"k1",3]]`))},
	} {
		v := Log{Rising: true}.Scan(c.h.ByKey(), nil)
		require.Equal(t, checker.Invalid, v.Status, c.want)
		require.Equal(t, c.want, v.Kind)
		golden.Says(t, v.Reason)
	}
}

func TestRevisionsMayFallIfConcurrentOrNotPromised(t *testing.T) {
	h := inTurn(put("k3", "3", 5))
	require.Equal(t, checker.Valid, Log{}.Scan(h.ByKey(), nil).Status)
	h.Ops[2].Complete, h.Ops[3].Invoke = h.Ops[3].Invoke, h.Ops[2].Complete
	require.Equal(t, checker.Valid, Log{Rising: true}.Scan(h.ByKey(), nil).Status)
}

func TestSilentOrMalformedWatchesProveNothing(t *testing.T) {
	for _, h := range []history.History{inTurn(follow(1, `[]`)), inTurn(follow(1, `[[2,"k1",1]]`), follow(2, `[[4,null]]`))} {
		require.Equal(t, checker.Unknown, Log{Watched: true}.Scan(h.ByKey(), nil).Status)
	}
}

func TestEachKindOfViolationIsReportedOnce(t *testing.T) {
	skipping := follow(3, `[[6,"k2",2]]`)
	v := Log{}.Scan(inTurn(follow(9, `[[6,"k2",2]]`), skipping, skipping).ByKey(), nil)
	require.Len(t, v.Parts, 2)
	require.Equal(t, []checker.Kind{watchEarly, watchSkipped}, []checker.Kind{v.Parts[0].Kind, v.Parts[1].Kind})
}
