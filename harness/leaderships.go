package harness

import (
	"time"

	"senkei/harness/expect"
	"senkei/harness/report"
	"senkei/history"
)

// leadershipPeriods returns the periods in which each node reported itself as the leader.
//
// A node answers a poll at some unknown time between the start and the end of the poll (Observation.Asked and
// Observation.Told), so each period has inner and outer bounds. Suppose that a node claims to lead in polls 3 to 7. It
// certainly led from the end of poll 3 to the start of poll 7. It may have led from the start of poll 2 to the end of
// poll 8.
//
// If the node misses a poll, its period ends there. The period resumes if the node later turns out to be still leading
// in the same term.
func leadershipPeriods(observations []expect.Observation) []report.Leadership {
	type nodeState struct {
		asked  time.Duration // start of the previous poll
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
			// The node's period of leadership continues if it still claims to lead in the same term. If the
			// term is unknown (0), the period continues only if the node also claimed to lead in the previous
			// poll.
			//
			// The term is unknown, for example, for a deposed leader of a store that has no terms of its own
			// (see syntheticTerms).
			sameTerm := o.Term != 0 && o.Term == p.Term
			stillLeads := o.Term == 0 && n.led
			continues = o.Leads && (sameTerm || stillLeads)
			if continues {
				p.To, p.Latest = max(p.From, o.Asked), o.Told
			}
		}
		switch {
		case o.Leads && !continues:
			n.period = len(periods)
			periods = append(periods, report.Leadership{
				Node: o.Node, Term: o.Term, Earliest: n.asked, From: o.Told, To: o.Told, Latest: o.Told,
			})
		case !o.Leads && !o.Silent:
			n.period = -1
		}
		n.asked, n.led = o.Asked, o.Leads
	}
	return periods
}
