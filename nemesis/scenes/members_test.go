package scenes

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

// memberProfile describes a store whose maintenance requests carry out the faults member and transfer.
func memberProfile() nemesis.Profile {
	p := maintainedProfile()
	p.Kinds = nemesis.Kinds().With(
		nemesis.Definition{Name: "member", Maintenance: true, BuiltIn: true},
		nemesis.Definition{Name: "transfer", Maintenance: true, Momentary: true, BuiltIn: true},
	)
	return p
}

func TestScenesOfMembersAndTransfersNeedNoStoredDefinition(t *testing.T) {
	p := memberProfile()
	names := OfMaintenance(p)
	require.Subset(t, names, []string{"member and a kill", memberMajority, "transfer and a crash point"})

	for _, name := range append(names, "partition-member-change", "transfer-to-lagging-node") {
		s, err := Script(rand.New(rand.NewPCG(1, 3)), p, name)
		require.NoError(t, err, name)

		var text strings.Builder
		require.NoError(t, nemesis.WriteSchedule(&text, s))
		_, err = nemesis.ReadSchedule(strings.NewReader(text.String()), nemesis.Kinds())
		require.NoError(t, err, name)
	}
}

func TestTheProfileMembershipRemovesAMemberDuringAPartition(t *testing.T) {
	p := memberProfile()
	mix, err := FindMix(p.Kinds, "membership")
	require.NoError(t, err)

	for seed := range uint64(20) {
		s, err := mix.Plan(rand.New(rand.NewPCG(seed, 3)), p)
		require.NoError(t, err)
		require.Equal(t, []string{"partition", "member"}, []string{s[0].Fault.Kind(), s[1].Fault.Kind()})
		require.Equal(t, nemesis.Events{stepHolds(1)}, s[1].After)
		require.Less(t, s[1].For, s[0].For)
	}
}
