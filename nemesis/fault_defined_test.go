package nemesis

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestDefinedFaultsSurviveAScheduleFile(t *testing.T) {
	defined := []Definition{{Name: "kill"}, {Name: "compact", Momentary: true, Targets: Leader}}
	kinds := Kinds().With(defined...)
	require.Len(t, kinds, len(Kinds())+1)

	s, err := ReadSchedule(strings.NewReader(`
- {at: 1s, for: 2s, fault: kill, targets: [n2]}
- {at: 2s, fault: compact}
`), kinds)
	require.NoError(t, err)
	require.Equal(t, defined, s.Definitions())
	require.Equal(t, "compact leader", s[1].Fault.String())

	var text strings.Builder
	require.NoError(t, WriteSchedule(&text, s))
	again, err := ReadSchedule(strings.NewReader(text.String()), kinds)
	require.NoError(t, err)
	require.Equal(t, s, again)

	_, err = ReadSchedule(strings.NewReader("- {at: 2s, for: 1s, fault: compact}"), kinds)
	require.ErrorContains(t, err, "is over at once")
}

func TestOnlyTheEffectMakesAnOutageTotal(t *testing.T) {
	for d, want := range map[Definition]bool{
		{Name: "kill"}:                                     false,
		{Name: "pause", Effect: "other"}:                   false,
		{Name: "freeze", Effect: Silences}:                 true,
		{Name: "stop", Effect: Crashes}:                    true,
		{Name: "bounce", Effect: Crashes, Momentary: true}: false,
	} {
		require.Equal(t, want, Defined{Targets{Names: []history.NodeID{"n1"}}, d}.Damage().Whole, d.Name)
	}
}
