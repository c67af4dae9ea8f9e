package models

import (
	"fmt"

	"senkei/history"
)

// This file puts violations that involve revisions into words. Its functions take a parameter essential: a
// few operations whose results contradict each other, whatever the other operations did. Watches are handled
// in watched_explain.go.

// narrate describes two operations whose revisions contradict each other. If there are none, it falls back to
// KV.narrate.
func (VersionedRegister) narrate(ops, essential []history.Op, culprit history.Op) *narrative {
	if told := explainRevisions(essential); told != nil {
		return told
	}
	return KV{}.narrate(ops, essential, culprit)
}

// narrate describes what a watch got wrong, if one of the operations in essential is a watch. Otherwise it
// falls back to VersionedRegister.narrate.
func (WatchedRegister) narrate(ops, essential []history.Op, culprit history.Op) *narrative {
	if len(filterByFunc(essential, history.Watch)) > 0 {
		return explainWatch(ops, essential)
	}
	return VersionedRegister{}.narrate(ops, essential, culprit)
}

// explainRevisions describes two operations whose revisions contradict each other. The rule is that each change of the
// key has its own revision, and later changes have greater revisions.
func explainRevisions(essential []history.Op) *narrative {
	if len(essential) != 2 || essential[0].Out.Revision == 0 || essential[1].Out.Revision == 0 {
		return nil
	}
	a, b := essential[0], essential[1]
	x, _ := valueAfter(a)
	y, _ := valueAfter(b)
	_, made := storedValue(a)
	_, madeToo := storedValue(b)
	switch {
	case a.Out.Revision == b.Out.Revision && made && madeToo:
		return tell(fmt.Sprintf("two changes got revision %d: %s and %s",
			a.Out.Revision, a.Request(), b.Request()))
	case a.Out.Revision == b.Out.Revision && x != y:
		return tell(fmt.Sprintf("revision %d was two values: %s, and %s",
			a.Out.Revision, atRevision(a, x), atRevision(b, y)))
	case x == y && (made != madeToo) && a.Out.Revision != b.Out.Revision:
		return tell(fmt.Sprintf("%s, but %s",
			atRevision(b, y), atRevision(a, x)), "a read must return the revision of the key's last change")
	default:
		return nil
	}
}

// atRevision returns a clause that says at which revision op stored or observed v, such as "process 2's read
// found 5 at revision 7".
func atRevision(op history.Op, v history.Value) string {
	if _, stored := storedValue(op); stored {
		return fmt.Sprintf("%s's %s of %s%s made revision %d",
			clientName(op), op.In.F.Noun(), v, op.On(), op.Out.Revision)
	}
	return fmt.Sprintf("%s's %s%s found %s at revision %d", clientName(op), op.In.F.Noun(), op.On(), v, op.Out.Revision)
}
