package scenes

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/nemesis"
)

func maintainedProfile() nemesis.Profile {
	return nemesis.Profile{
		Nodes: []history.NodeID{"n1", "n2", "n3"}, Duration: time.Minute, Recover: 10 * time.Second,
		Kinds: nemesis.Kinds().With(
			nemesis.Definition{Name: "compact", Maintenance: true, Momentary: true},
			nemesis.Definition{Name: "evict", Maintenance: true, Targets: nemesis.Follower},
		),
	}
}

func mixedSchedules(t *testing.T, p nemesis.Profile) (all []nemesis.Schedule) {
	for seed := range uint64(60) {
		s, err := planMixed(rand.New(rand.NewPCG(seed, 3)), p)
		require.NoError(t, err)
		all = append(all, s)
	}
	return all
}

func TestSeedsMixMaintenanceWithFaults(t *testing.T) {
	p := maintainedProfile()
	seen := map[string]bool{}
	for _, s := range mixedSchedules(t, p) {
		var text strings.Builder
		require.NoError(t, nemesis.WriteSchedule(&text, s))
		again, err := nemesis.ReadSchedule(strings.NewReader(text.String()), nemesis.Kinds().With(s.Definitions()...))
		require.NoError(t, err)
		for i, step := range s {
			if _, ok := step.Fault.(nemesis.Maintenance); ok {
				require.Equal(t, step.Fault, again[i].Fault)
				seen[step.Scene] = true
				seen["periodic"] = seen["periodic"] || step.Every > 0
			}
		}
	}
	for _, name := range append(OfMaintenance(p), "compact and a crash point", "periodic") {
		require.True(t, seen[name], name)
	}
}

func TestASeedPlaysTheScenesOfSeveralRequests(t *testing.T) {
	mixesRequests := func(s nemesis.Schedule) bool {
		plays := func(scene string) bool {
			return slices.ContainsFunc(s, func(step nemesis.Step) bool { return step.Scene == scene })
		}
		return plays("compact and a kill") && plays("evict and a kill")
	}
	require.True(t, slices.ContainsFunc(mixedSchedules(t, maintainedProfile()), mixesRequests))
}

func TestAnAbsentFollowerReturnsBeforeARequestIsUndone(t *testing.T) {
	s, err := Script(rand.New(rand.NewPCG(1, 3)), maintainedProfile(), "evict during an absence")
	require.NoError(t, err)
	absence, request := s[0], s[len(s)-1]
	require.Equal(t, nemesis.SameAs(1), request.Fault.(nemesis.Maintenance).Targets.Spec)
	require.Greater(t, request.For, absence.For)
}

func TestASingleNodeGetsRequestsWithAnUndoButKeepsItsMember(t *testing.T) {
	kinds := nemesis.Kinds().With(nemesis.Definition{Name: "freeze", Maintenance: true}, nemesis.Definition{Name: "member", Maintenance: true})
	p := nemesis.Profile{Nodes: []history.NodeID{"n1"}, Kinds: kinds}
	require.Equal(t, []string{"freeze"}, maintenanceKinds(p).Names())
}

func TestSkipReachesTheBackgroundAndSecondFaults(t *testing.T) {
	p := maintainedProfile()
	p.Skip = nemesis.Skip{"compact", "disk", "partition", "power"}
	for _, s := range mixedSchedules(t, p) {
		for _, kind := range s.Kinds() {
			require.NotContains(t, p.Skip, kind)
		}
	}
}

func TestOnlyAStoreThatPromisesItMustServeWithoutAMinority(t *testing.T) {
	hasNoExpectation := func(s nemesis.Schedule) bool { return len(s[len(s)-1].Expect) == 0 }
	p := maintainedProfile()
	require.Empty(t, slices.DeleteFunc(mixedSchedules(t, p), hasNoExpectation))

	p.MajorityServes = true
	outages := slices.DeleteFunc(mixedSchedules(t, p), hasNoExpectation)
	require.NotEmpty(t, outages)
	for _, s := range outages {
		calm := s[len(s)-1]
		require.Equal(t, p.Duration, s[0].End())
		require.Greater(t, calm.For, p.Recover)
		for _, step := range s[1 : len(s)-1] {
			require.Less(t, step.End(), calm.At)
			require.NotContains(t, []string{"evict", "member"}, step.Fault.Kind())
		}
	}
}

func TestOnePlaySendsSeveralRequestsAtOnce(t *testing.T) {
	p := maintainedProfile()
	p.Kinds = p.Kinds.With(nemesis.Definition{Name: "flush", Maintenance: true, Momentary: true})

	var alone, together int
	for _, s := range mixedSchedules(t, p) {
		plays := map[time.Duration][]nemesis.Step{}
		for _, step := range s {
			if _, isRequest := step.Fault.(nemesis.Maintenance); isRequest && step.Scene == "compact during a catch-up" {
				plays[step.At] = append(plays[step.At], step)
			}
		}

		for _, requests := range plays {
			if len(requests) == 1 {
				alone++
				continue
			}
			together++
			require.Len(t, requests, 2, "evict has an undo, and takes no part")
			require.Equal(t, "flush", requests[1].Fault.Kind())
			require.Equal(t, requests[0].After, requests[1].After)
			require.Equal(t, nemesis.TargetsOf(requests[0].Fault), nemesis.TargetsOf(requests[1].Fault))
		}
	}
	require.Positive(t, alone)
	require.Positive(t, together)
}

func TestTheLeaderRestartsBeforeSomeCatchUps(t *testing.T) {
	killsLeader := func(step nemesis.Step) bool {
		return step.Fault.Kind() == "kill" && nemesis.TargetsOf(step.Fault).Spec == nemesis.Leader
	}

	seen := map[bool]bool{}
	for seed := range uint64(20) {
		s, err := Script(rand.New(rand.NewPCG(seed, 3)), maintainedProfile(), "compact during a catch-up")
		require.NoError(t, err)
		seen[slices.ContainsFunc(s, killsLeader)] = true
	}
	require.Len(t, seen, 2)
}

func TestAMaintenanceSceneHasNoMoreStepsThanItDeclares(t *testing.T) {
	p := maintainedProfile()
	p.Kinds = p.Kinds.With(nemesis.Definition{Name: "flush", Maintenance: true, Momentary: true})

	for seed := range uint64(50) {
		d := newDraws(p, rand.New(rand.NewPCG(seed, 3)))
		for _, s := range drawMaintenanceScenes(d, maintenanceKinds(p)) {
			require.LessOrEqual(t, len(s.appendTo(nil, d, time.Second)), sceneStepsMax+s.furtherSteps, s.name)
		}
	}
}
