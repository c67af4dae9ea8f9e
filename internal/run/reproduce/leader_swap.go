package reproduce

import (
	"cmp"
	"slices"

	"senkei/history"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/workloads"
)

// A replay may elect a different leader than the original run did. This file makes sure that each fault still
// hits a node in the same role.
//
// Say n1 led the original run, and n3 leads the replay. When a fault begins, we swap n1 and n3 in its targets
// and in all later operations. A kill of n1 becomes a kill of n3, and vice versa.

// Again prepares one replay of the run. It returns a copy of w that issues the recorded operations, and a
// schedule that injects the recorded faults.
//
// The workload and the schedule share state that changes during the replay (see leaderSwap). They cannot be
// reused, so call Again once for each replay.
func (r Recorded) Again(w workloads.Workload) (workloads.Workload, nemesis.Schedule) {
	swap := &leaderSwap{}
	original := w.Phases
	w.Phases = func(o workloads.Options) workloads.Phases {
		return workloads.Phases{
			Main:  swappedGenerator{simulation.Again(r.Operations, r.Test.Clients), swap},
			Final: func() workloads.Generator { return r.finalReads(original(o)) },
		}
	}
	var faults nemesis.Schedule
	guessed := false
	for _, step := range r.Faults {
		guessed = guessed || step.Guess != ""
		if step.Led != "" || guessed {
			step.Fault = swappedFault{step.Fault, cmp.Or(step.Led, step.Guess), swap}
		}
		faults = append(faults, step)
	}
	for _, e := range r.Test.Expect {
		if e.Fault {
			faults[e.Step-1].Expect = append(faults[e.Step-1].Expect, e.Expectation)
		} else {
			faults = append(faults, nemesis.Step{At: e.At, For: e.For, Expect: nemesis.Expectations{e.Expectation}})
		}
	}
	return w, faults
}

// finalReads returns the final phase of a replay. The workload makes it anew if it can, because a run that stopped at
// its violation has recorded none.
func (r Recorded) finalReads(original workloads.Phases) workloads.Generator {
	if original.FinalAfter == nil {
		return simulation.AskAll(r.Final, r.Test.Clients)
	}
	issued := make([]history.Input, len(r.Operations))
	for i, op := range r.Operations {
		issued[i] = op.Input
	}
	return original.FinalAfter(issued)
}

// leaderSwap translates the nodes of the original run into those that play their roles in the replay. The zero value
// changes nothing.
type leaderSwap struct {
	// exchanges holds pairs of names that trade places, in order. There is only one, the leaders of the two runs, until a
	// node has crashed for good.
	exchanges [][2]history.NodeID
}

// apply translates node n of the original run.
func (s *leaderSwap) apply(n history.NodeID) history.NodeID {
	for _, pair := range s.exchanges {
		switch n {
		case pair[0]:
			n = pair[1]
		case pair[1]:
			n = pair[0]
		}
	}
	return n
}

// follow makes the leader of the view stand for the original one.
func (s *leaderSwap) follow(original history.NodeID, v nemesis.View) {
	// A node that has crashed for good must keep its counterpart, or later faults would aim at it. So from then on, each
	// exchange is among the survivors, and adds to the earlier ones.
	if len(v.Crashed) == 0 {
		s.exchanges = nil
	}
	if standIn := s.apply(original); !slices.Contains(v.Crashed, standIn) {
		s.exchanges = append(s.exchanges, [2]history.NodeID{standIn, v.Leader})
	}
}

// swappedFault replays a recorded fault, and adjusts its targets if the replay has elected a different leader.
// Say the recorded fault killed n1, which was the leader then. If n3 is the leader now, the replayed fault kills
// n3.
type swappedFault struct {
	nemesis.Fault
	// originalLeader led, or was guessed to, when the fault began in the recorded run. If it is empty, the swap of
	// the previous fault applies.
	originalLeader history.NodeID
	swap           *leaderSwap
}

// Unwrap returns the recorded fault, so that [nemesis.Schedule.Definitions] finds its definition.
func (f swappedFault) Unwrap() nemesis.Fault { return f.Fault }

// Bind chooses the nodes that the fault hits in the replay. Say that n1 led the recorded run, but n3 leads now.
// Then a fault that hit n1 now hits n3, and vice versa. Any other target stays the same. Bind saves this pair
// of nodes in f.swap, so that later client operations are redirected in the same way.
//
// If no leader is known, Bind fails with nemesis.ErrNoLeader, and the fault injector tries again.
func (f swappedFault) Bind(v nemesis.View) (nemesis.Fault, error) {
	if f.originalLeader != "" {
		if v.Leader == "" {
			return nemesis.Bound(f, nemesis.ErrNoLeader)
		}
		f.swap.follow(f.originalLeader, v)
	}

	// A scene may have cut off a node that it had paused. A partition that names such a node would wait for it instead.
	if _, isPartition := f.Fault.(nemesis.Partition); isPartition {
		v.Held = slices.DeleteFunc(slices.Clone(v.Held), func(d nemesis.Damage) bool { return len(d.Links) == 0 })
	}
	return nemesis.Renamed(f.Fault, f.swap.apply).Bind(v)
}

// swappedGenerator redirects replayed operations if the replay has a different leader than the recorded run.
// An operation that went to the recorded leader goes to the replay's leader instead, and vice versa.
type swappedGenerator struct {
	workloads.Generator
	swap *leaderSwap
}

// Next implements workloads.Generator.
func (g swappedGenerator) Next(v workloads.View) workloads.Next {
	next := g.Generator.Next(v)
	next.Client.Node = g.swap.apply(next.Client.Node)
	next.Fallback = g.swap.apply(next.Fallback)
	return next
}
