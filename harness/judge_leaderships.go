package harness

import (
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/expect"
	"senkei/harness/report"
	"senkei/history"
	"senkei/internal/check/election"
	"senkei/nemesis"
)

// leadershipPeriods works out from the status polls when each node believed that it was the leader.
//
// Polling does not give exact times, so each period has a certain part and an uncertain margin at both ends.
// Suppose that a node claims to lead in polls 3 to 7. It certainly led from the end of poll 3 to the start of
// poll 7. It may have led from as early as the start of poll 2 to as late as the end of poll 8.
func leadershipPeriods(observations []expect.Observation) []report.Leadership {
	type nodeState struct {
		asked  time.Duration // start of the previous poll
		term   uint64        // of the node's latest period
		led    bool          // whether the node claimed to lead in the previous poll
		period int           // index of the node's latest period, or -1 once it says that it does not lead
	}
	var periods []report.Leadership
	nodes := map[history.NodeID]*nodeState{}
	for _, o := range observations {
		n := nodes[o.Node]
		if n == nil {
			n = &nodeState{period: -1}
			nodes[o.Node] = n
		}
		continues := false
		if n.period >= 0 {
			p := &periods[n.period]
			if n.led {
				p.Latest = o.Told
			}
			// If the node claims to lead in the same term as before, it has led all along, even if it missed
			// some polls in between.
			sameTerm := o.Term != 0 && o.Term == n.term

			// A node may claim to lead without a term (0). That happens to a deposed leader if the store has no
			// terms of its own; see syntheticTerms. We then assume that it has led all along only if it also
			// claimed to lead in the previous poll.
			stillLeads := o.Term == 0 && n.led
			continues = o.Leads && (sameTerm || stillLeads)
			if continues {
				p.To, p.Latest = max(p.From, o.Asked), o.Told
			}
		}
		switch {
		case o.Leads && !continues:
			n.period, n.term = len(periods), o.Term
			periods = append(periods, report.Leadership{
				Node: o.Node, Term: o.StoreTerm(), Earliest: n.asked, From: o.Told, To: o.Told, Latest: o.Told,
			})
		case !o.Leads && !o.Silent:
			n.period = -1
		}
		n.asked, n.led = o.Asked, o.Leads
	}
	return periods
}

// sharedTerm is the kind of the verdict on two leaders of one term.
const sharedTerm checker.Kind = "shared-term"

// oneLeaderPerTerm reports a term for which the status polls show two leaders. That is a violation for the reference
// store. Another store gets a warning, because its terms need not mean what Raft's do.
func oneLeaderPerTerm(kinds nemesis.Table) RunProperty {
	const name = "election safety"
	return func(r Recorded) (checker.Property, error) {
		// The simulator has this rule itself, and a store without a disk forgets its votes.
		if r.Test.traits().ChecksInvariants || r.Test.Crash == KeepsNothing {
			return nil, nil
		}
		seen, err := r.observations()
		if err != nil {
			return nil, err
		}
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}

		// Another store may start its terms again, or read its leader and its term at different moments.
		isReference := r.Test.System == "node" && !r.Test.isDescribed()
		pollsMin := 1
		if !isReference {
			seen, pollsMin = withRisingTerms(seen), 2
		}

		// A server that has joined again goes by a new name, under which it would count as a second leader.
		var polls []election.Poll
		for _, o := range answeredPolls(seen) {
			if o.Follows == "" || slices.Contains(r.Test.Nodes, o.Follows) {
				polls = append(polls, election.Poll(o))
			}
		}
		shared, found := election.FindSharedTerm(polls, pollsMin)

		switch {
		case !found:
			return nil, nil
		case r.Test.mayHaveLostVotes(applied, kinds):
			return asWarning(name, shared.String()+" A fault may have made a node forget its vote.")
		case !isReference:
			return asWarning(name, shared.String()+" In Raft, that is a bug in the election, even if no client noticed it.")
		}
		return asProperty(metadataProperty{name, func() checker.Verdict {
			return checker.Verdict{
				Status: checker.Invalid, Kind: sharedTerm, Summary: "a term had two leaders", Reason: shared.String(),
			}
		}})
	}
}

// mayHaveLostVotes reports whether the run had a fault after which even a correct node may vote twice in one term.
func (t Test) mayHaveLostVotes(applied nemesis.Schedule, kinds nemesis.Table) bool {
	mayHaveLostDisks := slices.ContainsFunc(kinds, func(k nemesis.Kind) bool {
		isUnconfirmed := slices.ContainsFunc(t.Deviations, func(d nemesis.Deviation) bool { return d.Kind == k.Name() })
		return k.LosesDisks && (isUnconfirmed || slices.Contains(applied.Kinds(), k.Name()))
	})
	return mayHaveLostDisks || len(t.Defined) > 0
}
