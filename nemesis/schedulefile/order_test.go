package schedulefile

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAfterHasOneMeaningAndOneNoteInEverySpelling(t *testing.T) {
	for _, timing := range []string{
		"after: 2s, for: 2s", "after: 2s, duration: 2s", "after: 2, for: 2s", "after: 2 seconds, for: 2s",
		"after: [2s], for: 2s", "after: [2s], duration: 2s", "after: [1s, 1s], for: 2s",
	} {
		s, notes, err := readWithNotes(minuteOnFiveNodes(), "at: 3s, for: 2s, fault: kill, targets: leader; "+
			timing+", fault: pause, targets: leader; "+timing+", fault: partition, targets: leader")
		require.NoError(t, err, timing)

		start, _ := (&parsedStep{Step: s[1]}).start()
		require.Equal(t, 2*time.Second, start, timing)
		const rest = " does not wait for line 1, because `after` counts from the start of the run: " +
			"to count from the previous step, write "
		require.Equal(t, []string{"line 2" + rest + "`at: 7s`", "line 3" + rest + "`at: 11s`"}, notes, timing)
	}
}

func TestOnlyAStepThatOvertakesOrInterruptsAnotherGetsANote(t *testing.T) {
	const kill, pause = "for: 2s, fault: kill, targets: n1; ", ", for: 1s, fault: pause, targets: n2"
	for _, c := range []struct{ before, start, correction string }{
		{"after: 2s, " + kill, "after: 2s", "at: 6s"},
		{"at: 3s, " + kill, "after: 4s", "at: 9s"},
		{"at: 3s, " + kill, "after: 4", "at: 9s"},
		{"at: 3s, " + kill, "after: write", "after: [step 1 ends, write]"},
		{"at: 3s, " + kill, "after: [1s, rejoined]", "after: [step 1 ends, 1s, rejoined]"},
		{"at: 3s, fault: kill, targets: n1; ", "after: write", "after: [step 1 holds, write]"},
		{"at: 3s, fault: restart, targets: n1; ", "after: write", "after: [step 1 holds, write]"},
		{"at: 3s, fault: kill, targets: n1; at: 5s, fault: heal; ", "after: write", "after: [5s, write]"},
		{"at: 3s, for: 2s, fault: [kill, pause], targets: n1; ", "after: 1s", "at: 6s"},
		{"at: 3s, " + kill + "after: new-leader, " + kill, "after: 2s", "after: [step 2 ends, 2s]"},
		{"at: 1s, " + kill + "after: [step 1 ends, 1s], " + kill, "after: 3s", "after: [step 2 ends, 3s]"},

		{"", "after: 2s", ""},
		{"at: 3s, " + kill, "after: 5s", ""},
		{"at: 3s, " + kill, "after: 5", ""},
		{"at: 0s, " + kill, "after: 1s", ""},
		{"at: 3s, " + kill, "at: 4s", ""},
		{"at: 3s, " + kill, "at: 1s", ""},
		{"at: 3s, " + kill, "at: 1s, after: write", ""},
		{"at: 3s, " + kill, "after: new-leader", ""},
		{"at: 3s, " + kill, "after: [3s, write]", ""},
		{"at: 3s, " + kill, "after: [step 1 holds, 1s]", ""},
		{"after: write, " + kill, "after: 2s", ""},
	} {
		steps := c.before + c.start + pause
		_, notes, err := readWithNotes(minuteOnFiveNodes(), steps)
		require.NoError(t, err, steps)

		var correction string
		if found := regexp.MustCompile("does not wait.* write `(.*)`").FindStringSubmatch(strings.Join(notes, "\n")); found != nil {
			correction = found[1]
			_, notes, err = readWithNotes(minuteOnFiveNodes(), c.before+correction+pause)
			require.NoError(t, err, steps)
			require.Empty(t, notes, steps)
		}
		require.Equal(t, c.correction, correction, steps)
	}
}

func TestARestartThatCutsAKillShortGetsANote(t *testing.T) {
	const kill = "at: 2s, fault: kill, targets: n1; "
	_, notes, err := readWithNotes(minuteOnFiveNodes(), kill+"after: 3s, fault: restart, targets: n1")
	require.NoError(t, err)
	require.Contains(t, strings.Join(notes, "\n"), "to count from the previous step, write `at: 5s`")

	_, notes, err = readWithNotes(minuteOnFiveNodes(), kill+"at: 3s, fault: restart, targets: n1")
	require.NoError(t, err)
	require.NotContains(t, strings.Join(notes, "\n"), "does not wait")
}
