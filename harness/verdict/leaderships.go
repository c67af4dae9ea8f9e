package verdict

import (
	"fmt"
	"math"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/election"
	"senkei/harness/record"
	"senkei/harness/record/polling"
	"senkei/harness/report"
	"senkei/history"
	"senkei/nemesis"
)

// leadershipPeriods works out from the status polls when each node believed that it was the leader.
//
// Polling does not give exact times, so each period has a certain part and an uncertain margin at both ends.
// Suppose that a node claims to lead in polls 3 to 7. It certainly led from the end of poll 3 to the start of
// poll 7. It may have led from as early as the start of poll 2 to as late as the end of poll 8.
func leadershipPeriods(observations []polling.Observation) []report.Leadership {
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
				p.Latest = o.ReceivedAt
			}
			// If the node claims to lead in the same term as before, it has led all along, even if it missed
			// some polls in between.
			sameTerm := o.Term != 0 && o.Term == n.term

			// A node may claim to lead without a term (0). That happens to a deposed leader if the store has no
			// terms of its own; see syntheticTerms. We then assume that it has led all along only if it also
			// claimed to lead in the previous poll.
			stillLeads := o.Term == 0 && n.led
			continues = o.IsLeader && (sameTerm || stillLeads)
			if continues {
				p.To, p.Latest = max(p.From, o.SentAt), o.ReceivedAt
			}
		}
		switch {
		case o.IsLeader && !continues:
			n.period, n.term = len(periods), o.Term
			periods = append(periods, report.Leadership{
				Node: o.Node, Term: o.StoreTerm(), Earliest: n.asked, From: o.ReceivedAt, To: o.ReceivedAt, Latest: o.ReceivedAt,
			})
		case !o.IsLeader && !o.Unresponsive:
			n.period = -1
		}
		n.asked, n.led = o.SentAt, o.IsLeader
	}
	return periods
}

// oneLeaderPerTerm reports a term for which the status polls show two leaders. That is a violation if the store promises
// exclusive terms, as the reference store does, or if no other meaning of its terms explains the answers.
func oneLeaderPerTerm(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		t := r.Test
		if t.Traits().ChecksInvariants || t.Terms == record.SharedTerms { // the simulator has this rule itself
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
		isReference := t.System == "node" && !t.Described
		pollsMin := 1
		if !isReference {
			seen, pollsMin = polling.WithRisingTerms(seen), 2
		}

		polls := electionPolls(t, seen, applied)
		shared, found := election.FindSharedTerm(polls, pollsMin)
		if !found {
			return nil, nil
		}

		v := checker.Verdict{Kind: election.SharedTermKind, Summary: checker.SummaryUnknown, Reason: shared.String()}
		switch fault := faultThatLosesVotes(t, applied, kinds, shared.Second.ReceivedAt); {
		case fault != "" && isReference:
			v.Reason += fmt.Sprintf(" The %s fault may have made a node forget its vote. Repeat the run without it.", fault)
		case fault != "":
			v.Reason += fmt.Sprintf(" The %s fault may have made a node forget its vote. Repeat the run without it, or add "+
				"`terms: %s` to the description's promise if two nodes may lead one term.", fault, record.SharedTerms)
		case isReference || t.Terms == record.ExclusiveTerms || shared.IsProof(polls, pollsMin):
			v = checker.Verdict{Status: checker.Invalid, Kind: v.Kind, Summary: "a term had two leaders", Reason: v.Reason}
		default:
			v.Reason += fmt.Sprintf(" In Raft, that is a bug in the election. Add `terms: %s` to the description's promise if "+
				"it is one in this store too, or `terms: %s` if its terms lag or mean something else.", record.ExclusiveTerms, record.SharedTerms)
		}
		return asProperty(metadataProperty{"election safety", func() checker.Verdict { return v }})
	}
}

// withSharedTermFirst moves an unknown verdict of oneLeaderPerTerm ahead of the others. The nodes may never have agreed on a
// leader because a term had two, and only this verdict names the line that settles that.
func withSharedTermFirst(all []checker.Verdict) []checker.Verdict {
	i := slices.IndexFunc(all, func(v checker.Verdict) bool { return v.Status == checker.Unknown && v.Kind == election.SharedTermKind })
	if i < 0 {
		return all
	}
	return slices.Concat(all[i:i+1], all[:i], all[i+1:])
}

// electionPolls returns the answers in which no term may have two leaders.
func electionPolls(t record.Record, seen []polling.Observation, applied nemesis.Schedule) (polls []election.Poll) {
	// A store that keeps nothing has declared that a crash takes its votes.
	end := time.Duration(math.MaxInt64)
	for _, s := range slices.Concat(applied, record.AsPendingKills(t.Deviations)) {
		if t.Crash == record.KeepsNothing && record.IsCrash(s.Fault.Kind(), t.Defined) {
			end = min(end, s.Start())
		}
	}

	// A server that has joined again goes by a new name, under which it would count as a second leader.
	for _, o := range answeredPolls(seen) {
		if o.ReceivedAt < end && (o.Follows == "" || slices.Contains(t.Nodes, o.Follows)) {
			polls = append(polls, election.Poll(o))
		}
	}
	return polls
}

// faultThatLosesVotes returns the kind of a fault that began before the given time, and after which even a correct node may
// vote twice in one term. It returns "" if there was none.
func faultThatLosesVotes(t record.Record, applied nemesis.Schedule, kinds nemesis.Table, before time.Duration) string {
	mayLoseVotes := func(kind string) bool {
		return slices.ContainsFunc(kinds, func(k nemesis.Kind) bool { return k.LosesDisks && k.Name() == kind }) ||
			slices.ContainsFunc(t.Defined, func(d nemesis.Definition) bool { return d.Name == kind })
	}

	for _, s := range applied {
		if s.Start() < before && mayLoseVotes(s.Fault.Kind()) {
			return s.Fault.Kind()
		}
	}
	for _, d := range t.Deviations {
		if d.From < before && mayLoseVotes(d.Kind) {
			return d.Kind
		}
	}
	return ""
}
