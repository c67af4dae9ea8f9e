package report

import (
	"fmt"
	"time"

	"senkei/history"
)

// Leadership is a period in which a node reported itself as the leader. The periods of different nodes overlap while a
// deposed leader has not heard of its successor.
//
// Nodes are polled, so the bounds are inexact. The node certainly led during [From, To], and may have led during the
// wider interval [Earliest, Latest].
type Leadership struct {
	Node                       history.NodeID
	Term                       uint64 // 0 if unknown
	Earliest, From, To, Latest time.Duration
}

// leaderStripes returns a stripe for each period in which a node led. If the report has no Leaderships, it derives
// them from the history's leader changes: each leader then lasts until the next one is seen.
func leaderStripes(r Report, c clock) (stripes []stripe) {
	if c.timed && len(r.Leaderships) > 0 {
		at := func(t time.Duration) event { return eventAt(t.Microseconds()) }
		for _, l := range r.Leaderships {
			stripes = append(stripes, leaderStripe(l.Node, l.Term, [4]event{at(l.Earliest), at(l.From), at(l.To), at(l.Latest)}))
		}
		return stripes
	}

	changes := r.History.Leaders
	at := func(l history.LeaderChange) event { return event{l.Position, c.at(l.Position, l.Time)} }
	for i, l := range changes {
		end := event{history.Never, c.end}
		if i+1 < len(changes) {
			end = at(changes[i+1])
		}
		if l.Node == "" {
			continue
		}

		// A store without terms may keep its leader across a restart.
		s := leaderStripe(l.Node, l.Term, [4]event{at(l), at(l), end, end})
		s.endsWithCrash = l.Term != 0
		s.Text += "; it may have stepped down before the next leader was seen"
		stripes = append(stripes, s)
	}
	return stripes
}

func leaderStripe(node history.NodeID, term uint64, bounds [4]event) stripe {
	s := newStripe(node, classLeader, bounds)
	s.Labels = []string{"leader"}
	if term != 0 {
		s.Labels = []string{fmt.Sprintf("leader, term %d", term), fmt.Sprintf("term %d", term), fmt.Sprint(term)}
	}
	s.Text = s.Labels[0]
	return s
}

// interruptedBy returns the parts of a leader's stripe in which its node was not down. crashes must be sorted.
func (s stripe) interruptedBy(crashes []stripe) (parts []stripe) {
	for _, crash := range crashes {
		if crash.From < s.Seen || crash.Seen >= s.LastSeen {
			continue
		}
		if s.From < crash.From {
			before := s
			before.setBounds([4]event{s.bounds[0], s.bounds[1], crash.bounds[0], crash.bounds[1]})
			parts = append(parts, before)
		}

		// A fixed primary leads again once it is back.
		if s.endsWithCrash || crash.To >= s.LastSeen {
			return parts
		}
		s.setBounds([4]event{crash.bounds[3], crash.bounds[3], s.bounds[2], s.bounds[3]})
	}
	return append(parts, s)
}
