package relax

import (
	"context"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/model"
	"senkei/history"
)

// windows is an engine that looks for a violation in short stretches (windows) of the history. It normally
// helps a search of the whole history, called the leading search. When that search stops making progress, a
// violation is probably nearby, so this engine searches ever larger windows around the event where it is
// stuck. Without a leading search, the engine tries the windows around every event.
type windows struct {
	*search.Timeline
	lead    *engine.Progress // the progress of the leading search, or nil
	open    Open
	First   int // events to either side in the first window
	at      int // events that the leading search had reached
	radius  int // events to either side in the current window
	Current WindowSearch
}

// An Open function sets up a search for a violation in a short stretch of a history, from position "from" to
// position "to". op is the operation in that stretch that is suspected of being wrong. The function returns nil
// if its kind of search is of no use for that operation.
type Open func(op *history.Op, from, to int) WindowSearch

// WindowSearch is a search of one short stretch of a history. Taken returns the steps that it has taken, and
// Operations returns the number of operations in the stretch. The caller needs both to charge the search to
// its own time and memory budgets.
type WindowSearch interface {
	engine.Engine
	Taken() int
	Operations() int
}

// These constants set the sizes of the windows to try. A window is the stretch of history around a suspect
// operation, and [NewWindows] extends it by 4, 16, 64, ... events to either side. Other callers may count
// only completions.
const (
	// First is the radius of the first stretch of history to search: it covers this many events on either side
	// of the suspect operation. So small a stretch costs almost nothing to search.
	First = 4
	// Growth is the factor by which each window is larger than the previous one.
	Growth = 4
	// maxRadius limits a searched stretch to this many events on either side of the suspect operation. A longer
	// stretch is no cheaper to search than the whole history.
	maxRadius = 1 << 12
)

// NewWindows returns an engine that looks for a violation in short stretches (windows) of t. The engine can
// answer Illegal, but never Legal.
//
// It normally runs alongside a search of the whole history, and lead reports how far that search has got.
// Where that search is stuck, a violation is likely, so the engine examines the windows around that event. If
// lead is nil, the engine examines the windows around every event.
func NewWindows(t *search.Timeline, lead *engine.Progress, open Open) *windows {
	return &windows{Timeline: t, lead: lead, open: open, First: First, at: engine.Unreached}
}

func (w *windows) Name() string { return "search of windows" }
func (w *windows) Reached() int { return engine.Unreached }

// Turn implements engine.Engine. It searches ever larger stretches (windows) of the history around one event.
// It never answers Legal, because a legal window says nothing about the rest of the history.
func (w *windows) Turn(ctx context.Context, steps int, bytes int64) engine.Answer {
	if w.lead != nil {
		if w.lead.Over {
			return engine.GaveUp
		}
		if w.at != w.lead.Events {
			// This engine looks for a violation only where the search of the whole history is stuck. That
			// search has advanced since our last turn, so note its new position and wait.
			w.at, w.radius, w.Current = w.lead.Events, 0, nil
			return engine.Ended(ctx)
		}
		if w.radius == 0 {
			w.openWindow(w.First)
		}
	}
	for steps > 0 && (w.Current != nil || w.lead == nil) {
		if w.Current == nil {
			w.at++
			if w.at >= len(w.Events) {
				return engine.GaveUp
			}
			w.openWindow(w.First)
			steps-- // so that the turn ends even if no window opens
			continue
		}
		before := w.Current.Taken()
		if a := w.Current.Turn(ctx, steps, bytes-search.TimelineBytes(w.Current.Operations())); a != engine.Legal {
			return a
		}
		steps -= w.Current.Taken() - before
		w.openWindow(w.radius * Growth)
	}
	return engine.Ended(ctx)
}

// openWindow sets w.Current to a new search of the events around w.Events[w.at], with radius events on either
// side.
//
// It sets w.Current to nil instead if that would be no cheaper than searching the whole history. That is the
// case if radius exceeds maxRadius, or if the range goes all the way back to the first event.
func (w *windows) openWindow(radius int) {
	w.radius, w.Current = radius, nil
	if radius <= min(w.at-1, maxRadius) && w.at < len(w.Events) {
		e := w.Events[w.at]
		last := min(w.at+radius, len(w.Events)-1)
		w.Current = w.open(&w.Ops[e.Op], w.Position(w.Events[w.at-radius]), w.Position(w.Events[last]))
	}
}

// ValueWindows returns a function that sets up a search for a violation in a short stretch of a register's
// history, around one suspect operation. The search tracks only the value that the suspect observed. If the
// suspect is a read of 5, for example, it tracks only whether the register holds 5.
//
// The function returns nil for a suspect that observes no value, such as a write.
func ValueWindows[S comparable](m model.Cell[S], ops []history.Op) Open {
	return func(op *history.Op, from, to int) WindowSearch {
		access := m.Access(op)
		if access.Kind != model.Finds && access.Kind != model.Swaps {
			return nil
		}
		return ValueWindow(m, ops, access.Found, from, to)
	}
}

// CellWindows returns a function that calls [CellWindow] on a given stretch of ops. Pass it to [NewWindows].
//
// These searches track the register's exact value. They are slower than those of [ValueWindows], which track
// only one value, but find more violations.
func CellWindows[S comparable](m model.Cell[S], ops []history.Op) Open {
	return func(_ *history.Op, from, to int) WindowSearch { return CellWindow(m, ops, from, to) }
}
