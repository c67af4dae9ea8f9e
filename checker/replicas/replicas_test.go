package replicas

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

// compare feeds rounds of samples, a second apart, to a comparison of three nodes with 5 s to catch up. A round is a
// text such as "7a - 9b": n1 has the hash a at index 7, n2 is silent, and n3 has b at 9. The round "final" marks the end
// of the final reads, and "x6" repeats the previous round six times.
func compare(t *testing.T, mayRollBack bool, rounds ...string) *Comparison {
	c := &Comparison{Nodes: []history.NodeID{"n1", "n2", "n3"}, Within: 5 * time.Second, MayRollBack: mayRollBack}
	var s Sample
	var previous string
	for _, round := range rounds {
		if round == "final" {
			s.Final = true
			continue
		}
		times := 1
		if _, err := fmt.Sscanf(round, "x%d", &times); err != nil {
			previous = round
		}
		for range times {
			s.At += time.Second
			for i, word := range strings.Fields(previous) {
				if word == "-" {
					continue
				}
				s.Node = c.Nodes[i]
				_, err := fmt.Sscanf(word, "%d%s", &s.Index, &s.Hash)
				require.NoError(t, err)
				c.Add(s)
			}
		}
	}
	return c
}

func TestVerdicts(t *testing.T) {
	const agree, note = checker.Measurement, checker.Kind("")
	for _, row := range []struct {
		name        string
		mayRollBack bool
		rounds      string
		want        checker.Kind
	}{
		{"equal", false, "1a 1a 1a, 3c 2b 2b, final, 3c 3c 3c", agree},
		{"different at once", false, "1a 1a 1x, final, 3c 3c 3c", Diverged},
		{"different at two times", false, "2b 1a 1a, 4d 3c 2x", Diverged},
		{"different from itself", false, "2b - -, 2x - -", Diverged},
		{"different at index 0", false, "0a 0x 0a, final, 3c 3c 3c", agree},
		{"replays its log", false, "2b 2b 2b, 1a 2b 2b, final, 2b 2b 2b", agree},
		{"no samples", false, "", note},
		{"never at one index", false, "1a 2b 3c, final, 4d 5f 6g", note},
		{"one is silent in the end", false, "1a 1a 1a, final, 2b 2b -, x9", note},

		{"rolled back", true, "2b 2x 1a, final, 3c 3c 3c", agree},
		{"different for a moment", true, "final, 3c 3c 3x, x3, 3c 3c 3c", agree},
		{"different when interrupted", true, "final, 3c 3c 3x, x3", NotSettled},
		{"different for good", true, "final, 3c 3c 3x, x5", Diverged},
		{"different before the final reads", true, "3c 3c 3x, x9, final, 3c 3c 3x", NotSettled},

		{"stuck", false, "2b 2b 1a, 3c 3c 1a, final, 3c 3c 1a, x5", Stuck},
		{"stuck without any state", false, "2b 2b 0a, 3c 3c 0a, final, 3c 3c 0a, x5", Stuck},
		{"behind for less than its time", false, "2b 2b 1a, 3c 3c 1a, x9, final, 3c 3c 1a, x4", NotSettled},
		{"slow", false, "8h 8h 1a, 9i 9i 1a, final, 9i 9i 2b, x3, 9i 9i 3c, x3, 9i 9i 4d, x3", NotSettled},
		{"lazy about the last entry", false, "1a 1a 1a, final, 2b 1a 1a, x9", note},
		{"overtaken only of late", false, "final, 1a 1a 1a, x9, 2b 2b 1a, 3c 3c 1a", NotSettled},
		{"behind and silent", false, "2b 2b 1a, 3c 3c 1a, final, 3c 3c 1a, 3c 3c -, x9", NotSettled},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := compare(t, row.mayRollBack, strings.Split(row.rounds, ", ")...)
			v := c.Verdict(nil, Doubt{})
			require.Equal(t, row.want, v.Kind, v.Reason)
			require.NotEmpty(t, v.Reason)
			isViolation := row.want == Diverged || row.want == Stuck
			require.Equal(t, isViolation, c.Violated())
			require.Equal(t, isViolation, v.Status == checker.Invalid)
			require.Equal(t, !isViolation && row.want != NotSettled, v.Status == checker.Valid)
		})
	}
}

func TestASuspendedMachineIsNoStuckReplica(t *testing.T) {
	c := compare(t, false, "2b 2b 1a", "3c 3c 1a", "final", "3c 3c 1a")
	c.Add(Sample{At: time.Hour, Node: "n3", Index: 1, Hash: "a", Final: true})
	require.False(t, c.Violated())
	require.True(t, c.Suspect())
}

func TestADifferenceIsExplainedByTheFaultsSinceTheLastAgreement(t *testing.T) {
	faults := []history.FaultInterval{
		{Text: "kill n2", Start: 0, End: time.Second},
		{Text: "pause n3", Start: 2500 * time.Millisecond, End: 3 * time.Second},
		{Text: "kill n1", Start: 5 * time.Second, End: 6 * time.Second},
	}
	v := compare(t, false, "1a 1a 1a", "2b 2b 2b", "4d 4d -", "5f 5f 4x").Verdict(faults, Doubt{})
	require.Equal(t, "At index 4, n1 had the hash d (at 3.0 s), but n3 had x (at 4.0 s). They last agreed at index 2 "+
		"(at 2.0 s). Faults since 2.0 s: pause n3 (at 2.5 s).", v.Reason)
}

func TestDoubtExcusesOnlyWhatFollowsIt(t *testing.T) {
	c := compare(t, false, "1a 1a 1a", "2b 2b 2x")
	require.Equal(t, checker.Unknown, c.Verdict(nil, Doubt{From: time.Second, Why: "a disk rotted"}).Status)
	require.Equal(t, checker.Invalid, c.Verdict(nil, Doubt{From: 3 * time.Second, Why: "a disk rotted"}).Status)
}
