package versioned

import (
	"fmt"

	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/kv"
	"senkei/checker/models/internal/prose"
	"senkei/history"
)

// This file puts violations that involve revisions into words. Its functions take a parameter essential: a
// few operations whose results contradict each other, whatever the other operations did. Watches are handled
// in explain_watch.go.

// Explain describes two operations whose revisions contradict each other. If there are none, it falls back to
// kv.Explain.
func Explain(ops, essential []history.Op, culprit history.Op) *prose.Narrative {
	if told := explainRevisions(essential); told != nil {
		return told
	}
	return kv.Explain(ops, essential, culprit)
}

// ExplainWatched describes what a watch got wrong, if one of the operations in essential is a watch. Otherwise it
// falls back to [Explain].
func ExplainWatched(ops, essential []history.Op, culprit history.Op) *prose.Narrative {
	if len(inspect.FilterByFunc(essential, history.Watch)) > 0 {
		return explainWatch(ops, essential)
	}
	return Explain(ops, essential, culprit)
}

// explainRevisions describes two operations whose revisions contradict each other. The rule is that each change of the
// key has its own revision, and later changes have greater revisions.
func explainRevisions(essential []history.Op) *prose.Narrative {
	if len(essential) != 2 || essential[0].Out.Revision == 0 || essential[1].Out.Revision == 0 {
		return nil
	}
	a, b := essential[0], essential[1]
	x, _ := inspect.ValueAfter(a)
	y, _ := inspect.ValueAfter(b)
	_, made := inspect.StoredValue(a)
	_, madeToo := inspect.StoredValue(b)
	switch {
	case a.Out.Revision == b.Out.Revision && made && madeToo:
		return prose.Tell(fmt.Sprintf("two changes got revision %d: %s and %s",
			a.Out.Revision, a.Request(), b.Request()))
	case a.Out.Revision == b.Out.Revision && x != y:
		return prose.Tell(fmt.Sprintf("revision %d was two values: %s, and %s",
			a.Out.Revision, describeRevision(a, x), describeRevision(b, y)))
	case x == y && (made != madeToo) && a.Out.Revision != b.Out.Revision:
		return prose.Tell(fmt.Sprintf("%s, but %s",
			describeRevision(b, y), describeRevision(a, x)), "a read must return the revision of the key's last change")
	default:
		return nil
	}
}

// describeRevision returns a clause that says at which revision op stored or observed v, such as "process 2's read
// found 5 at revision 7".
func describeRevision(op history.Op, v history.Value) string {
	if _, stored := inspect.StoredValue(op); stored {
		return fmt.Sprintf("%s's %s of %s%s made revision %d",
			op.ClientName(), op.In.F.Noun(), v, op.On(), op.Out.Revision)
	}
	return fmt.Sprintf("%s's %s%s found %s at revision %d", op.ClientName(), op.In.F.Noun(), op.On(), v, op.Out.Revision)
}
