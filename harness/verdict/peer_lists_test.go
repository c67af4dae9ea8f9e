package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
)

func TestAViolationAmongDifferentPeerListsHasAWarningUntilItIsTried(t *testing.T) {
	invalid := checker.Verdict{Status: checker.Invalid}
	require.NotEmpty(t, peerListHint(record.Record{Outcome: record.Outcome{PeerListsDiffer: true}}, invalid))
	require.Empty(t, peerListHint(record.Record{Outcome: record.Outcome{PeerListsDiffer: true, PeerListTrial: record.PeerListsCleared}}, invalid))
	require.Empty(t, peerListHint(record.Record{Outcome: record.Outcome{PeerListsDiffer: true}}, checker.Verdict{Status: checker.Valid}))
	require.Empty(t, peerListHint(record.Record{}, invalid))
}

func TestOnlyATrialThatBlamesThePeerListsExcusesAViolation(t *testing.T) {
	status := func(trial record.PeerListTrial, parts ...checker.Verdict) checker.Status {
		v, _ := exemptPeerLists(record.Record{Outcome: record.Outcome{PeerListsDiffer: true, PeerListTrial: trial}}, checker.Merge("run", parts...))
		return v.Status
	}
	stale := checker.Verdict{Status: checker.Invalid}
	crash := checker.Verdict{Status: checker.Invalid, Kind: recovery.Crashed}

	require.Equal(t, checker.Unknown, status(record.PeerListsBlamed, stale))
	require.Equal(t, checker.Invalid, status(record.PeerListsBlamed, stale, crash))
	require.Equal(t, checker.Invalid, status(record.PeerListsCleared, stale))
	require.Equal(t, checker.Invalid, status(record.PeerListsUntried, stale))
}
