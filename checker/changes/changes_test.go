package changes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/dev/golden"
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

// together returns the history of three changes, then a write of 3 to k1 and of 4 to k2 that overlap and both get
// revision 7, then a write of 5 to k3 at revision 8, and then ops.
func together(ops ...history.Op) history.History {
	h := inTurn(append([]history.Op{put("k1", "3", 7), put("k2", "4", 7), put("k3", "5", 8)}, ops...)...)
	overlap(h, 3)
	return h
}

// overlap makes operation i+1 begin before operation i ends.
func overlap(h history.History, i int) {
	h.Ops[i].Complete, h.Ops[i+1].Invoke = h.Ops[i+1].Invoke, h.Ops[i].Complete
}

func read(key string, v history.Value, revision uint64) history.Op {
	in := history.Input{F: history.Read, Key: key}
	return history.Op{In: in, Out: history.Output{Value: v, Revision: revision}, Outcome: history.OK}
}

var strictLog = Log{Rising: true, Watched: true, ReadRevisions: true, DeleteRevisions: true}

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

		"two keys share a revision":         together(follow(6, `[[7,"k2",4],[7,"k1",3],[8,"k3",5]]`)),
		"the store's keys share a revision": inTurn(follow(4, `[[5,"ka",1],[5,"kb",1],[6,"k",2],[6,"k2",2],[7,"ka",1]]`)),
		"a stream goes on in a revision":    together(follow(6, `[[7,"k2",4]]`), follow(7, `[]`), follow(7, `[[7,"k1",3],[8,"k3",5]]`)),
		"a stream breaks in a revision":     together(follow(6, `[[7,"k2",4]]`), follow(7, `[[8,"k3",5]]`)),

		"a read has its key's revision":   inTurn(follow(4, `[[6,"k2",2]]`), read("k2", "2", 6), read("k1", "", 4)),
		"a read has the store's revision": inTurn(follow(4, `[[6,"k2",2]]`), read("k2", "2", 9)),
		"a value is written twice":        inTurn(put("k2", "2", 7), follow(4, `[[6,"k2",2]]`), read("k2", "2", 6)),
		"an unknown delete came first": inTurn(
			ending(history.Unknown, put("k2", "", 0)), put("k2", "3", 7), put("k2", "", 0), follow(4, `[[6,"k2",2]]`)),
	} {
		v := strictLog.Scan(h.ByKey(), nil)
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
		{revisionShared, inTurn(follow(2, `[[4,"k1",1]]`))},
		{changeRepeated, inTurn(follow(6, `[[7,"k2",2]]`))},
		{watchWentBack, inTurn(follow(4, `[[6,"k2",2]]`), follow(6, `[[6,"k2",2]]`))},
		{watchEarly, inTurn(follow(9, `[[6,"k2",2]]`))},
		{watchInvented, inTurn(ending(history.Failed, unknown), follow(6, `[[7,"k1",3]]`))},
		{watchInvented, inTurn(follow(6, `[[7,"k1",3]]`), unknown)},
		{watchSkipped, inTurn(follow(3, `[[6,"k2",2]]`))},
		{watchSkipped, inTurn(unknown, put("k2", "4", 8), follow(6, `[[8,"k2",4]]`), follow(6, `[[7,"k1",3]]`))},
		{watchSkipped, together(follow(6, `[[7,"k2",4],[8,"k3",5]]`))},
		{watchWentBack, together(follow(6, `[[7,"k2",4],[7,"k1",3],[7,"k2",4]]`))},
		{watchWentBack, inTurn(follow(4, `[[5,"ka",1],[5,"kb",1]]`), follow(5, `[[5,"ka",1]]`))},
		{watchEarly, together(follow(7, `[[7,"k1",3]]`))},
		{watchWrongKey, inTurn(follow(2, `[[4,"",null],[6,"k2",2]]`))},
		{watchWrongKey, inTurn(follow(1, `[[2,"k1~",1],[4,"k1",null]]`))},
		{readMisdated, inTurn(read("k2", "2", 5))},
		{readMisdated, inTurn(read("k1", "1", 4))},
		{readNotCurrent, inTurn(unknown, follow(6, `[[7,"k1",3]]`), read("k1", "", 0))},
		{readMisdated, inTurn(unknown, read("k1", "3", 7), put("k2", "4", 8), follow(6, `[[8,"k2",4]]`))},
		{deleteMissed, inTurn(put("k2", "", 0))},
		{deleteMissed, inTurn(ending(history.Failed, put("k2", "", 0)), put("k2", "", 0), put("k2", "", 7))},
	} {
		v := strictLog.Scan(c.h.ByKey(), nil)
		require.Equal(t, checker.Invalid, v.Status, c.want)
		require.Equal(t, c.want, v.Kind)
		golden.Says(t, v.Reason)
	}
}

func TestRevisionsMayFallIfConcurrentOrNotPromised(t *testing.T) {
	h := inTurn(put("k3", "3", 5))
	require.Equal(t, checker.Valid, Log{}.Scan(h.ByKey(), nil).Status)
	overlap(h, 2)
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

func TestAnOldEventHidesNoGapAndMakesNone(t *testing.T) {
	for _, c := range []struct {
		watch history.Op
		want  []checker.Kind
	}{
		{follow(1, `[[2,"k1",1],[4,"k1",null],[2,"k1",1],[6,"k2",2]]`), []checker.Kind{watchWentBack}},
		{follow(4, `[[2,"k1",1],[6,"k2",2]]`), []checker.Kind{watchEarly}},
		{follow(1, `[[2,"k1",1],[4,"k1",null],[2,"k1",1],[7,"k1",3]]`), []checker.Kind{watchWentBack, watchSkipped}},
	} {
		var got []checker.Kind
		for _, part := range (Log{}).Scan(inTurn(put("k1", "3", 7), c.watch).ByKey(), nil).Parts {
			got = append(got, part.Kind)
		}
		require.Equal(t, c.want, got, c.watch.Out.Value)
	}
}

func TestOnlyConcurrentChangesOfDifferentKeysShareARevision(t *testing.T) {
	inSequence, ofOneKey := inTurn(put("k3", "3", 6)), inTurn(put("k2", "3", 6))
	overlap(ofOneKey, 2)
	require.Equal(t, revisionShared, Log{}.Scan(inSequence.ByKey(), nil).Kind)
	require.Equal(t, revisionShared, Log{}.Scan(ofOneKey.ByKey(), nil).Kind)
	require.Equal(t, checker.Valid, Log{Rising: true}.Scan(together().ByKey(), nil).Status)
}

func TestADeleteMayLoseItsKeyToAConcurrentOne(t *testing.T) {
	h := inTurn(put("k2", "", 0), put("k2", "", 7))
	overlap(h, 3)
	require.Equal(t, checker.Valid, Log{DeleteRevisions: true}.Scan(h.ByKey(), nil).Status)
}
