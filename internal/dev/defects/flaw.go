package defects

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file makes a generated store mishandle the requests that its flaw hits.

var (
	errInternal    = errors.New("status 500")
	errUnavailable = fmt.Errorf("status 503: %w", cluster.ErrNoEffect)
)

// departure says how the handling of a request differed from that of a correct store.
type departure int

const (
	noDeparture departure = iota
	denied                // the request failed, or a lasting watch held changes back
	falsified             // the answer or the stored data differed
)

// flawState is the progress of a store's [Flaw].
type flawState struct {
	isTriggered bool
	onset       time.Duration
	keys        map[string]bool // those that it hits; nil unless it is limited to old keys
}

// trigger notes that a fault of the given kind has ended.
func (s *GeneratedStore) trigger(kind FaultKind) {
	f := s.design.Flaw
	if f == nil || f.Trigger != kind || s.flaw.isTriggered {
		return
	}
	s.flaw = flawState{isTriggered: true, onset: s.now + f.Delay}
	if f.Keys == AllKeys || f.Keys == LongValues {
		return
	}

	old := slices.Sorted(maps.Keys(s.data))
	if f.Keys == OneKey && len(old) > 0 {
		// Half of the time it is the key that changed last, which the clients may still be using.
		changedAt := func(key string) time.Duration { return s.data[key][len(s.data[key])-1].at }
		latest := slices.MaxFunc(old, func(a, b string) int { return int(changedAt(a) - changedAt(b)) })
		old = []string{pick(s.rng, latest, pick(s.rng, old...))}
	}
	s.flaw.keys = map[string]bool{}
	for _, key := range old {
		s.flaw.keys[key] = true
	}
}

// isFlawed reports whether the flaw is in force on node n.
func (s *GeneratedStore) isFlawed(n history.NodeID) bool {
	if !s.flaw.isTriggered || s.now < s.flaw.onset {
		return false
	}
	f := s.design.Flaw
	return (f.Duration == 0 || s.now < s.flaw.onset+f.Duration) && (f.Node == "" || f.Node == n)
}

// isHit reports whether the flaw applies to a request now.
func (s *GeneratedStore) isHit(r Request) bool {
	if !s.isFlawed(r.Node) || !s.isOfFlawedForm(r.Input) {
		return false
	}

	switch s.design.Flaw.Keys {
	case AllKeys:
		return true
	case LongValues:
		return slices.ContainsFunc(steps(r.Input), func(m history.Micro) bool {
			return isLong(m.Value) || s.data.holdsLongValue(m.Key)
		})
	default:
		return slices.ContainsFunc(keysOf(r.Input), func(key string) bool { return s.flaw.keys[key] })
	}
}

func (s *GeneratedStore) isOfFlawedForm(in history.Input) bool {
	return s.design.Flaw.Operations.include(in, s.revisionAt(s.flaw.onset))
}

// exitIfDue stops the nodes whose flaw is a timer. The timer begins again with each start.
func (s *GeneratedStore) exitIfDue() {
	f := s.design.Flaw
	if f == nil || f.Operations != NoOperations {
		return
	}
	for _, id := range s.design.Nodes {
		if n := s.nodes[id]; !n.isDown && s.isFlawed(id) && s.now >= n.startedAt+f.Delay {
			s.exit(id)
		}
	}
}

func (s *GeneratedStore) exit(n history.NodeID) {
	s.Kill(n)
	s.nodes[n].hasExited = true
	s.exits = append(s.exits, n)
}

// mishandle serves a call with the flaw's symptom.
func (s *GeneratedStore) mishandle(c *Call) {
	if c.F == history.Range && s.design.Flaw.Symptom.isWrongAnswer() {
		s.falsifyRange(c)
		return
	}

	c.departure = denied
	switch s.design.Flaw.Symptom {
	case Error:
		c.Err = errInternal
	case LateError:
		_, _ = s.perform(c.Request) // the client gets the error instead
		c.Err = errInternal
	case Refusal:
		c.Err = errUnavailable
	case Hang:
		c.Err, c.End = errNoAnswer, s.now+Timeout
	case Exit:
		s.exit(c.Node)
	case Empty:
		s.answerFromPast(c, beforeStart)
	case Stale:
		s.answerFromPast(c, s.flaw.onset)
	case Garbled:
		s.answerGarbled(c)
	}
}

// answerFromPast serves a call from the state at the given time, and stores nothing.
func (s *GeneratedStore) answerFromPast(c *Call, at time.Duration) {
	if c.F == history.Follow {
		c.Output = s.follow(c.Request, at)
		if c.Output == s.follow(c.Request, present) {
			c.departure = noDeparture
		}
		return
	}

	if c.F == history.Batch {
		s.revision++
		c.Output, c.departure = history.Output{Revision: s.revision}, falsified
		return
	}

	r := c.Request
	r.revision = s.revision + 1
	c.Output, c.Err = s.data.checkOut(r, at).apply(r)
	s.revision = max(s.revision, c.Output.Revision)

	right, rightErr := s.data.checkOut(r, present).apply(r)
	isDropped := rightErr == nil && hasEffect(r.Input, right)
	switch {
	case c.Err != nil && rightErr == nil: // a lock refuses what it should allow
		c.departure = denied
	case isDropped || c.Output != right || c.Err != rightErr:
		c.departure = falsified
	default:
		c.departure = noDeparture
	}
}

// alien is a value that no client writes.
const alien history.Value = "999999"

// answerGarbled garbles the result of a call or, if it has none, the value that it stores.
func (s *GeneratedStore) answerGarbled(c *Call) {
	r := c.Request
	switch r.F {
	case history.Write, history.CAS, history.Add, history.Append, history.Enqueue:
		r.Value = alien
		if r.Object == history.OnText {
			r.Value = history.Text(" garbled")
		}
	}
	out, err := s.perform(r)
	c.Output, c.Err, c.departure = out, err, noDeparture
	if err != nil {
		return
	}

	c.Output.Value = garbleResult(r, out.Value)
	if c.Output != out || r.Value != c.Value && hasEffect(r.Input, out) {
		c.departure = falsified
	}
}

// garbleResult is like [garble], for every function with a result.
func garbleResult(r Request, v history.Value) history.Value {
	switch r.F {
	case history.Txn:
		results := slices.Collect(v.Micros())
		for i, m := range results {
			if m.F == history.Read {
				results[i].Value = garble(Request{Input: history.Input{F: m.F}}, m.Value)
			}
		}
		return history.Transaction(results...)
	case history.Watch:
		versions := slices.Collect(v.Versions())
		if len(versions) > 0 {
			versions[0].Value = alien
		}
		return history.Versions(versions...)
	case history.Follow:
		changes := slices.Collect(v.Changes())
		if len(changes) > 0 {
			changes[0].Value = alien
		}
		return history.Changes(changes...)
	case history.Drain:
		return history.List(append(slices.Collect(v.Elements()), alien)...)
	case history.Generate:
		return alien
	default:
		return garble(r, v)
	}
}
