package schedulefile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
	"senkei/nemesis"
)

var borrowedSchedules = []string{
	"at: 1s, for: 4s, fault: clock-drift, rate: +25%",
	"at: 1s, for: 4s, fault: clock, speed: -25%",
	"at: 1s, for: 4s, fault: clock, targets: one, rate: +25",
	"at: 1s, for: 4s, fault: drift, rate: 5%",
	"at: 1s, for: 4s, fault: drift, speed: 5%",
	"at: 1s, for: 4s, fault: clock, drift: -5%",
	"at: 1s, for: 4s, fault: drift",
	"at: 1s, for: 4s, fault: clock, mode: drift",
	"at: 1s, for: 4s, fault: clock-drift, offset: 2s",
	"at: 1s, action: pod-kill, mode: all",
	"every: 10s, action: container-kill, pods: [n2]",
	"at: 1s, for: 4s, action: pod-kill",
	"at: 1s, action: pod-kill, pods: [n2]; at: 3s, fault: start",
	"at: 1s, for: 4s, f: pause, targets: [one, primaries]",
	"at: 1s, for: 4s, fault: pause, targets: [leader, random]",
	"at: 1s, for: 4s, fault: pause, targets: minority",
	"at: 1s, f: start",
	"at: 1s, for: 4s, action: partition, src: n3, target: [n4, n5]",
	"at: 1s, for: 4s, action: delay, mode: one, delay: {latency: 10ms}",
	"at: 1s, for: 4s, fault: bandwidth, rate: 64kbps",
	"at: 1s, for: 4s, fault: bandwidth, rate: 2Mbps",
	"at: 1s, for: 4s, fault: netem, reorder: 10%, gap: 3",
	"at: 1s, for: 4s, fault: netem, delay: 100ms, jitter: 10ms",
	"at: 1s, for: 4s, fault: delay, delay: 100ms, jitter: 10ms, loss: 1%",
	"at: 1s, for: 4s, fault: io-delay, methods: [write]",
	"at: 1s, for: 4s, fault: io-delay, methods: [write, fsync]",
	"at: 1s, for: 4s, fault: disk-full, methods: [fsync]",
	"at: 1s, for: 4s, fault: bitflip, methods: [write]",
	"at: 1s, for: 4s, fault: cpu-hog, load: 1",
	"at: 1s, for: 4s, fault: cpu-hog, load: 5",
	"at: 1s, for: 4s, fault: cpu-hog, load: 75",
	"at: 1s, for: 4s, fault: cpu, limit: 2",
	"at: 1s, fault: restart, targets: [n1, n2], stagger: 1s",
	"at: 1s, fault: rolling-restart, targets: [n1, n2], stagger: 1s",
	"at: 1s, for: 9s, fault: delay, targets: all, delay: 5ms; at: 3s, for: 1s, fault: delay, targets: [n1], delay: 1s",
}

func readWithNotes(p nemesis.Profile, steps string) (nemesis.Schedule, []string, error) {
	return ReadWithNotes(p, strings.NewReader("- {"+strings.ReplaceAll(steps, "; ", "}\n- {")+"}\n"), nil)
}

func TestBorrowedPhrasesAreExplainedOrRefused(t *testing.T) {
	var said golden.Sentences
	for _, steps := range borrowedSchedules {
		s, notes, err := readWithNotes(minuteOnFiveNodes(), steps)
		if err != nil {
			said.Add(steps, err)
			continue
		}
		require.NotEmpty(t, notes, steps)
		said.Add(steps, formatSchedule(t, s)+strings.Join(notes, "\n"))
	}
	said.Equal(t, "borrowed_schedules")
}

func TestARollingRoundWaitsForTheRoundBefore(t *testing.T) {
	s, _, err := readWithNotes(minuteOnFiveNodes(),
		"at: 1s, for: 1s, every: 10s, times: 2, fault: kill, targets: [n1, n2], order: rolling, stagger: 2s")
	require.NoError(t, err)

	var waits []nemesis.Events
	for _, step := range s {
		waits = append(waits, step.After)
	}
	require.Equal(t, []nemesis.Events{nil, {nemesis.OfStep(1, nemesis.Over), "1s"}, {nemesis.OfStep(2, nemesis.Over), "7s"}, {nemesis.OfStep(3, nemesis.Over), "1s"}}, waits)
}

func TestSenkeisOwnWordsNeedNoNote(t *testing.T) {
	_, notes, err := readWithNotes(minuteOnFiveNodes(), "at: 2, fault: kill, target: n1; at: 4s, fault: heal; "+
		"at: 5s, duration: 2s, fault: loss, loss: 5%, from: n1, to: n2; at: 9s, for: 1s, fault: pause, targets: leader")
	require.NoError(t, err)
	require.Empty(t, notes)
}
