package nemesis

import (
	"errors"
	"slices"

	"senkei/history"
)

// This file picks random groups or links for a partition whose schedule step does not list them.

// bindGroups returns the sides of a partition. If the schedule lists them in groups, it validates and sorts
// them. Otherwise it splits the nodes at random into a minority and the rest.
func bindGroups(groups [][]history.NodeID, v View) ([][]history.NodeID, error) {
	if len(groups) > 0 {
		var sorted [][]history.NodeID
		for _, g := range groups {
			sorted = append(sorted, slices.Sorted(slices.Values(g)))
		}
		return sorted, v.checkKnown(slices.Concat(groups...))
	}
	if len(v.Nodes) < 2 {
		return nil, errors.New("a single node cannot be split")
	}
	nodes := shuffledNodes(v)
	minority := max(1, (len(nodes)-1)/2)
	slices.Sort(nodes[:minority])
	slices.Sort(nodes[minority:])
	return [][]history.NodeID{nodes[:minority], nodes[minority:]}, nil
}

// bindBridge returns the sides of a bridge partition, in which one node keeps its links to both sides. If
// groups is empty, that is the given bridge or a random node, and the others are split as evenly as possible.
// names holds the nodes of the given bridge.
func bindBridge(groups [][]history.NodeID, bridge Targets, v View) (sides [][]history.NodeID, names []history.NodeID, err error) {
	if len(groups) > 0 {
		sides, err = bindGroups(groups, v)
		return sides, nil, err
	}
	if len(v.Nodes) < 3 {
		return nil, nil, errors.New("a bridge takes at least 3 nodes")
	}

	nodes := shuffledNodes(v)
	if bridge.IsZero() {
		nodes = nodes[1:]
	} else {
		names, err = bridge.choose(v)
		if err != nil {
			return nil, nil, err
		}
		nodes = slices.DeleteFunc(nodes, func(n history.NodeID) bool { return slices.Contains(names, n) })
	}

	sides, err = bindGroups([][]history.NodeID{nodes[:len(nodes)/2], nodes[len(nodes)/2:]}, v)
	return sides, names, err
}

// bindRing returns the links to cut. If links is not empty, it returns a sorted copy of that list.
//
// Otherwise it puts the nodes in a circle, in random order, and cuts the links between distant nodes. Every
// node still sees a majority, but a different one. For example, in the circle A B C D E, node B sees only A,
// B and C.
//
// With three nodes, no two are distant, so bindRing disconnects one pair.
func bindRing(links []Link, v View) ([]Link, error) {
	if len(links) > 0 {
		var ends []history.NodeID
		for _, l := range links {
			ends = append(ends, l.From, l.To)
		}
		links = slices.Clone(links)
		SortLinks(links)
		return links, v.checkKnown(ends)
	}
	if len(v.Nodes) < 3 {
		return nil, errors.New("a ring takes at least 3 nodes")
	}
	nodes := shuffledNodes(v)
	reach := (len(nodes)/2 + 1) / 2 // neighbors that a node keeps on each side
	if len(nodes) == 3 {
		links = LinksBetween(nodes[:1], nodes[2:])
	}
	for i, from := range nodes {
		for distance := reach + 1; distance < len(nodes)-reach; distance++ {
			links = append(links, Link{From: from, To: nodes[(i+distance)%len(nodes)]})
		}
	}
	SortLinks(links)
	return links, nil
}

// bindLinksAmong returns the links from each target to each other target, sorted, and the targets' names.
func bindLinksAmong(t Targets, v View) ([]Link, []history.NodeID, error) {
	names, err := t.choose(v)
	links := LinksBetween(slices.Collect(slices.Chunk(names, 1))...)
	SortLinks(links)
	return links, names, err
}

func shuffledNodes(v View) []history.NodeID {
	nodes := slices.Clone(v.Nodes)
	v.Rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// OtherNodes returns the nodes that are not in targets, sorted.
func OtherNodes(nodes, targets []history.NodeID) []history.NodeID {
	rest := slices.DeleteFunc(slices.Clone(nodes), func(n history.NodeID) bool { return slices.Contains(targets, n) })
	slices.Sort(rest)
	return rest
}
