package workloads

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"senkei/checker/changes"
	"senkei/history"
)

const (
	batchOneIn = 4 // of the writes and compare-and-sets
	rangeOneIn = 5 // of the reads

	// Batches have keys of their own, because the model of a register knows nothing of them. They move on to a new group
	// of keys from time to time, so that old batches stay in the store, where the final reads notice their loss.
	groupKeys       = 4
	batchesPerGroup = 16

	rangeLookBackBits = 6 // a range read goes back at most 1<<rangeLookBackBits acknowledged changes
)

// multiKeyRequests turns some requests of [LastingWatch] into batches and range reads. It adds no load, and leaves all
// deletes as they are. It draws no random number for a store that supports neither.
type multiKeyRequests struct {
	options Options
	batches int      // so far
	groups  []string // the prefix of each group of keys that batches have used, oldest first
}

// substitute returns in, or a request to send in its place. revisions holds those of the latest acknowledged changes in
// ascending order, and is not empty.
func (m *multiKeyRequests) substitute(rng *rand.Rand, in history.Input, revisions []uint64) history.Input {
	isWrite := in.F == history.Write || in.F == history.CAS
	switch {
	case isWrite && m.options.has(history.Batch) && rng.IntN(batchOneIn) == 0:
		return history.Input{F: history.Batch, Key: keyPrefix, Value: m.drawBatch(rng, in.Value)}
	case in.F == history.Read && m.options.has(history.Range) && rng.IntN(rangeOneIn) == 0:
		q := changes.Query{Prefix: in.Key, Revision: drawRevision(rng, revisions)}
		if len(m.groups) > 0 && rng.IntN(2) == 0 {
			q.Prefix = m.group()
		}
		return history.Input{F: history.Range, Key: keyPrefix, Value: q.Value()}
	default:
		return in
	}
}

// group returns the prefix of the latest batch's keys.
func (m *multiKeyRequests) group() string { return m.groups[len(m.groups)-1] }

// drawBatch returns a batch of two or three keys. At least one gets the unique value v, which tells the batch's revision
// even if its answer is lost.
func (m *multiKeyRequests) drawBatch(rng *rand.Rand, v history.Value) history.Value {
	if m.batches%batchesPerGroup == 0 {
		m.groups = append(m.groups, fmt.Sprintf("%sb%d_", keyPrefix, len(m.groups)+1))
	}
	m.batches++

	updates := make([]changes.Update, 2+rng.IntN(2))
	order, written := rng.Perm(groupKeys), rng.IntN(len(updates))
	for i := range updates {
		updates[i].Key = fmt.Sprintf("%s%d", m.group(), order[i]+1)
		if i == written || rng.IntN(2) == 0 {
			updates[i].Value = v
		}
	}
	return changes.Batch(updates...)
}

// finalReads returns the final phase, which reads each register, and each group of keys at the newest revision.
func (m *multiKeyRequests) finalReads(registers, groups []string) Generator {
	var reads []history.Input
	for _, key := range registers {
		reads = append(reads, history.Input{F: history.Read, Key: key})
	}
	if m.options.has(history.Range) {
		for _, prefix := range groups {
			reads = append(reads, history.Input{F: history.Range, Key: keyPrefix, Value: changes.Query{Prefix: prefix}.Value()})
		}
	}
	return finalInputs(reads)
}

// groupsOf returns the prefix of each group of keys that the batches among the requests touch, sorted.
func groupsOf(requests []history.Input) []string {
	var groups []string
	for _, in := range requests {
		if in.F != history.Batch {
			continue
		}
		for _, u := range changes.ParseBatch(in.Value) {
			groups = append(groups, strings.TrimRight(u.Key, "0123456789"))
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// drawRevision chooses the revision of a range read: the newest (0), an earlier one, or one that may lie in the future.
func drawRevision(rng *rand.Rand, revisions []uint64) uint64 {
	newest, past := drawPast(rng, revisions, rangeLookBackBits)
	switch rng.IntN(6) {
	case 0, 1:
		return 0
	case 2:
		return newest + (newest - past + 1)
	default:
		return past
	}
}
