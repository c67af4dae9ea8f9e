package nemesis

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/dev/golden"
	"senkei/nemesis/internal/stepyaml"
)

func formatSchedule(t require.TestingT, s Schedule) string {
	var text bytes.Buffer
	require.NoError(t, WriteSchedule(&text, s))
	return text.String()
}

func TestAScheduleIsReadBackAsItWasWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := anySchedule.Draw(t, "schedule")
		text := formatSchedule(t, s)
		back, err := ReadSchedule(strings.NewReader(text), Kinds())
		require.NoError(t, err, text)
		require.Len(t, back, len(s))
		for i := range s {
			require.Equal(t, s[i], back[i], text)
		}
	})
}

func TestAScheduleIsOneLineAStep(t *testing.T) {
	s := Schedule{
		{At: 3 * time.Second, For: 90 * time.Second, Fault: Kill{Targets{Spec: Leader}}},
		{At: 1500 * time.Millisecond, Fault: Partition{Shape: Ring, Links: []Link{{From: "n1", To: "n3"}}}},
		{Fault: Partition{Shape: Halves, Groups: [][]history.NodeID{{"n1", "n2"}, {"n3"}}}},
		{At: time.Second, Fault: Transfer{To: "n2"},
			Expect: Expectations{{Of: ExpectLeader, Is: "new"}, {Of: ExpectRecovery, Is: "2s"}}},
		{At: time.Second, For: time.Second, Expect: Expectations{{Of: ExpectAvailable, Is: "true"}}},
		{After: Events{NewLeader}, For: time.Second, Fault: Pause{Targets{Spec: Leader}}, Times: 3},
		{After: Events{OfStep(2, Holds), Write, "200ms"}, Fault: Transfer{}},
		{At: time.Second, For: time.Second, Fault: Kill{Targets{Spec: One}}, Times: 3, Every: 4 * time.Second},
		{At: time.Second, For: time.Second, Fault: Power{Targets{Spec: All}}},
		{At: time.Second, Fault: Replace{Targets{Spec: Minority}}},
		{At: time.Second, Fault: Clock{Targets: Targets{Spec: One}, Jump: -Duration(time.Minute)}},
		{At: time.Second, For: time.Second,
			Fault: Disk{Targets: Targets{Names: []history.NodeID{"n1"}}, Trouble: cluster.DiskStalled}},
		{At: time.Second, For: time.Second,
			Fault: Traffic{
				Route: Route{Targets: Targets{Spec: All}}, Delay: Duration(2 * time.Millisecond), Jitter: 300, Loss: 1,
				Duplicate: 2, Reorder: 100,
			}},
		{At: time.Second, For: time.Second,
			Fault: Partition{Shape: Isolate, Targets: Targets{Spec: Leader}, Messages: []string{"Append", "Vote"}}},
	}
	require.Equal(t, `- {at: 3s, for: 1m30s, fault: kill, targets: leader}
- {at: 1.5s, for: 0s, fault: partition, shape: ring, links: [n1>n3]}
- {at: 0s, for: 0s, fault: partition, shape: halves, groups: [[n1, n2], [n3]]}
- {at: 1s, for: 0s, fault: transfer, to: n2, expect: {leader: new, recovers-within: 2s}}
- {at: 1s, for: 1s, expect: {available: true}}
- {after: new-leader, for: 1s, times: 3, fault: pause, targets: leader}
- {after: [step 2 holds, write, 200ms], for: 0s, fault: transfer}
- {at: 1s, for: 1s, times: 3, every: 4s, fault: kill, targets: one}
- {at: 1s, for: 1s, fault: power, targets: all}
- {at: 1s, for: 0s, fault: replace, targets: minority}
- {at: 1s, for: 0s, fault: clock, targets: one, jump: -1m0s}
- {at: 1s, for: 1s, fault: disk, targets: [n1], trouble: stalled}
- {at: 1s, for: 1s, fault: traffic, targets: all, delay: 2ms, jitter: 300ns, loss: 1, duplicate: 2, reorder: 100}
- {at: 1s, for: 1s, fault: partition, shape: isolate, targets: leader, messages: [Append, Vote]}
`, formatSchedule(t, s))
	require.Equal(t, "[]\n", formatSchedule(t, nil))
}

func TestHandwrittenScheduleIsRead(t *testing.T) {
	s, err := ReadSchedule(strings.NewReader(`# a day in the life
- at: 2s
  for: 500ms
  fault: partition
  shape: one-way
  targets:
    - n1
    - "2" # a node may be a number
  direction: out
- {at: 1s, for: 1s, fault: pause, targets: all}
`), Kinds())
	require.NoError(t, err)
	require.Equal(t, Schedule{
		{At: 2 * time.Second, For: 500 * time.Millisecond, Fault: Partition{
			Shape: OneWay, Direction: Out, Targets: Targets{Names: []history.NodeID{"n1", "2"}}}},
		{At: time.Second, For: time.Second, Fault: Pause{Targets{Spec: All}}},
	}, s)
	require.Equal(t, []time.Duration{time.Second, 2 * time.Second}, []time.Duration{s.Sorted()[0].At, s.Sorted()[1].At})
	require.Equal(t, 2*time.Second, s[0].At, "sorting leaves the schedule as it was")

	json, err := ReadSchedule(strings.NewReader(`[{"at":"1s","for":"1s","fault":"pause","targets":"all"}]`), Kinds())
	require.NoError(t, err)
	require.Equal(t, s[1:], json)
}

func TestAnErrorNamesTheColumnOfTheField(t *testing.T) {
	for text, where := range map[string]string{
		"- {at: 3s, for: 2s, fault: kill, targets: one, expect: {commits: few}}": "line 1, column 3: ",
		"- {at: 3s, for: 2, fault: kill, targets: one}":                          "line 1, column 12: for: ",
		"- at: 3s\n  for: 2s\n  fault: partition\n  shape: oval":                 "line 4, column 3: ",
	} {
		_, err := ReadSchedule(strings.NewReader(text), Kinds())
		require.ErrorContains(t, err, where)
	}
}

func TestScheduleErrorsNameLineAndRemedy(t *testing.T) {
	const good = "- {at: 1s, for: 1s, fault: kill, targets: one}\n"
	var said golden.Sentences
	for _, text := range []string{
		"- {at: 3, for: 2s, fault: kill, targets: one}",
		"- {at: -3s, for: 2s, fault: kill, targets: one}",
		"- {at: 3s, for: 2s, fault: transfer, to: n2}",
		"- {at: 3s, for: 25h, fault: kill, targets: one}",
		"- {at: 3s, fault: kill, targets: one}",
		"- at: 3s\n  for: 2s\n  fault: kill\n  target: one",
		"- {at: 3s, for: 2s, fault: kill, targets: one, shape: ring}",
		"- {at: 3s, for: 2s, fault: kil, targets: one}",
		"- {at: 3s, for: 2s, targets: one}",
		"- {at: 3s, for: 2s, fault: kill, targets: n1}",
		"- {at: 3s, for: 2s, fault: member, targets: majority}",
		"- {at: 3s, for: 2s, fault: transfer, to: 'a>b'}",
		"- {at: 3s, for: 2s, fault: kill, targets: one, expect: {luck: good}}",
		"- {at: 3s, for: 2s, fault: kill, targets: one, expect: {commits: few}}",
		"- {at: 3s, for: 2s, fault: kill, targets: one, expect: {leader: one, leader: none}}",
		"- {at: 3s, for: 2s, expect: {}}",
		"- {at: 3s, for: 2s, fault: kill, targets: one, expect: {recovers-within: 3}}",
		"- {after: write, for: 2s, expect: {leader: one}}",
		"- {at: 3s, after: write, for: 2s, fault: kill, targets: one}",
		"- {after: luck, for: 2s, fault: kill, targets: one}",
		"- {after: [], for: 2s, fault: kill, targets: one}",
		"- {after: step 2 holds, for: 2s, fault: kill, targets: one}",
		"- {after: write, for: 2s, times: 2, every: 9s, fault: kill, targets: one}",
		"- {at: 3s, for: 2s, times: 2, fault: kill, targets: one}",
		"- {at: 3s, for: 2s, times: 2, every: 1s, fault: kill, targets: one}",
		"- {at: 3s, for: 2s, times: -1, fault: kill, targets: one}",
		"- {at: 3s, for: 2s, fault: pause}",
		"- {at: 3s, for: 2s, fault: kill, targets: [[n1]]}",
		"- {at: 3s, for: 2s, fault: kill, targets: [n1, n1]}",
		"- {at: 3s, for: 2s, fault: kill, targets: ['a>b']}",
		"- {at: 3s, for: 2s, fault: kill, targets: [" + strings.Repeat("n", 64) + "]}",
		"- {at: 3s, for: 2s, fault: kill, targets: [" + strings.Repeat("n,", 1001) + "]}",
		"- {at: 3s, for: 2s, fault: partition, shape: oval}",
		"- {at: 3s, for: 2s, fault: partition, shape: isolate}",
		"- {at: 3s, for: 2s, fault: partition, shape: isolate, targets: all}",
		"- {at: 3s, for: 2s, fault: partition, shape: halves, targets: one}",
		"- {at: 3s, for: 2s, fault: partition, shape: ring, direction: in}",
		"- {at: 3s, for: 2s, fault: partition, shape: one-way, targets: one}",
		"- {at: 3s, for: 2s, fault: partition, shape: ring, groups: [[a], [b]]}",
		"- {at: 3s, for: 2s, fault: partition, shape: halves, links: [a>b]}",
		"- {at: 3s, for: 2s, fault: partition, shape: halves, groups: [[a]]}",
		"- {at: 3s, for: 2s, fault: partition, shape: halves, groups: [[a], []]}",
		"- {at: 3s, for: 2s, fault: partition, shape: halves, groups: [[a], [a]]}",
		"- {at: 3s, for: 2s, fault: partition, shape: ring, links: [a-b]}",
		"- {at: 3s, for: 2s, fault: partition, shape: ring, links: [a>a]}",
		"- {at: 3s, for: 2s, fault: partition, shape: ring, links: [a>b, a>b]}",
		"- {at: 3s, for: 2s, fault: partition, shape: ring, links: [a>b>c]}",
		"- {at: 3s, for: 2s, fault: partition, shape: ring, links: [[a]]}",
		"- {at: 3s, for: 2s, fault: partition, shape: halves, messages: [Append, Append]}",
		"- {at: 3s, for: 2s, fault: partition, shape: halves, messages: ['a b']}",
		"- {at: 3s, for: 2s, fault: partition, shape: halves, messages: [" + strings.Repeat("a,", 33) + "]}",
		"- {at: 3s, for: 2s, fault: power}",
		"- {at: 3s, for: 0s, fault: replace, targets: majority}",
		"- {at: 3s, for: 0s, fault: clock, targets: one}",
		"- {at: 3s, for: 0s, fault: clock, targets: one, jump: 1s, rate: 80}",
		"- {at: 3s, for: 0s, fault: clock, targets: one, jump: 1}",
		"- {at: 3s, for: 0s, fault: clock, targets: one, jump: [1s]}",
		"- {at: 3s, for: 0s, fault: clock, targets: one, jump: -25h}",
		"- {at: 3s, for: 2s, fault: clock, targets: one, rate: 100}",
		"- {at: 3s, for: 2s, fault: clock, targets: one, rate: -5}",
		"- {at: 3s, for: 2s, fault: clock, targets: one, rate: half}",
		"- {at: 3s, for: 2s, fault: clock, rate: 80}",
		"- {at: 3s, for: 2s, fault: disk, targets: one}",
		"- {at: 3s, for: 2s, fault: disk, trouble: slow}",
		"- {at: 3s, for: 2s, fault: disk, targets: all, trouble: rotten}",
		"- {at: 3s, for: 2s, fault: traffic, targets: one}",
		"- {at: 3s, for: 2s, fault: traffic, targets: one, delay: 2m}",
		"- {at: 3s, for: 2s, fault: traffic, targets: one, jitter: -1s}",
		"- {at: 3s, for: 2s, fault: traffic, targets: one, loss: 101}",
		"- {at: 3s, for: 2s, fault: traffic, loss: 10}",
		"- {at: 3s, for: 2s, fault: kill, targets: ['-']}",
		"- at: 3s\n  at: 4s",
		"- kill leader",
		"- {at: 3s",
		"- &x {at: 3s}",
		"- [[[[[[]]]]]]",
		strings.Repeat("- ", 40),
		"- at: 3s\n" + strings.Repeat("  at: 3s\n", 40),
		"---\n" + good,
	} {
		_, err := ReadSchedule(strings.NewReader(good+text), Kinds())
		require.Error(t, err, text)
		require.NotContains(t, err.Error(), "\n", text)
		said.Add(textfmt.Shorten(text, 120), err)
	}
	for _, text := range []string{"", "# nothing yet", "at: 3s", "kill"} {
		_, err := ReadSchedule(strings.NewReader(text), Kinds())
		said.Add(text, err)
	}
	said.Equal(t, "schedules")
}

func TestAScheduleBeyondItsBoundsIsRefused(t *testing.T) {
	const step = "- {at: 1s, for: 1s, fault: kill, targets: one}\n"
	_, err := ReadSchedule(strings.NewReader(strings.Repeat(step, StepsMax+1)), Kinds())
	golden.Says(t, err)
	_, err = ReadSchedule(strings.NewReader("[]"+strings.Repeat(" ", stepyaml.BytesMax)), Kinds())
	golden.Says(t, err)
	_, err = ReadSchedule(strings.NewReader(strings.Repeat("[", 1<<16)), Kinds())
	golden.Says(t, err)
}

func TestReadErrorIsReturned(t *testing.T) {
	broken := errors.New("disk on fire")
	_, err := ReadSchedule(iotest.ErrReader(broken), Kinds())
	require.ErrorIs(t, err, broken)
}

func FuzzReadSchedule(f *testing.F) {
	for _, k := range Kinds() {
		f.Add("- " + k.Example)
	}
	f.Add("- {at: 1s, for: 2s, expect: {logs: equal}}\n- {after: [step 1 ends, 3s], for: 2s, times: 2, fault: kill, " +
		"targets: leader, expect: {leader: new, recovers-within: 3s}}")
	f.Add("- {at: 3s, for: 2s, fault: partition, shape: ring, links: [n1>n3, n3>n1]}")
	f.Add("- {at: 3s, for: 2s, fault: partition, shape: isolate, targets: leader, messages: [Append, Vote]}")
	f.Add("- {at: 3s, for: 0s, fault: clock, targets: [n1], jump: -1h0m0.5s}")
	f.Add("- at: 1s\n  for: 1s\n  fault: partition\n  shape: halves\n  groups:\n    - [n1]\n    - [n2, n3] # two\n")
	f.Add(`[{"at":"1s","for":"1s","fault":"pause","targets":"all"}]`)
	f.Add("- {at: 1s, for: 1s, fault: kill, targets: [~, '1', 0x1f, on, 1e3]}")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := ReadSchedule(strings.NewReader(text), Kinds())
		if err != nil {
			return
		}
		back, err := ReadSchedule(strings.NewReader(formatSchedule(t, s)), Kinds())
		require.NoError(t, err)
		require.Equal(t, formatSchedule(t, s), formatSchedule(t, back))
	})
}

func TestImpossibleStepIsRejectedWithLine(t *testing.T) {
	nodes := []history.NodeID{"n1", "n2", "n3"}
	among := func(s Step) error { return s.AmongRoles(cluster.Roles{}.For(nodes)) }
	before := func(s Step) error { return s.Before(10 * time.Second) }
	for i, step := range []string{
		"{at: 3s, for: 1s, fault: kill, targets: [n99]}",
		"{at: 3s, for: 1s, fault: pause, targets: [n1, n99]}",
		"{at: 3s, for: 1s, fault: partition, shape: isolate, targets: [n99]}",
		"{at: 3s, for: 1s, fault: partition, shape: halves, groups: [[n1], [n2, n99]]}",
		"{at: 3s, fault: transfer, to: n99}",
		"{at: 10s, for: 1s, fault: kill, targets: leader}",
		"{at: 3s, for: 1s, times: 3, every: 4s, fault: kill, targets: leader}",
		"{at: 3s, for: 0s, fault: kill, targets: leader}",
		"{at: 3s, for: 1ns, fault: pause, targets: leader}",
		"{after: step 1 holds, for: 1s, fault: kill, targets: leader} # step 1 has none",
	} {
		text := "- {at: 1s, for: 1s, expect: {leader: one}}\n- " + step
		_, err := ReadSchedule(strings.NewReader(text), Kinds(), among, before)
		require.Error(t, err, step)
		golden.Says(t, fmt.Sprint("case ", i, ": ", err))
	}
	_, err := ReadSchedule(strings.NewReader("- {at: 1s, for: 1s, fault: kill, targets: [n3]}"), Kinds(), among, before)
	require.NoError(t, err)
}
