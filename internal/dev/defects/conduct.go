package defects

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/history"
)

// This file tells from a generated store's own record how it behaved. It knows nothing of the harness's rules.

// Conduct classifies what a store did in a run.
type Conduct string

// The classes of conduct. A store is in the first one that fits.
const (
	// Broken means that something that worked before the flaw no longer does, and never will. The run must not be valid.
	Broken Conduct = "stays broken"
	// Wrong means that no order of the requests explains the answers. The run must not be valid.
	Wrong Conduct = "provably wrong"
	// Doubtful means that the store misbehaved, but that this record does not prove it to a client. Any verdict will do.
	Doubtful Conduct = "doubtful"
	// Latent means that only updates or watches of old keys are broken, and that none was tried. The run must not be
	// invalid.
	Latent Conduct = "latent"
	// Correct means that all answers were right, and that any outage was brief. The run must not be invalid.
	Correct Conduct = "correct"
)

// Conduct classifies the store's behaviour, and gives the reason. The store must not be used afterwards.
func (s *GeneratedStore) Conduct() (_ Conduct, reason string) {
	// The search for lasting damage changes all of these.
	calls, hasExited, promised := s.calls, len(s.exits) > 0, contractOf(s.design)
	staysFlawed := s.flaw.isTriggered && s.design.Flaw.Duration == 0

	for _, n := range s.design.Nodes {
		if s.nodes[n].hasExited {
			return Broken, fmt.Sprintf("%s has exited", n)
		}
	}
	if staysFlawed {
		if damage := s.findLastingDamage(promised); damage != "" {
			return Broken, damage
		}
	}
	if c := promised.findWrongAnswer(calls, calls); c != nil {
		return Wrong, "no order explains the answers on the key of " + c.String()
	}

	isMisconduct := func(c *Call) bool { return c.departure == falsified || c.departure == denied && staysFlawed }
	if i := slices.IndexFunc(calls, isMisconduct); i >= 0 {
		return Doubtful, calls[i].String()
	}
	if hasExited {
		return Doubtful, "a node exited, and was started again"
	}
	if staysFlawed && slices.ContainsFunc(s.workingCalls(), s.wouldBeHit) {
		return Latent, ""
	}
	return Correct, ""
}

// findLastingDamage describes something that worked before the flaw, that the workload can ask for again, and that fails
// long after the run. It returns "" if there is nothing.
//
// A flaw counts even if the run ended before its onset. Otherwise a harness could pass by looking away in time.
func (s *GeneratedStore) findLastingDamage(promised contract) string {
	if s.design.Flaw.Operations == NoOperations {
		return "a node exits after every start"
	}

	// From here on, the flaw is the only cause of a failure.
	s.now += time.Hour
	s.design.Oddities = slices.DeleteFunc(slices.Clone(s.design.Oddities), func(o Oddity) bool {
		return o == LostAnswers || o == LaggingReads || o == LaggingWatches || o == ExpiringSessions
	})
	return cmp.Or(s.findRepeatedFailure(promised), s.findFailureOnNewKeys(), s.findUnreadableKey())
}

// workingCalls returns the calls that succeeded before the flaw's onset.
func (s *GeneratedStore) workingCalls() (working []*Call) {
	for _, c := range s.calls {
		if c.At < s.flaw.onset && c.Err == nil {
			working = append(working, c)
		}
	}
	return working
}

// resend returns r as a client would have to send it now, if the leader has changed since.
func (s *GeneratedStore) resend(r Request) Request {
	if s.needsLeader(r.Input) {
		r.Node = s.leader
	}
	r.Node = s.route(r.Node)
	return r
}

func (s *GeneratedStore) wouldBeHit(c *Call) bool {
	return s.flaw.keys != nil && s.isHit(s.resend(c.Request))
}

// findRepeatedFailure looks for a request that was mishandled during the run and still would be, although its node had
// served that kind of request before.
func (s *GeneratedStore) findRepeatedFailure(promised contract) string {
	working := s.workingCalls()
	var falsifiedAgain []*Call
	for _, c := range s.calls {
		r := s.resend(c.Request)
		isSameKind := func(w *Call) bool {
			return w.F == r.F && w.ReadOnly() == r.ReadOnly() && s.isOfFlawedForm(w.Input) && s.resend(w.Request).Node == r.Node
		}
		if c.departure == noDeparture || !s.isHit(r) || !slices.ContainsFunc(working, isSameKind) {
			continue
		}

		s.now += Timeout
		switch again := s.Serve(r); again.departure {
		case denied:
			return "it would still fail " + c.String()
		case falsified:
			falsifiedAgain = append(falsifiedAgain, again)
		}
	}

	// A single dropped update may fit the answers, as when it gets a log's next offset. A second one does not.
	if c := promised.findWrongAnswer(falsifiedAgain, s.calls); c != nil {
		return fmt.Sprintf("it would go on giving wrong answers to a %s of %v on %s", c.F, keysOf(c.Input), c.Node)
	}
	return ""
}

// findFailureOnNewKeys repeats the requests that worked before the flaw on an empty copy of the store. That is what the
// workload would meet if it went on, because it keeps moving to new keys.
func (s *GeneratedStore) findFailureOnNewKeys() string {
	if s.flaw.keys != nil {
		return ""
	}
	twin := NewGeneratedStore(s.design)
	twin.leader, twin.moves, twin.flaw = s.leader, nil, flawState{isTriggered: true}

	for i, c := range s.workingCalls() {
		twin.Advance(time.Hour + time.Duration(i)*Timeout) // no two calls overlap
		r := s.resend(c.Request)
		if r.F == history.Follow { // the copy's revisions are not the same
			r.Value = history.Cursor{}.Value()
		}
		if again := twin.Serve(r); again.departure == denied {
			return "on new keys, it would fail " + c.String()
		}
	}
	if (contract{}).findWrongAnswer(twin.calls, twin.calls) != nil {
		return "on new keys, it would give wrong answers"
	}
	return ""
}

// findUnreadableKey reads each key that had an acknowledged change, through each node that serves such reads.
func (s *GeneratedStore) findUnreadableKey() string {
	changed := map[string]bool{}
	for _, c := range s.calls {
		for _, m := range steps(c.Input) {
			changed[m.Key] = changed[m.Key] || c.Err == nil && hasEffect(c.Input, c.Output) && !m.F.IsRead() && !m.F.SpansKeys()
		}
	}

	for _, key := range slices.Sorted(maps.Keys(changed)) {
		in, isReadable := s.design.readOf(key)
		if !isReadable || !changed[key] {
			continue
		}
		for _, n := range s.design.ClientNodes() {
			if c := s.Serve(Request{Input: in, Object: s.design.Workload.Object, Node: n}); c.departure != noDeparture {
				return fmt.Sprintf("%s cannot be read on %s", key, c.Node)
			}
		}
	}
	return ""
}

// readOf returns the request that reads a key back, if its data type has one.
func (d Design) readOf(key string) (_ history.Input, ok bool) {
	switch d.Workload.Object {
	case history.OnLock, history.OnFencedLock, history.OnLease, history.OnIDs:
		return history.Input{}, false
	case history.OnQueue:
		if slices.Contains(d.Options.Without, history.Drain) {
			return history.Input{F: history.Dequeue, Key: key}, true
		}
		return history.Input{F: history.Drain, Key: key}, true
	case history.OnLog:
		return history.Input{F: history.Poll, Key: key, Value: "0"}, true
	case history.OnStore:
		return history.Input{F: history.Txn, Value: history.Transaction(history.Micro{F: history.Read, Key: key})}, true
	default:
		return history.Input{F: history.Read, Key: key}, true
	}
}

// String returns for instance "the read of [k3] on n2 at 4.2s".
func (c *Call) String() string {
	return fmt.Sprintf("the %s of %v on %s at %v", c.F, keysOf(c.Input), c.Node, c.At.Round(time.Millisecond))
}
