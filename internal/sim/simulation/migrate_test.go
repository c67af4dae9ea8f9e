package simulation

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

func TestAnOldPlanHasOtherRulesOnlyIfItsFaultsMayStack(t *testing.T) {
	const (
		kill      = "- {at: 1s, for: 2s, fault: kill, targets: [n1]}\n"
		partition = "- {at: 1s, for: 2s, fault: partition, shape: isolate, targets: [n2]}\n"
		delay     = "- {at: 1s, for: 2s, fault: delay, delay: 50ms, targets: [n2]}\n"
		loss      = "- {at: 1s, for: 2s, fault: loss, percent: 10, targets: [n2]}\n"
		clients   = "- {at: 1s, for: 2s, fault: clients, targets: [n1]}\n"
	)
	for text, want := range map[string]bool{
		kill + partition:  false,
		kill + delay:      false,
		delay + loss:      false,
		clients:           false,
		partition + delay: true,
		loss + partition:  true,
		clients + kill:    true,
	} {
		faults, err := nemesis.ReadSchedule(strings.NewReader(text), nemesis.Kinds())
		require.NoError(t, err)

		old := Plan{Version: 1, Faults: Faults(faults)}
		require.Equal(t, want, old.HasOtherRules(), text)
		require.False(t, NewFailure(old, Outcome{}, "", "").Plan.HasOtherRules(), "a new run has the current rules")
	}
}
