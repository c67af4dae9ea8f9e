package nemesis

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSubsetRenumbersStepsAndDropsTheirDependents(t *testing.T) {
	s, err := ReadSchedule(strings.NewReader(`
- {at: 1s, for: 1s, fault: kill, targets: one}
- {after: step 1 ends, for: 1s, fault: pause, targets: one}
- {at: 5s, for: 1s, fault: pause, targets: leader}
- {after: [step 3 is over, 1s], for: 1s, fault: delay, targets: step-3, delay: 1s}
- {at: 9s, for: 1s, fault: kill, targets: step-1}
`), Kinds())
	require.NoError(t, err)
	var text strings.Builder
	require.NoError(t, WriteSchedule(&text, s.Subset(func(i int) bool { return i != 0 })))
	require.Equal(t, `- {at: 5s, for: 1s, fault: pause, targets: leader}
- {after: [step 1 is over, 1s], for: 1s, fault: delay, targets: step-1, delay: 1s}
`, text.String())
	require.Equal(t, OfStep(3, Over), s[3].After[0], "the original is unchanged")
}

func TestSubsetRenumbersTheStepWhoseTargetIsSpared(t *testing.T) {
	pause := func(spec Spec) Step { return Step{For: time.Second, Fault: Pause{Targets{Spec: spec}}} }
	s := Schedule{pause(One), pause(Follower), pause(FollowerBut(2))}
	require.Equal(t, Schedule{pause(Follower), pause(FollowerBut(1))}, s.Subset(func(i int) bool { return i != 0 }))
	require.Equal(t, Schedule{pause(One)}, s.Subset(func(i int) bool { return i != 1 }))
}
