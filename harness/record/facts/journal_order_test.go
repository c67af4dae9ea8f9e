package facts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/diskloss"
	"senkei/history"
)

func TestABrokenOrderIsBlamedOnlyIfTheFailureNeedsIt(t *testing.T) {
	rename := diskloss.Loss{Kind: diskloss.Rename, Path: "db", OldPath: "db.new", Bytes: 9, CommittedBy: "wal"}
	spare := diskloss.Loss{Kind: diskloss.Creation, Path: "spare", Bytes: 9, Blank: true, CommittedBy: "wal"}
	describe := func(isNeeded bool, loss diskloss.Loss) string {
		cuts := []diskloss.Cut{{At: time.Second, Node: "n2", Losses: []diskloss.Loss{loss}}}
		return new(Facts).describeJournalOrder(Run{NeedsBrokenOrder: isNeeded}, cuts)
	}

	require.Equal(t, "Only POSIX allows this, not ext4 or XFS. They would have saved the rename to `db` "+
		"with the later sync of `wal` (n2, power cut at 1.000 s).", describe(true, rename))
	require.Contains(t, describe(false, rename), "the failure may have another cause")
	require.Empty(t, describe(false, spare))
}

func TestAPowerCutHasTheTimeOfItsFault(t *testing.T) {
	fault := history.FaultInterval{Kind: "power", Targets: `["n2"]`, Start: 2 * time.Second, SeenAt: 2400 * time.Millisecond}
	r := Run{Faults: []history.FaultInterval{fault}}

	require.Equal(t, "2.000 s", r.describeTime(diskloss.Cut{At: 2300 * time.Millisecond, Node: "n2"}))
	require.Equal(t, "2.300 s", r.describeTime(diskloss.Cut{At: 2300 * time.Millisecond, Node: "n1"}))
}
