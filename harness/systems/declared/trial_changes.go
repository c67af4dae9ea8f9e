package declared

import (
	"cmp"
	"context"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/check/changes"
)

// checkChanges tries the lasting watch and the promise of store-wide revisions, if the description has either.
func (t *Trial) checkChanges(ctx context.Context) {
	can := t.sys.Functions(history.OnRegister)
	log := changes.Log{Rising: t.d.Promise.Revisions.text == "store-wide", Watched: slices.Contains(can, history.Follow)}
	if !log.Rising && !log.Watched {
		return
	}
	log.DeleteRevisions = t.d.DeletesReturnRevisions()
	client, record := t.sys.Open(t.at, history.OnRegister), history.NewBuilder()
	defer client.Close()
	do := func(in history.Input) (history.Output, error) {
		out, err := t.invoke(ctx, client, history.OnRegister, in, healthyTimeout)
		if err == nil {
			record.Invoke(0, t.at.ID, in, 0)
			record.Complete(0, out, history.OK, "", 0)
		}
		return out, err
	}
	const prefix = "changes"
	var cursor history.Cursor
	var newest uint64
	for _, in := range []history.Input{
		{F: history.Write, Key: prefix + "1", Value: "1"}, {F: history.Write, Key: prefix + "2", Value: "2"},
		{F: history.Delete, Key: prefix + "1"}, {F: history.Delete, Key: prefix + "3"},
		{F: history.Write, Key: prefix + "1", Value: "3"},
	} {
		if !slices.Contains(can, in.F) {
			continue
		}
		out, err := do(in)
		if err != nil {
			return // the scripts report that
		}
		if in.F == history.Write && out.Revision == 0 {
			t.reportProblem("register write: follow and store-wide revisions need its revision: add revision to its rules")
			return
		}
		cursor.After, newest = cmp.Or(cursor.After, out.Revision), out.Revision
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
	timedOut := log.Watched && !t.poll(ctx, healthyTimeout, isOver)
	switch v := log.Scan(record.History(0).ByKey(), nil); {
	case err != nil:
		t.reportProblem("register follow does not succeed on a healthy node: %v", err)
	case v.Status == checker.Invalid:
		t.reportProblem("register: %s Each change needs its revision, and a delete of an absent key none", v.Reason)
	case v.Status == checker.Unknown:
		t.reportProblem("register follow: %s", v.Reason)
	case timedOut:
		t.reportProblem("register follow: revision %d did not arrive within %v", newest, healthyTimeout)
	}
}
