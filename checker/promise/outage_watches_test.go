package promise

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/history"
)

func TestRevisionsStartAgainAfterAnOutage(t *testing.T) {
	write := func(v history.Value, revision uint64) history.Op {
		in := history.Input{F: history.Write, Key: "k1", Value: v}
		return history.Op{In: in, Out: history.Output{Revision: revision}, Outcome: history.OK}
	}
	follow := func(after uint64, events history.Value) history.Op {
		in := history.Input{F: history.Follow, Key: "k", Value: history.Cursor{After: after}.Value()}
		return history.Op{In: in, Out: history.Output{Value: events}, Outcome: history.OK}
	}
	broken := follow(2, "")
	broken.Outcome = history.Failed

	// One operation begins each second, and the outage follows the fourth.
	outages := []Outage{{From: 3200 * time.Millisecond, To: 3800 * time.Millisecond}}
	before := []history.Op{write("1", 1), write("2", 2), write("3", 3), follow(0, `[[1,"k1",1],[2,"k1",2]]`)}
	after := []history.Op{write("4", 1), write("5", 2), write("6", 3), write("7", 4)}
	for _, c := range []struct {
		name string
		last []history.Op
		want checker.Status
	}{
		{"a new stream", []history.Op{follow(1, `[[2,"k1",5]]`)}, checker.Valid},
		{"events that the old stream had buffered", []history.Op{follow(2, `[[3,"k1",3]]`)}, checker.Valid},
		{"a gap in a new stream", []history.Op{follow(1, `[[3,"k1",6]]`)}, checker.Invalid},
		{"a gap after an error", []history.Op{broken, follow(2, `[[4,"k1",7]]`)}, checker.Invalid},
		{"a revision that falls again", []history.Op{write("8", 1)}, checker.Invalid},
	} {
		b := history.NewBuilder()
		for i, op := range slices.Concat(before, after, c.last) {
			p, now := history.Process(i), time.Duration(i)*time.Second
			b.Invoke(p, "n1", op.In, now)
			b.Complete(p, op.Out, op.Outcome, "", now)
		}
		v := ScanBetweenOutages(changes.Log{Rising: true, Watched: true}, outages, b.History(time.Minute).ByKey(), nil)
		require.Equal(t, c.want, v.Status, "%s: %s", c.name, v.Reason)
	}
}

func TestAWatchMayNotDeliverAWriteOfALaterPeriod(t *testing.T) {
	b := history.NewBuilder()
	b.Invoke(0, "n1", history.Input{F: history.Follow, Key: "k", Value: history.Cursor{After: 1}.Value()}, 0)
	b.Complete(0, history.Output{Value: `[[2,"k1",1]]`}, history.OK, "", time.Second)
	b.Invoke(0, "n1", history.Input{F: history.Write, Key: "k1", Value: "1"}, 4*time.Second)
	b.Complete(0, history.Output{Revision: 2}, history.OK, "", 5*time.Second)

	outages := []Outage{{From: 2 * time.Second, To: 3 * time.Second}}
	v := ScanBetweenOutages(changes.Log{}, outages, b.History(time.Minute).ByKey(), nil)
	require.Equal(t, checker.Invalid, v.Status)
}
