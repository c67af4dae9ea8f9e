package systemcheck

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/history"
)

// checkChanges tries the lasting watch and the promise of store-wide revisions, if the description has either. It also
// tries batches and range reads.
func (v *Validation) checkChanges(ctx context.Context) {
	can := v.sys.Functions(history.OnRegister)
	log := changes.Log{Rising: v.d.Promise.Revisions.String() == "store-wide", Watched: slices.Contains(can, history.Follow)}
	if !log.Rising && !log.Watched {
		return
	}
	log.DeleteRevisions = v.d.DeletesReturnRevisions()
	log.ReadRevisions = slices.Contains(can, history.Range)
	log.Lag = math.MaxInt64 // a stale answer is no mistake of the description
	log.Atomic = v.d.Promise.Watches.String() == "atomic"
	client, record := v.sys.Open(v.at, history.OnRegister), history.NewBuilder()
	defer client.Close()
	do := func(in history.Input) (history.Output, error) {
		out, err := v.invoke(ctx, client, history.OnRegister, in, healthyTimeout)
		if err == nil {
			record.Invoke(0, v.at.ID, in, 0)
			record.Complete(0, out, history.OK, "", 0)
		}
		return out, err
	}
	const prefix = "changes"
	batch := func(a, b history.Value) history.Input {
		updates := []changes.Update{{Key: prefix + "_a", Value: a}, {Key: prefix + "_b", Value: b}}
		return history.Input{F: history.Batch, Key: prefix, Value: changes.Batch(updates...)}
	}
	var cursor history.Cursor
	var newest uint64
	for _, in := range []history.Input{
		{F: history.Write, Key: prefix + "1", Value: "1"}, {F: history.Write, Key: prefix + "2", Value: "2"},
		{F: history.Delete, Key: prefix + "1"}, {F: history.Delete, Key: prefix + "3"},
		batch("4", "5"), batch(history.Absent, "6"),
		{F: history.Write, Key: prefix + "1", Value: "3"},
	} {
		if !slices.Contains(can, in.F) {
			continue
		}
		out, err := do(in)
		if in.F == history.Batch && (err != nil || out.Revision == 0) {
			v.reportProblem("register batch does not succeed with a revision on a healthy node: %v",
				cmp.Or(err, errors.New("add revision to its rules")))
			return
		}
		if err != nil {
			return // the scripts report that
		}
		if in.F == history.Write && out.Revision == 0 {
			v.reportProblem("register write: follow and store-wide revisions need its revision: add revision to its rules")
			return
		}
		cursor.After, newest = cmp.Or(cursor.After, out.Revision), out.Revision
	}

	for _, revision := range []uint64{0, cursor.After, newest} {
		if !slices.Contains(can, history.Range) {
			break
		}
		q := changes.Query{Prefix: prefix, Revision: revision}
		if _, err := do(history.Input{F: history.Range, Key: prefix, Value: q.Value()}); err != nil {
			v.reportProblem("register range does not succeed on a healthy node: %v", err)
			return
		}
	}

	var err error
	isOver := func() bool {
		var out history.Output
		out, err = do(history.Input{F: history.Follow, Key: prefix, Value: cursor.Value()})
		for c := range out.Value.Changes() {
			cursor.After = c.Revision
		}
		return err != nil || cursor.After >= newest || cursor.After == 0
	}
	timedOut := log.Watched && !v.poll(ctx, healthyTimeout, isOver)
	switch verdict := log.Scan(record.History(0).ByKey(), nil); {
	case err != nil:
		v.reportProblem("register follow does not succeed on a healthy node: %v", err)
	case verdict.Status == checker.Invalid:
		v.reportProblem("register: %s %s", verdict.Reason, adviseOnChanges(verdict.Kind))
	case verdict.Kind == checker.NotUnderstood, verdict.Kind == checker.InsufficientCoverage:
		v.reportProblem("register follow: %s", verdict.Reason)
	case timedOut:
		v.reportProblem("register follow: revision %d did not arrive within %v", newest, healthyTimeout)
	}
}

// adviseOnChanges names the mistake in a description that most often causes a violation of the given kind.
func adviseOnChanges(kind checker.Kind) string {
	switch kind {
	case changes.ProgressEarly:
		return "If the value that confirms the watch has a revision too, add stream.created"
	case changes.RangeWrong:
		return "A range reads the keys that begin with .Key at revision .Value, and gives the revision of each one's last change"
	default:
		return "Each change needs its revision, and a delete of an absent key none"
	}
}
