package linearizable

import (
	"cmp"
	"context"
	"fmt"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/model"
	"senkei/history"
)

// Of returns the property that each key's operations have a total order that m allows and that
// respects real time (Herlihy and Wing, "Linearizability", 1990). Linearizability is local, so a
// history is linearizable if and only if each key is.
func Of[S comparable](m model.Model[S]) checker.Keyed { return newProperty(m) }

func newProperty[S comparable](m model.Model[S]) linearizable {
	return linearizable{portfolio: portfolio{object: objectOf(m)}}
}

// linearizable implements checker.Keyed for one model. See its CheckKey method for the stages of a check.
type linearizable struct {
	portfolio
	initial history.Initial
}

// Name returns "linearizable" and the model's name.
func (l linearizable) Name() string { return "linearizable " + l.model.Name() }

// Model returns the model's ID.
func (l linearizable) Model() string { return l.model.ID() }

// ModelValue returns the model that was passed to Of or Beginning. Unlike the ID, it tells a built-in model
// from a user's model that embeds it.
func (l linearizable) ModelValue() any { return l.model }

// Admit returns an error if the model does not support the request.
func (l linearizable) Admit(in history.Input) error { return l.model.Admit(in) }

// Check checks each key of h. See checker.Keyed.
func (l linearizable) Check(ctx context.Context, h history.History, lim checker.Limits) checker.Verdict {
	return checker.CheckKeys(ctx, l, h, lim)
}

// unknownReason returns the reason and the remedy for an Unknown verdict. The reason names the key, says which budget
// ran out, and reports how far the search got. Setup steps are not counted as operations.
func (l linearizable) unknownReason(key string, operations, steps int, out outcome) (string, checker.Remedy) {
	text := fmt.Sprintf("key %s: %d operations could not be checked in the time given", keyName(key), operations)
	remedy := checker.MoreTime
	switch out.Answer {
	case engine.Undecided, engine.GaveUp:
		return fmt.Sprintf("key %s: the algorithm %s has no answer; let the others try as well",
			keyName(key), l.limits.Algorithm), ""
	case engine.OutOfMemory:
		text = fmt.Sprintf("key %s: %d operations need more than %s of memory",
			keyName(key), operations, formatBytes(l.limits.MemoryBytes))
		remedy = checker.MoreMemory
	}
	if out.engineName != "" {
		text += fmt.Sprintf(" (the %s got furthest: past the ends of %d of %d)",
			out.engineName, max(out.endsPassed-steps, 0), max(out.endsTotal-steps, 0))
	}
	return text, remedy
}

// keyName formats key for use in a message. It returns a pair of quotes for the empty key, and any other key unchanged.
func keyName(key string) string {
	return cmp.Or(key, `""`)
}

func formatBytes(bytes int64) string {
	switch {
	case bytes >= 1<<30 && bytes%(1<<30) == 0:
		return fmt.Sprintf("%d GiB", bytes>>30)
	case bytes >= 1<<20 && bytes%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", bytes>>20)
	default:
		return fmt.Sprintf("%d bytes", bytes)
	}
}
