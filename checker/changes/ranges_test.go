package changes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func batch(updates history.Value, revision uint64) history.Op {
	in := history.Input{F: history.Batch, Key: "k", Value: updates}
	return history.Op{In: in, Out: history.Output{Revision: revision}, Outcome: history.OK}
}

func rangeAt(prefix string, revision uint64, found history.Value) history.Op {
	in := history.Input{F: history.Range, Key: "k", Value: Query{prefix, revision}.Value()}
	return history.Op{In: in, Out: history.Output{Value: found}, Outcome: history.OK}
}

func withRevision(revision uint64, op history.Op) history.Op {
	op.Out.Revision = revision
	return op
}

// fullLog demands everything. It knows of one compaction, between the second and the third change of [inTurn].
var fullLog = Log{
	Rising: true, ReadRevisions: true, DeleteRevisions: true, Atomic: true, KnowsCompactions: true,
	Compactions: []history.Period{{From: 1100 * time.Millisecond, To: 1200 * time.Millisecond}},
}

var (
	bothKeys     = batch(`[["ka",3],["kb",3]]`, 7)
	movesKey     = batch(`[["ka",null],["kb",4]]`, 8)
	unknownBatch = ending(history.Unknown, batch(`[["ka",3],["kb",3]]`, 0))
)

func TestLegalBatchesRangesAndNotificationsAreValid(t *testing.T) {
	for name, h := range map[string]history.History{
		"progress follows the changes":  inTurn(follow(1, `[[2,"k1",1],[3],[4,"k1",null],[4],[5]]`), follow(4, `[[6,"k2",2],[6]]`)),
		"progress lags":                 inTurn(follow(4, `[[6,"k2",2],[2]]`), follow(99, `[[6]]`)),
		"progress passes other keys":    inTurn(put("x", "3", 7), follow(6, `[[7]]`)),
		"a batch arrives whole":         inTurn(bothKeys, movesKey, follow(6, `[[7,"kb",3],[7,"ka",3],[8,"ka",null],[8,"kb",4]]`)),
		"a batch deletes an absent key": inTurn(movesKey, follow(6, `[[8,"kb",4]]`), rangeAt("k", 8, `[[6,"k2",2],[8,"kb",4]]`)),
		"an unknown batch is missing":   inTurn(unknownBatch, put("k3", "5", 9), follow(6, `[[9,"k3",5]]`), rangeAt("ka", 9, `[]`)),
		"an unknown batch deleted first": inTurn(bothKeys, ending(history.Unknown, movesKey),
			batch(`[["ka",null],["kc",5]]`, 9), follow(8, `[[9,"kc",5]]`)),

		"ranges show the past":          inTurn(rangeAt("k", 3, `[[2,"k1",1]]`), rangeAt("k", 5, `[]`), rangeAt("k2", 6, `[[6,"k2",2]]`)),
		"a range names its last change": inTurn(withRevision(4, rangeAt("k1", 0, `[]`))),
		"a range names no revision":     inTurn(bothKeys, movesKey, rangeAt("k", 0, `[[6,"k2",2],[8,"kb",4]]`), rangeAt("ka", 0, `[]`)),
		"an unknown delete took a key":  inTurn(ending(history.Unknown, put("k2", "", 0)), rangeAt("k", 7, `[]`)),

		"a compaction explains it":        inTurn(rangeAt("k", 3, Compacted), withRevision(4, follow(1, `[]`))),
		"it was compacted before the run": inTurn(rangeAt("k", 1, Compacted)),
	} {
		v := fullLog.Scan(h.ByKey(), nil)
		require.Equal(t, checker.Valid, v.Status, "%s: %s", name, v.Reason)
	}
}

func TestViolationsOfBatchesRangesAndNotificationsAreNamed(t *testing.T) {
	for i, c := range []struct {
		want checker.Kind
		h    history.History
	}{
		{ProgressEarly, inTurn(follow(2, `[[6]]`))},
		{ProgressEarly, inTurn(follow(6, `[[7],[7,"kx",1]]`))},
		{ProgressEarly, inTurn(bothKeys, follow(6, `[[7,"ka",3],[7]]`))},
		{watchSkipped, inTurn(follow(2, `[[4],[6,"k2",2]]`))},

		{watchSplit, inTurn(bothKeys, follow(6, `[[7,"ka",3]]`), follow(7, `[[7,"kb",3]]`))},
		{watchSplit, inTurn(unknownBatch, follow(6, `[[7,"ka",3]]`))},
		{watchSplit, inTurn(bothKeys, movesKey, follow(7, `[[8,"kb",4]]`))},
		{watchSkipped, inTurn(bothKeys, put("k3", "5", 9), follow(6, `[[9,"k3",5]]`))},
		{changeRepeated, inTurn(unknownBatch, rangeAt("k", 0, `[[6,"k2",2],[7,"ka",3],[8,"kb",3]]`))},
		{watchInvented, inTurn(ending(history.Failed, bothKeys), follow(6, `[[7,"ka",3]]`))},
		{revisionFell, inTurn(batch(`[["ka",3]]`, 5))},

		{RangeWrong, inTurn(rangeAt("k", 3, `[[2,"k1",1],[6,"k2",2]]`))},
		{RangeWrong, inTurn(rangeAt("k1", 4, `[[2,"k1",1]]`))},
		{RangeWrong, inTurn(put("k2", "", 0), put("k2", "", 7), rangeAt("k1", 3, `[]`))},
		{RangeWrong, inTurn(rangeAt("k2", 6, `[[5,"k2",9]]`))},
		{RangeWrong, inTurn(unknownBatch, rangeAt("k", 0, `[[6,"k2",2],[7,"ka",3]]`))},
		{RangeWrong, inTurn(bothKeys, movesKey, rangeAt("k", 0, `[[6,"k2",2],[7,"ka",3],[8,"kb",4]]`))},
		{RangeWrong, inTurn(rangeAt("k2", 6, `[[6,"k2",2],[6,"k2",2]]`))},
		{RangeWrong, inTurn(rangeAt("k2", 6, `[[6,"k2",2],[6,"tmp/k2",2]]`))},
		{RangeWrong, inTurn(rangeAt("k2", 6, `[[6,"k2",2],[6,"k2.tmp",2]]`), follow(4, `[[6,"k2",2]]`))},
		{readNotCurrent, inTurn(withRevision(3, rangeAt("k", 0, `[[2,"k1",1]]`)))},
		{readNotCurrent, inTurn(bothKeys, rangeAt("kb", 0, `[]`))},
		{rangeFuture, inTurn(rangeAt("k2", 7, `[[6,"k2",2]]`), put("k3", "3", 7))},

		{notCompacted, inTurn(rangeAt("k", 6, Compacted))},
		{notCompacted, inTurn(withRevision(7, follow(1, `[]`)))},
	} {
		log := fullLog
		log.DeleteRevisions = false
		v := log.Scan(c.h.ByKey(), nil)
		require.Equal(t, checker.Invalid, v.Status, "case %d", i)
		require.Equal(t, c.want, v.Kind, "case %d: %s", i, v.Reason)
		golden.Says(t, v.Reason)
	}
}

func TestRangeReadsAreFreshWithoutStoreWideRevisions(t *testing.T) {
	h := inTurn(bothKeys, rangeAt("kb", 0, `[]`))
	require.Equal(t, readNotCurrent, Log{ReadRevisions: true}.Scan(h.ByKey(), nil).Kind)
}

func TestStaleRangeReadsMustShowTheBatchesInTheEnd(t *testing.T) {
	stale, fresh := rangeAt("kb", 0, `[]`), rangeAt("kb", 0, `[[7,"kb",3]]`)
	judge := func(h history.History, lag time.Duration) checker.Status {
		return Log{Rising: true, ReadRevisions: true, Lag: lag}.Scan(h.ByKey(), nil).Status
	}
	require.Equal(t, checker.Valid, judge(inTurn(bothKeys, stale, fresh), time.Second))

	h := inTurn(bothKeys, fresh, stale)
	require.False(t, ShowsBatches(h))
	require.Equal(t, checker.Invalid, judge(h, time.Second))
	require.Equal(t, checker.Unknown, judge(h, time.Minute))

	h.Ops[4].Node = "n2" // still has the batch
	require.True(t, ShowsBatches(h))
	require.Equal(t, checker.Valid, judge(h, time.Second))
}

func TestOnlyPromisesForbidSplitsAndCompactions(t *testing.T) {
	h := inTurn(bothKeys, follow(6, `[[7,"ka",3]]`), follow(7, `[[7,"kb",3]]`), rangeAt("k", 6, Compacted))
	require.Equal(t, checker.Valid, strictLog.Scan(h.ByKey(), nil).Status)
}

func TestALaterCompactionExplainsNothing(t *testing.T) {
	h := inTurn(rangeAt("k", 3, Compacted))
	log := Log{KnowsCompactions: true, Compactions: []history.Period{{From: 4 * time.Second, To: 5 * time.Second}}}
	v := log.Scan(h.ByKey(), nil)
	require.Equal(t, notCompacted, v.Kind)
	golden.Says(t, v.Reason)

	log.Compactions[0].From = 3 * time.Second
	require.Equal(t, checker.Valid, log.Scan(h.ByKey(), nil).Status)
}

func TestMalformedBatchesAndRangesProveNothing(t *testing.T) {
	for _, op := range []history.Op{
		batch(`[]`, 7), batch(`[["ka",1],["ka",2]]`, 7), batch(`[[1,2]]`, 7), rangeAt("k", 6, `7`), rangeAt("k", 6, `[[6,"k2"]]`),
		rangeAt("k", 6, `[[6]]`),
	} {
		require.Equal(t, checker.NotUnderstood, fullLog.Scan(inTurn(op).ByKey(), nil).Kind, "%v", op)
	}
}

func TestASearchThatGivesUpProvesNothing(t *testing.T) {
	// The range read finds half of a batch, which may have any revision up to that of the read.
	judge := func(revision uint64, rows history.Value) checker.Verdict {
		h := inTurn(bothKeys, ending(history.Unknown, movesKey), rangeAt("ka", revision, `[]`), rangeAt("kb", revision, rows))
		return fullLog.Scan(h.ByKey(), nil)
	}
	require.Equal(t, checker.Invalid, judge(20, `[[7,"kb",3]]`).Status)
	require.Equal(t, checker.Valid, judge(1<<40, `[[8,"kb",4]]`).Status)

	v := judge(1<<40, `[[7,"kb",3]]`)
	require.Equal(t, checker.Unknown, v.Status)
	require.Contains(t, v.Reason, "no watch passed the revisions")
}
