package liveness

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"senkei/harness/record/recovery"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// Health says whether the nodes can still form a majority despite the active faults. It follows from the
// faults alone, not from how the store behaved. The checks in this package use it to decide when a store must
// serve writes, and when it must not.
type Health uint8

const (
	// Unclear means that the store may or may not be able to serve. An example is a cluster in which every
	// possible majority has a slow link.
	Unclear Health = iota
	// Healthy means that a majority of the nodes are free of faults and all connected to each other.
	//
	// Some stores have several kinds of node (see cluster.Roles). The connected, fault-free nodes must then
	// include a majority of each kind that needs a quorum, and at least one node of every other kind.
	Healthy
	// Lost means that no majority can form: no running node has two-way links to enough other running nodes.
	// For a store that needs no quorum, Lost instead means that every node that serves clients is down.
	Lost
	// probablyLost is Lost without the certainty that a verdict needs. The missing nodes were starting or had exited, at
	// times that are only roughly known, or an earlier fault may have changed the members.
	// Only [Availability.WithPeriods] tells it from Unclear.
	probablyLost
)

// Period is an interval of constant Health.
type Period struct {
	From, To time.Duration
	Health   Health
}

// Periods divides the time from 0 to "end" into periods of constant Health under the applied faults.
//
// A fault counts from its confirmation by a probe until its healing begins. While it is still being injected,
// it may or may not be in force. During that time it can lower the Health to [Unclear], but never to [Lost].
func Periods(applied nemesis.Schedule, roles cluster.Roles, end time.Duration) []Period {
	return PeriodsWithDowntimes(applied, nil, roles, end)
}

// PeriodsWithDowntimes is like [Periods], but also heeds the nodes' downtimes. Their times are rough, so a node that has
// one counts neither as healthy nor as certainly down.
func PeriodsWithDowntimes(
	applied nemesis.Schedule, downtimes []recovery.Downtime, roles cluster.Roles, end time.Duration,
) []Period {
	return findPeriods(applied, downtimes, roles, end, Unclear)
}

// WithPeriods returns a with the Periods that follow from its faults and the nodes' downtimes, up to a.ClientsEnd.
func (a Availability) WithPeriods(downtimes []recovery.Downtime) Availability {
	a.Periods = findPeriods(slices.Concat(a.Applied, a.Unconfirmed), downtimes, a.Roles.For(a.Nodes), a.ClientsEnd, probablyLost)
	return a
}

// findPeriods implements [PeriodsWithDowntimes]. probableLoss is the Health that it reports for probablyLost.
func findPeriods(
	applied nemesis.Schedule, downtimes []recovery.Downtime, roles cluster.Roles, end time.Duration, probableLoss Health,
) []Period {
	nodes := roles.Nodes()
	steps := slices.Clone(applied)
	for i, s := range steps {
		steps[i].Fault = Rebind(s.Fault, nodes)
	}
	slices.SortStableFunc(steps, func(a, b nemesis.Step) int { return cmp.Compare(a.Start(), b.Start()) })

	// The health can change only at these times.
	bounds := []time.Duration{0, end}
	for _, s := range steps {
		bounds = append(bounds, min(s.Start(), end), min(s.At, end), min(s.At+s.For, end))
	}
	for _, d := range downtimes {
		bounds = append(bounds, min(d.From, end), min(d.To, end))
	}
	slices.Sort(bounds)
	bounds = slices.Compact(bounds)

	var periods []Period
	var inForce nemesis.Schedule
	changed := false // membership may have changed, so the size of a majority is uncertain
	for i, from := range bounds[:len(bounds)-1] {
		for ; len(steps) > 0 && steps[0].Start() <= from; steps = steps[1:] {
			inForce = append(inForce, steps[0])
			changed = changed || len(steps[0].Fault.Damage().Removed) > 0 || steps[0].Fault.Damage().Momentary
		}
		inForce = slices.DeleteFunc(inForce, func(s nemesis.Step) bool { return s.At+s.For <= from })

		p := Period{From: from, To: bounds[i+1], Health: healthAt(inForce, downtimes, from, roles)}
		if changed && p.Health == Lost || p.Health == probablyLost {
			p.Health = probableLoss
		}
		if n := len(periods); n > 0 && periods[n-1].Health == p.Health {
			periods[n-1].To = p.To
			continue
		}
		periods = append(periods, p)
	}
	return periods
}

// Rebind completes a fault that was read back from a run's schedule file. The file omits the fields that can be
// derived, such as the list of links that a partition cut. Calling Fault.Bind again recomputes them.
func Rebind(f nemesis.Fault, nodes []history.NodeID) nemesis.Fault {
	// Bind needs a leader and a random source only to choose targets. This fault already names its targets, so
	// dummy values will do.
	again, err := f.Bind(nemesis.View{Nodes: nodes, Leader: nodes[0], Rand: rand.New(rand.NewPCG(0, 0))})
	if err != nil {
		return f
	}
	return again
}

// healthAt returns the cluster's health at the given time, under the faults in force and any downtimes of that time.
func healthAt(inForce nemesis.Schedule, downtimes []recovery.Downtime, at time.Duration, roles cluster.Roles) Health {
	down, touched := map[history.NodeID]bool{}, map[history.NodeID]bool{}
	cut, bad := map[cluster.Link]bool{}, map[cluster.Link]bool{}
	removed := map[history.NodeID]bool{}
	for _, s := range inForce {
		d := s.Fault.Damage()
		mark(removed, d.Removed)
		mark(touched, slices.Concat(d.Nodes, d.Clocks, d.Disks, d.Stalled))
		mark(bad, slices.Concat(d.Links, d.Shaped))
		if d.Whole && s.At <= at {
			mark(down, d.Nodes)
			mark(cut, d.Links)
		}
	}
	absent := maps.Clone(down)
	for _, d := range downtimes {
		if d.From <= at && at < d.To {
			touched[d.Node], absent[d.Node] = true, true
		}
	}

	connectedDespite := func(broken map[cluster.Link]bool) func(a, b history.NodeID) bool {
		return func(a, b history.NodeID) bool {
			return !broken[cluster.Link{From: a, To: b}] && !broken[cluster.Link{From: b, To: a}]
		}
	}
	majority := func(nodes []history.NodeID) int { return len(without(nodes, removed))/2 + 1 }
	isLostWithout := func(gone map[history.NodeID]bool) bool {
		for _, r := range roles {
			if r.Quorum && !reachesMajority(without(r.Nodes, gone), majority(r.Nodes), connectedDespite(cut)) {
				return true
			}
		}
		return len(roles.Quorums()) == 0 && len(without(roles.ClientNodes(), gone)) == 0
	}

	var needed []quota
	for _, r := range roles {
		q := quota{without(r.Nodes, touched), 1}
		if r.Quorum {
			q.size = majority(r.Nodes)
		}
		needed = append(needed, q)
	}

	switch {
	case isLostWithout(down):
		return Lost
	case hasClique(needed, connectedDespite(bad)):
		return Healthy
	case isLostWithout(absent):
		return probablyLost
	default:
		return Unclear
	}
}

func without(nodes []history.NodeID, out map[history.NodeID]bool) []history.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(n history.NodeID) bool { return out[n] })
}

// reachesMajority reports whether some node is directly connected to a majority of the nodes, counting
// itself. The callback connected reports whether the link between two nodes works in both directions.
func reachesMajority(nodes []history.NodeID, majority int, connected func(a, b history.NodeID) bool) bool {
	return slices.ContainsFunc(nodes, func(n history.NodeID) bool {
		return len(neighbours(n, nodes, connected)) >= majority // this includes n itself
	})
}

func neighbours(n history.NodeID, nodes []history.NodeID, connected func(a, b history.NodeID) bool) []history.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(o history.NodeID) bool { return !connected(n, o) })
}

func mark[T comparable](set map[T]bool, all []T) {
	for _, v := range all {
		set[v] = true
	}
}

// quota is a requirement to pick a number of nodes from a group, such as any 2 of n1, n2 and n3.
type quota struct {
	nodes []history.NodeID
	size  int
}

// hasClique reports whether there is a set of nodes that are all connected to each other, and that meets all
// the given quotas. A quota is a requirement such as "any 2 of n1, n2 and n3".
func hasClique(quotas []quota, connected func(a, b history.NodeID) bool) bool {
	if len(quotas) == 0 {
		return true
	}
	first := quotas[0]
	if first.size <= 0 {
		return hasClique(quotas[1:], connected)
	}
	for i, n := range first.nodes {
		if len(first.nodes)-i < first.size {
			return false
		}
		left := []quota{{neighbours(n, first.nodes[i+1:], connected), first.size - 1}}
		for _, q := range quotas[1:] {
			left = append(left, quota{neighbours(n, q.nodes, connected), q.size})
		}
		if hasClique(left, connected) {
			return true
		}
	}
	return false
}

// healthTerms holds the wording that verdicts use for a cluster's Health, such as "With a quorum" and
// "Without a quorum".
type healthTerms struct {
	healthy, lost string // the opening words of a sentence about Healthy or Lost periods
	condition     string // a clause that says that the cluster was Healthy
}

// termsFor chooses the phrases with which a verdict says whether enough nodes were up. The right phrase depends
// on the cluster. It is "With a quorum" for a store that needs a majority, for example, and "With a node up" for
// a store that does not.
func termsFor(roles cluster.Roles) healthTerms {
	var voting []string
	for _, r := range roles {
		if r.Quorum {
			voting = append(voting, r.Name)
		}
	}
	switch {
	case len(roles.Nodes()) == 1:
		return healthTerms{"With the node up", "With the node down or paused", "the node was up"}
	case len(voting) == 0 && len(roles) == 1:
		return healthTerms{"With a node up", "With all nodes down or paused", "a node was up"}
	case len(voting) == 0:
		return healthTerms{
			"With a node of each role up", "With all nodes for clients down or paused", "a node of each role was up",
		}
	case len(roles) == 1:
		return healthTerms{"With a quorum", "Without a quorum", "a majority was connected"}
	default:
		all, one := textfmt.Enumerate(voting), strings.Join(voting, " or ")
		return healthTerms{
			"With a quorum of " + all, "Without a quorum of " + one, "a majority of " + all + " was connected",
		}
	}
}
