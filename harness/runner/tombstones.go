package runner

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/record"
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
				r.note(record.ProblemNote, after[key])
				return nil
			}
		}
	}

	if doubt := d.describeDoubt(); doubt != "" {
		r.note(record.ProblemNote, doubt)
	}
	return nil
}

// findDisputes returns, by key, a sentence on two nodes whose latest answers for that deleted key differ.
func (d *deleteTrial) findDisputes() map[string]string {
	disputes := map[string]string{}
	for key, k := range d.keys {
		nodes := slices.DeleteFunc(slices.Sorted(maps.Keys(k.latest)), func(n history.NodeID) bool {
			return d.isRefusal(n, k.latest[n])
		})

		for i := 1; i < len(nodes); i++ {
			a, b := k.latest[nodes[0]], k.latest[nodes[i]]
			if a.value == b.value && a.kind == b.kind && maskDetails(a.text, nodes) == maskDetails(b.text, nodes) {
				continue
			}

			tombstones := []keyAnswer{b}
			switch {
			case b == keyAnswer{}:
				tombstones = []keyAnswer{a}
			case a.err != "" && b.err != "":
				tombstones = []keyAnswer{a, b}
			}
			disputes[key] = fmt.Sprintf("the nodes disagree about the deleted key %s. %s. %s returned %s, and %s returned %s",
				key, d.adviseOn(tombstones...), nodes[0], a.describe(), nodes[i], b.describe())
		}
	}
	return disputes
}

// isRefusal reports whether n's answer is that of a follower which declines all reads, and so says nothing about the key.
func (d *deleteTrial) isRefusal(n history.NodeID, a keyAnswer) bool {
	if a.err == "" || a.kind.IsUnreadable() {
		return false
	}
	return a.kind == history.NotLeader || !d.isServing[n]
}

// timeOrID matches a number, a time of day, or a long hexadecimal ID.
var timeOrID = regexp.MustCompile(`\b[[:xdigit:]]{8,}(-[[:xdigit:]]+)*\b|\d+([.:]\d+)*`)

// maskDetails returns the text of an answer without the parts that may differ between equal tombstones: the names of
// nodes, times, and the IDs of requests.
func maskDetails(text string, nodes []history.NodeID) string {
	for _, n := range nodes {
		name := regexp.MustCompile(`\b` + regexp.QuoteMeta(string(n)) + `\b`)
		text = name.ReplaceAllString(text, "NODE")
	}
	return timeOrID.ReplaceAllString(strings.TrimSpace(text), "0")
}

// describeDoubt says why a tombstone may as well be a corrupt value, or returns "" if none may.
func (d *deleteTrial) describeDoubt() string {
	// A stale read may find a key as it was before its write, so one empty read of a store that lags says little.
	leavesNothing := d.hasEmptied && (!d.mayLag || d.hasKeyEndedEmpty())

	for _, text := range slices.Sorted(maps.Keys(d.sightings)) {
		answers := d.sightings[text]

		var doubt string
		switch {
		case !d.hasAcknowledged:
			doubt = "no delete was acknowledged"
		case leavesNothing, d.hasEmptied && len(answers) == 1:
			doubt = "other deleted keys were empty without it"
		default:
			continue
		}
		return fmt.Sprintf("an answer for a deleted key may be corrupt, as %s. %s. The store returned %s",
			doubt, d.adviseOn(answers[0]), answers[0].describe())
	}
	return ""
}

// hasKeyEndedEmpty reports whether the last reads of a written and deleted key found it empty, and none found a tombstone.
func (d *deleteTrial) hasKeyEndedEmpty() bool {
	isEmpty := func(a keyAnswer) bool { return a == keyAnswer{} }
	for key, k := range d.keys {
		if d.isWritten[key] && k.wasEmpty && !k.hasTombstone && slices.ContainsFunc(slices.Collect(maps.Values(k.latest)), isEmpty) {
			return true
		}
	}
	return false
}

// adviseOn returns the changes to the description by which one or two tombstones read as an empty key.
func (d *deleteTrial) adviseOn(tombstones ...keyAnswer) string {
	var changes []string
	for _, tombstone := range tombstones {
		change := "add a rule with `is: absent`"
		switch {
		case tombstone.absentRule != "":
			change = fmt.Sprintf("put %s first among the read's answers", tombstone.absentRule)
		case tombstone.err == "" && d.proposer != nil:
			change = d.proposer.ProposeAbsent(tombstone.value)
		}
		changes = append(changes, textfmt.Truncate(change, 300))
	}

	condition := "If the answer stands for a deleted key, "
	if len(tombstones) > 1 {
		condition = "If both answers stand for a deleted key, "
	}
	return condition + strings.Join(slices.Compact(changes), ", and ")
}
