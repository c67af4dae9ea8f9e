package probing

import (
	"fmt"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness/record/recovery"
	"senkei/history"
)

// newGap returns a gap for a demand that failed the given number of times, last with op.
func newGap(what checker.Kind, op history.Op, failures int, until time.Duration) recovery.Gap {
	g := recovery.Gap{Kind: what, Failures: failures, Until: until}
	switch {
	case op.Outcome != history.OK:
		g.Cause = describeCause(op)
		g.Unclear = op.EndedWith(history.ReplyUnclear) || op.EndedWith(history.NotAsked) || op.EndedWith(history.ClientSilent)
	case what == recovery.MuteWatch:
		g.Cause = op.Subject() + " succeeded, but without that change"
	default:
		g.Cause = op.Claim()
	}
	return g
}

// describeCause is like [checker.Cause], but also names the offset of a poll, or the element of an insertion.
func describeCause(op history.Op) string {
	switch op.In.F {
	case history.Poll, history.Append, history.Add, history.Enqueue, history.Push:
		return fmt.Sprintf("%s's %s%s%s", op.ClientName(), op.In, op.On(), strings.TrimPrefix(checker.Cause(op), op.Subject()))
	default:
		return checker.Cause(op)
	}
}
