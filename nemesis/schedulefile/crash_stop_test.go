package schedulefile

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

func TestHandwrittenSchedulesMustKeepToCrashStop(t *testing.T) {
	const killN1 = "- {at: 1s, fault: kill, targets: [n1]}\n"
	for text, want := range map[string]string{
		killN1: "",
		killN1 + "- {at: 2s, for: 1s, fault: pause, targets: all}":              "",
		killN1 + "- {at: 2s, for: 1s, expect: {available: true}}":               "",
		killN1 + "- {at: 2s, fault: terminate, targets: leader}":                "line 2, column 3: terminate n2: the store promises only crash-stop, so at most 1 of n1, n2, n3",
		"- {at: 1s, fault: kill, targets: majority}":                            "and this makes 2",
		"- {at: 1s, fault: restart, targets: one}":                              "needs nodes that can restart",
		"- {at: 1s, for: 1s, fault: power, targets: one}":                       "needs nodes that can restart",
		"- {at: 1s, for: 1s, every: 3s, fault: kill, targets: one}":             "a crash cannot repeat",
		"- {at: 1s, for: 2s, fault: kill, targets: one, expect: {logs: equal}}": "give this step a time, and no end",
	} {
		p := nemesis.Profile{Nodes: nodes(3), Kinds: nemesis.Kinds(), Duration: 10 * time.Second, CrashStop: true}
		_, err := Read(p, strings.NewReader(text), nil)
		if want == "" {
			require.NoError(t, err, text)
		} else {
			require.ErrorContains(t, err, want, text)
			require.ErrorIs(t, err, nemesis.ErrBeyondCrashStop)
		}

		p.CrashStop = false
		_, err = Read(p, strings.NewReader(text), nil)
		require.NoError(t, err, text)
	}
}

func TestAKillWithAnEndSaysThatItsTargetsStayDown(t *testing.T) {
	p := nemesis.Profile{Nodes: nodes(3), Kinds: nemesis.Kinds(), Duration: 10 * time.Second, CrashStop: true}
	_, notes, err := ReadWithNotes(p, strings.NewReader("- {at: 1s, for: 2s, fault: kill, targets: leader}"), nil)
	require.NoError(t, err)
	require.Contains(t, strings.Join(notes, "\n"), "its targets stay down")
}
