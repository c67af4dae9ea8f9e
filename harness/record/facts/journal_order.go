package facts

import (
	"fmt"
	"slices"

	"senkei/harness/cluster/diskloss"
)

// onlyPOSIX is short, so that even a crowded verdict has room for it.
const onlyPOSIX = "Only POSIX allows this, not ext4 or XFS."

// describeJournalOrder describes a loss that ext4 and XFS prevent, and says whether the failure needs it. It returns ""
// if the cuts since the write had no such loss of importance.
func (f *Facts) describeJournalOrder(r Run, cuts []diskloss.Cut) string {
	cut, loss, ok := f.findBrokenOrder(r, cuts)
	switch {
	case !ok && r.NeedsBrokenOrder:
		return onlyPOSIX
	case !ok:
		return ""
	case r.NeedsBrokenOrder:
		return fmt.Sprintf("%s They %s (%s, power cut at %s).", onlyPOSIX, loss.DescribeOrder(), cut.Node, r.describeTime(cut))
	}
	return fmt.Sprintf("ext4 and XFS would have kept part of what %s lost at %s, so try `--disk journal`. "+
		"They %s, but the failure may have another cause.", cut.Node, r.describeTime(cut), loss.DescribeOrder())
}

// findBrokenOrder returns the most telling loss that broke a journal's order, in the latest cut that has one.
func (f *Facts) findBrokenOrder(r Run, cuts []diskloss.Cut) (diskloss.Cut, diskloss.Loss, bool) {
	wasTried := r.NeedsBrokenOrder && r.TriedCut > 0
	isTelling := func(l diskloss.Loss) bool {
		return l.BreaksOrder() && (wasTried || !l.IsMinor() || f.rankLoss(l) <= namedBeforeDeath)
	}

	for _, c := range slices.Backward(cuts) {
		isSuspect := f.Write == nil || c.At >= f.Write.Start
		if wasTried {
			isSuspect = c.At == r.TriedCut
		}
		if i := slices.IndexFunc(c.Losses, isTelling); isSuspect && i >= 0 {
			return c, c.Losses[i], true
		}
	}
	return diskloss.Cut{}, diskloss.Loss{}, false
}
