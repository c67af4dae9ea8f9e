package harness

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file decides, after the final reads, whether the answers that a [deleteTrial] took for tombstones can be trusted.

// checkTombstones notes a problem if the nodes disagree about a deleted key, or if a tombstone may be a corrupt value.
func (r *run) checkTombstones(ctx context.Context) error {
	d := r.deletes
	if d == nil {
		return nil
	}

	// A purge may have come between the reads of two nodes, or a node may have declined one read by accident.
	if before := d.findDisputes(); len(before) > 0 {
		if err := r.readFromEachNode(ctx); err != nil {
			return err
		}
		after := d.findDisputes()
		for _, key := range slices.Sorted(maps.Keys(before)) {
			if after[key] != "" {
				r.note(problemNote, after[key])
				return nil
			}
		}
	}

	if doubt := d.describeDoubt(); doubt != "" {
		r.note(problemNote, doubt)
	}
	return nil
}

// findDisputes returns, by key, a sentence on two nodes whose latest answers for that deleted key differ.
func (d *deleteTrial) findDisputes() map[string]string {
	disputes := map[string]string{}
	for key, k := range d.keys {
		// A follower that declines all reads says nothing about this key.
		nodes := slices.DeleteFunc(slices.Sorted(maps.Keys(k.latest)), func(n history.NodeID) bool {
			return k.latest[n].err != "" && !d.isServing[n]
		})

		for i := 1; i < len(nodes); i++ {
			a, b := k.latest[nodes[0]], k.latest[nodes[i]]
			areErrors := a.err != "" && b.err != "" // their texts may name the node or the request
			if a == b || areErrors {
				continue
			}

			tombstone := b
			if b == (keyAnswer{}) {
				tombstone = a
			}
			disputes[key] = fmt.Sprintf("the nodes disagree about the deleted key %s. %s. %s returned %s, and %s returned %s",
				key, d.adviseOn(tombstone), nodes[0], a, nodes[i], b)
		}
	}
	return disputes
}

// describeDoubt says why a tombstone may as well be a corrupt value, or returns "" if none may.
func (d *deleteTrial) describeDoubt() string {
	for _, text := range slices.Sorted(maps.Keys(d.sightings)) {
		var doubt string
		switch answers := d.sightings[text]; {
		case !d.hasAcknowledged:
			doubt = "no delete was acknowledged"
		case d.hasEmptied && len(answers) == 1:
			doubt = "it came only once, and other deleted keys were empty"
		default:
			continue
		}
		return fmt.Sprintf("an answer for a deleted key may be corrupt, as %s. %s. The store returned %s",
			doubt, d.adviseOn(d.sightings[text][0]), d.sightings[text][0])
	}
	return ""
}

// adviseOn returns the change to the description by which a tombstone reads as an empty key.
func (d *deleteTrial) adviseOn(tombstone keyAnswer) string {
	change := "class it `is: absent`"
	if tombstone.err == "" && d.proposer != nil {
		change = d.proposer.ProposeAbsent(tombstone.value)
	}
	return "If the answer stands for a deleted key, " + textfmt.Truncate(change, 300)
}
