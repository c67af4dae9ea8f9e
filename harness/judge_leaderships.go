package harness

import (
	"time"

	"senkei/harness/expect"
	"senkei/harness/report"
	"senkei/history"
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
