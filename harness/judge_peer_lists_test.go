package harness

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/verdict/recovery"
	"senkei/nemesis"
)

func TestAViolationAmongDifferentPeerListsHasAWarningUntilItIsTried(t *testing.T) {
	invalid := checker.Verdict{Status: checker.Invalid}
	require.NotEmpty(t, Test{PeerListsDiffer: true}.peerListHint(invalid))
	require.Empty(t, Test{PeerListsDiffer: true, PeerListTrial: PeerListsCleared}.peerListHint(invalid))
	require.Empty(t, Test{PeerListsDiffer: true}.peerListHint(checker.Verdict{Status: checker.Valid}))
	require.Empty(t, Test{}.peerListHint(invalid))
}

func TestOnlyATrialThatBlamesThePeerListsExcusesAViolation(t *testing.T) {
	status := func(trial PeerListTrial, parts ...checker.Verdict) checker.Status {
		v, _ := Test{PeerListsDiffer: true, PeerListTrial: trial}.excusePeerLists(checker.Merge("run", parts...))
		return v.Status
	}
	stale := checker.Verdict{Status: checker.Invalid}
	crash := checker.Verdict{Status: checker.Invalid, Kind: recovery.Crashed}

	require.Equal(t, checker.Unknown, status(PeerListsBlamed, stale))
	require.Equal(t, checker.Invalid, status(PeerListsBlamed, stale, crash))
	require.Equal(t, checker.Invalid, status(PeerListsCleared, stale))
	require.Equal(t, checker.Invalid, status(PeerListsUntried, stale))
}

func TestOnlyARunWithoutFaultsOfLinksGoesWithoutProxies(t *testing.T) {
	for fault, wantsProxies := range map[string]bool{"kill": false, "pause": false, "partition": true, "power": true} {
		schedule, err := nemesis.ReadSchedule(strings.NewReader("- {at: 1s, for: 1s, fault: "+fault+", targets: [n1]}"), nemesis.Kinds())
		require.NoError(t, err)

		ctx := t.Context()
		require.Equal(t, wantsProxies, startContext(ctx, Parts{Schedule: schedule}) == ctx, fault)
	}
}
