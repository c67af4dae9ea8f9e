//go:build !portable

package live

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/cluster/traits"
)

// maxPowerCuts is the number of power cuts that a cluster remembers. Beyond it, the oldest are dropped.
const maxPowerCuts = 4096

// powerCutLog holds a cluster's latest power cuts.
type powerCutLog struct {
	mu   sync.Mutex
	cuts []diskloss.Cut

	// If hasJournal is set, the cuts from the time journalFrom on keep a journal's order.
	hasJournal  bool
	journalFrom time.Duration
}

var _ traits.JournalKeeper = diskCluster{}

// KeepJournalOrder makes the power cuts from the given time on keep the order of a journal. It must be called before the
// first fault.
func (d diskCluster) KeepJournalOrder(from time.Duration) {
	d.log.hasJournal, d.log.journalFrom = true, from
}

// discardUnsynced rolls back the disk of cut.Node, which must be dead, and logs the cut with its losses.
func (d diskCluster) discardUnsynced(cut diskloss.Cut) error {
	disk := d.disks[cut.Node]
	cutPower := disk.CutPower
	if d.log.hasJournal && cut.At >= d.log.journalFrom {
		cutPower = disk.CutPowerInOrder
	}
	if err := cutPower(newRand()); err != nil {
		return err
	}

	losses := disk.Losses()
	cut.Losses = slices.Clone(losses[:min(len(losses), diskloss.MaxLosses)])
	cut.Omitted = len(losses) - len(cut.Losses)
	d.log.mu.Lock()
	defer d.log.mu.Unlock()
	if len(d.log.cuts) == maxPowerCuts {
		d.log.cuts = d.log.cuts[1:]
	}
	d.log.cuts = append(d.log.cuts, cut)
	return nil
}

var _ traits.PowerCutReporter = diskCluster{}

// PowerCuts returns the power cuts so far, by time and node.
func (d diskCluster) PowerCuts() []diskloss.Cut {
	d.log.mu.Lock()
	defer d.log.mu.Unlock()
	return slices.SortedFunc(slices.Values(d.log.cuts), func(a, b diskloss.Cut) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Node, b.Node))
	})
}
