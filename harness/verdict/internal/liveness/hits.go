package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file works out which nodes each fault hit, and how many operations ran while it was in force. The
// availability check reports both. A run tests little if its faults never hit the leader, or if no operation
// ran during them.

// aftermath is the time after a momentary fault, such as a clock jump, in which operations count as meeting it.
const aftermath = 2 * time.Second

// hits summarizes which nodes the applied faults hit. It returns one checker.Hit for each combination of
// fault kind and target role, such as all kills of the leader. Each Hit counts its faults, and the operations
// that ran while those faults were in force.
func (a Availability) hits(s *serviceStats) []checker.Hit {
	var all []checker.Hit
	opened, over := s.opened.cumulative(), s.closed.cumulative()
	for _, step := range a.Applied {
		// A store works on a maintenance request from the moment that it is sent. Its answer may come seconds later.
		from := step.At
		if _, isRequest := step.Fault.(nemesis.Maintenance); isRequest {
			from = step.Start()
		}

		// The verdict may become Unknown if we report a fault during which no operation ran. On a busy machine,
		// that can happen merely because a fault took effect after the clients had stopped. If an earlier fault
		// of the same kind has been counted, we can do without the late one, so leave it out.
		isLate := a.ClientsEnd > 0 && from >= a.ClientsEnd
		if isLate && slices.ContainsFunc(all, func(h checker.Hit) bool { return h.Kind == step.Fault.Kind() }) {
			continue
		}
		damage := Rebind(step.Fault, a.Nodes).Damage()
		hit := checker.Hit{Kind: step.Fault.Kind(), Role: role(damage, a.Roles.For(a.Nodes), step.Led)}
		i := slices.IndexFunc(all, func(h checker.Hit) bool { return h.Kind == hit.Kind && h.Role == hit.Role })
		if i < 0 {
			i, all = len(all), append(all, hit)
		}
		all[i].Times++
		lasts := step.For
		if step.IsMomentary() {
			lasts = max(lasts, aftermath)
		}
		all[i].Operations += opened(step.At+lasts+bucketWidth) - over(from)
	}
	return all
}

// describeUntested returns a sentence for each group of faults during which no operation ran. Such faults
// tested nothing.
func describeUntested(hits []checker.Hit) []string {
	var all []string
	for _, h := range hits {
		if h.Operations > 0 {
			continue
		}
		targets := "the " + cmp.Or(h.Role, "nodes")
		if h.Role == "all" {
			targets = "all nodes"
		}
		all = append(all, fmt.Sprintf("no operation ran while the %s fault hit %s", h.Kind, targets))
	}
	return all
}

// hitNodes returns the nodes that d damages or cuts off, sorted. If there are none, it returns the ends of the damaged
// links, and sets byLinksOnly: these nodes still have most of their links.
func hitNodes(d nemesis.Damage, nodes []history.NodeID) (hit []history.NodeID, byLinksOnly bool) {
	hit = slices.Concat(d.Nodes, d.Clocks, d.Disks, d.Stalled, d.Unreachable)
	if len(hit) == 0 && !d.Momentary {
		hit = cutOff(d, nodes)
	}
	if len(hit) == 0 {
		byLinksOnly = true
		for _, l := range slices.Concat(d.Links, d.Shaped) {
			hit = append(hit, l.From, l.To)
		}
	}
	slices.Sort(hit)
	return slices.Compact(hit), byLinksOnly
}

// role returns a label for the nodes that d damages, for use as checker.Hit.Role. The label is "leader",
// "followers", "majority" or "all". If d damages only supporting nodes, which never lead or serve clients, it
// is a phrase such as "etcd nodes".
//
// It returns "" if the label depends on who the leader is, and the leader is unknown.
func role(d nemesis.Damage, roles cluster.Roles, leader history.NodeID) string {
	nodes := roles.Nodes()
	hit, byLinksOnly := hitNodes(d, nodes)
	var supporting []string
	hitsMain, hitsMajority := false, false
	for _, r := range roles {
		count := len(slices.DeleteFunc(slices.Clone(hit), func(n history.NodeID) bool {
			return !slices.Contains(r.Nodes, n)
		}))
		switch {
		case count == 0:
		case r.Clients || r.Leader:
			hitsMain = true
			hitsMajority = hitsMajority || r.Quorum && count > len(r.Nodes)/2
		default:
			supporting = append(supporting, r.Name)
		}
	}
	switch n := len(hit); {
	case n == 0 && d.Momentary:
		return "leader" // a momentary fault that damages no node counts as hitting the leader
	case n == 0 || n == len(nodes):
		return "all"
	case !hitsMain:
		return textfmt.Enumerate(supporting) + " nodes"
	case hitsMajority && !byLinksOnly:
		return "majority"
	case leader == "":
		return ""
	case slices.Contains(hit, leader):
		return "leader"
	default:
		return "followers"
	}
}

// cutOff returns the nodes that the network damage d isolates from their peers. Slow, lossy and reordering links
// count too, not only cut ones.
func cutOff(d nemesis.Damage, nodes []history.NodeID) []history.NodeID {
	damaged := map[cluster.Link]bool{}
	mark(damaged, slices.Concat(d.Links, d.Shaped))

	var off []history.NodeID
	for _, n := range nodes {
		outgoing, incoming := 0, 0
		for _, peer := range nodes {
			if damaged[cluster.Link{From: n, To: peer}] {
				outgoing++
			}
			if damaged[cluster.Link{From: peer, To: n}] {
				incoming++
			}
		}

		// A node has two links per peer, one in each direction. It counts as isolated if more than half of them
		// are damaged, or all those of one direction.
		peers := len(nodes) - 1
		if outgoing+incoming > peers || max(outgoing, incoming) == peers {
			off = append(off, n)
		}
	}
	return off
}
