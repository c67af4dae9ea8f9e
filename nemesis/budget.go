package nemesis

import (
	"fmt"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file enforces the fault budget: the set of faults that a replicated log promises to survive. If a
// store fails under faults beyond the budget, that is not a bug in the store. Fault.Bind applies the budget
// to every schedule, whether generated or handwritten.
//
// Any number of nodes may be killed, paused, powered off or partitioned at once. Acknowledged data is synced
// on a majority of the disks, so it is available again when those nodes come back.
//
// A lost or corrupted disk is different: its server forgets the entries that it acknowledged and the votes
// that it cast. So only a minority of the nodes may be without their disks. A node counts as being without
// its disk until it has rejoined with a blank disk and become a voter again.
//
// While any node is without its disk, no member may be removed. Removal shrinks the cluster, which could turn
// the nodes without disks into a majority. For example, two lost disks are a minority of five nodes, but a
// majority once two healthy nodes are removed.
//
// A store whose nodes cannot restart has a smaller budget; see crash_stop.go.

// diskLossBudget returns how many more nodes may lose their disks, given the faults in force. If that number
// is zero, it returns an error instead.
func (v View) diskLossBudget() (int, error) {
	most, lost := MaxMinority(len(v.Voters())), 0
	for _, d := range v.Held {
		if len(d.Removed) > 0 {
			return 0, fmt.Errorf("no disk may be lost while %s is not a member", textfmt.JoinCommas(d.Removed))
		}
		lost += len(d.Lost)
	}
	if lost >= most {
		return 0, fmt.Errorf("no more than %d of %d nodes may be without their disks, and %d are",
			most, len(v.Voters()), lost)
	}
	return most - lost, nil
}

// MaxMinority returns the size of the largest minority of the nodes.
func MaxMinority(nodes int) int { return (nodes - 1) / 2 }

// bindForDiskLoss picks the nodes that will lose their disks. It fails if at least half of the nodes would then
// be without a disk, or if a member is currently removed.
func (t Targets) bindForDiskLoss(v View) (Targets, error) {
	most, err := v.diskLossBudget()
	if err != nil {
		return t, err
	}
	bound, err := t.Bind(v.excluding(func(d Damage) []history.NodeID { return d.Disks }))
	if n := len(bound.Names); err == nil && n > most {
		return t, fmt.Errorf("%d nodes are too many: no more than %d of %d may lose their disks now",
			n, most, len(v.Voters()))
	}
	return bound, err
}

// checkForDiskLoss is like [Targets.Check], but also rejects targets such as "majority" and "all". Only a
// minority of the nodes may lose their disks.
func (t Targets) checkForDiskLoss() error {
	if t.Spec.exceedsHalf() {
		return fmt.Errorf(
			"targets %s are not a minority of the nodes, and the rest must keep what was acknowledged: hit fewer", t)
	}
	return t.Check()
}

// bindForRemoval picks the nodes to remove from the cluster. It refuses to remove more than half of the voters,
// or to leave fewer than the store needs.
// It also refuses to remove any node while another fault has wiped or corrupted some node's disk, because the
// nodes that lost their data could be a majority of the smaller cluster.
func (t Targets) bindForRemoval(v View) (Targets, error) {
	voters := v.Voters()
	for _, d := range v.Held {
		if len(d.Lost) > 0 {
			return t, fmt.Errorf("no member may be removed while %s is without its disk", textfmt.JoinCommas(d.Lost))
		}
		voters = OtherNodes(voters, d.Removed)
	}

	bound, err := t.Bind(v)
	if n := len(bound.Names); err == nil && n > len(v.Voters())/2 {
		return t, fmt.Errorf("%d of %d nodes are more than half of them: remove fewer", n, len(v.Voters()))
	}
	if left := len(OtherNodes(voters, bound.Names)); err == nil && left < v.VotersMin {
		return t, fmt.Errorf("the store needs %d voters (voters-min), and only %d would be left", v.VotersMin, left)
	}
	return bound, err
}
