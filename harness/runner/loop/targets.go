package loop

import (
	"reflect"
	"slices"

	"senkei/history"
	"senkei/nemesis"
)

// targetsOf returns the nodes that a bound fault is aimed at, and the links that it affects, for
// [history.FaultInterval]. A fault that names no node has no targets.
func targetsOf(f nemesis.Fault) (targets []history.NodeID, links [][2]history.NodeID) {
	d := f.Damage()
	for _, l := range slices.Concat(d.Links, d.Shaped) {
		if link := [2]history.NodeID{l.From, l.To}; !slices.Contains(links, link) {
			links = append(links, link)
		}
	}
	targets = slices.Concat(d.Nodes, d.Clocks, d.Disks, d.Stalled, d.Unreachable)
	transfer, isTransfer := f.(nemesis.Transfer)
	switch named := nemesis.HitBy(f); {
	case isTransfer && transfer.To != "":
		targets = append(targets, transfer.To)
	case len(d.Links) > 0 && len(d.Shaped) == 0:
		targets = append(targets, smallerSides(links)...)
	case len(named) > 0 && !listsLinks(f):
		targets = append(targets, named...)
	default:
		for _, l := range links {
			targets = append(targets, l[:]...)
		}
	}
	slices.Sort(targets)
	return slices.Compact(targets), links
}

// listsLinks reports whether f is stored with links in place of targets. Its replay knows only those links, and must
// record the same targets.
func listsLinks(f nemesis.Fault) bool {
	links := reflect.Indirect(reflect.ValueOf(f)).FieldByName("Links")
	return links.IsValid() && !links.IsZero()
}

// smallerSides returns the nodes that a partition leaves in the minority. The nodes that miss the same senders
// form one side, and those senders the other. The larger side keeps working, so it is no target. Sides of equal
// size both are.
func smallerSides(cut [][2]history.NodeID) []history.NodeID {
	unheard := map[history.NodeID][]history.NodeID{}
	var receivers []history.NodeID
	for _, l := range cut {
		from, to := l[0], l[1]
		if unheard[to] == nil {
			receivers = append(receivers, to)
		}
		unheard[to] = append(unheard[to], from)
		slices.Sort(unheard[to])
	}
	var targets []history.NodeID
	for _, n := range receivers {
		senders, side := unheard[n], 0
		for _, other := range receivers {
			if slices.Equal(unheard[other], senders) {
				side++
			}
		}
		if side <= len(senders) {
			targets = append(targets, n)
		}
		if side >= len(senders) {
			targets = append(targets, senders...)
		}
	}
	return targets
}
