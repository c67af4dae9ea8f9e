package schedulefile

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
)

var looseSchedules = []string{
	"at: 2, fault: kill, target: n1",
	"at: 2s, fault: kill, targets: leader; at: 8s, fault: restart, targets: all",
	"at: 2s, fault: kill, targets: primary; at: 8s, fault: restart, targets: leader",
	"at: 2s, fault: kill, targets: [n1, n2]; at: 4s, fault: start, node: n1; at: 6s, fault: restart, nodes: [n2, n3]",
	"at: 2s, fault: kill, targets: all; at: 4s, fault: restart",
	"at: 2s, fault: pause, targets: leader; at: 4s, fault: restart, targets: leader",
	"at: 2s, for: 9s, fault: kill, targets: n1; at: 4s, fault: restart, targets: all",
	"at: 2s, fault: isolate, targets: n1; at: 3s, fault: freeze, targets: n2; at: 4s, fault: resume; at: 6s, fault: heal",
	"at: 2s, for: 30s, fault: partition; at: 3s, kill: n2; at: 5s, heal: partition; after: step 2 holds, fault: step-down",
	"at: 2s, every: 10s, fault: kill, targets: random; at: 5s, every: 10s, fault: heal",
	"at: 2s, every: 10s, for: 5s, fault: pause, targets: one; at: 24s, fault: heal",
	"every: 10s, for: 2s, until: 35s, fault: kill-leader",
	"from: 2s, to: 1 min, fault: latency, delay_ms: 50",
	"at: 2s, duration: 2s, fault: clock-skew, offset: -5s, target: random",
	"at: 2s, fault: TimeChaos, timeOffset: 1m, mode: all; at: 9s, f: reset-clock",
	"at: 2s, for: 2s, fault: clock-drift, rate: 1.5, targets: [leader]",
	"at: 2s, for: 2s, action: delay, mode: fixed, value: '2', delay: {latency: 10ms, jitter: 2ms}",
	"at: 2s, for: 2s, fault: packet_loss, rate: 0.2, from: n1, to: [n2, n3]",
	"at: 2s, for: 2s, fault: drop, loss: 30%, between: [leader, followers]",
	"at: 2s, for: 2s, fault: throttle, rate: 1Mbps, targets: node2, direction: egress",
	"at: 2s, for: 2s, fault: partition, targets: [[n1, n2], [n3]]",
	"at: 2s, for: 2s, fault: partition, between: [n1, n2]",
	"at: 2s, for: 2s, fault: partition, from: leader, to: followers",
	"at: 2s, for: 2s, f: start-partition, value: majorities-ring",
	"at: 2s, for: 2s, fault: isolate, targets: all",
	"at: 2s, for: 2s, fault: kill, signal: SIGTERM, targets: followers, count: 2",
	"at: 2s, for: 2s, fault: restart, targets: 2, name: two at once",
	"at: 2s, fault: rolling-restart",
	"at: 2s, for: 2s, fault: disk-full, targets: 40%",
	"at: 2s, for: 2s, fault: partition, mode: bridge, targets: leader",
	"at: 2s, for: 2s, fault: partition, bridge: n3, groups: [[n1, n2], [n4, n5]]",
	"at: 2s, for: 2s, fault: partition, groups: [[n1, n2, n3], [n3, n4, n5]]",
	"at: 2s, for: 2s, fault: partition, between: [leader, follower]",
	"at: 2s, for: 2s, fault: partition, targets: n1, from: n2",
	"at: 2s, for: 2s, fault: partition, targets: leader, from: clients",
	"at: 2s, for: 2s, fault: partition, from: leader, to: clients",
	"at: 2s, for: 2s, fault: partition, between: [clients, [n1, n2]]",
	"at: 1s-2s, every: 2..4s, until: 9s, for: [200ms, 900ms], fault: pause, targets: leader",
	"at: 1s, every: 3s, times: 4, for: 1s, fault: [kill, delay], delay: 20ms, targets: random",
	"on: election, for: {min: 1s, max: 2s}, fault: random",
	"at: 1s, fault: restart, targets: [n2, n1], interval: 2s",
	"at: 1s, for: 1s, fault: partition, targets: all, rolling: true",
	"at: 2s, for: 2s, fault: slow-disk, latency: 200ms, op: fsync",
	"at: 2s, for: 2s, fault: io-error, methods: [fsync], errno: EIO, percent: 50",
	"at: 2s, for: 2s, fault: io-error, errno: ENOSPC",
	"at: 2s, for: 2s, fault: corrupt, file: '*.wal'",
	"at: 2s, fault: kill, targets: leader; at: 4s, fault: restart, wipe: true, targets: old-leader",
	"at: 2s, for: 2s, fault: kill, wipe: true, targets: follower",
	"at: 2s, for: 2s, kind: StressChaos, stressors: {cpu: {load: 90}}, selector: {pods: [n1]}",
	"at: 2s, for: 2s, fault: kill, before: fsync, targets: leader",
	"at: 2s, for: 2s, fault: power, when: after-rename",
	"at: 2s, for: 2s, fault: crash, after: write",
	"at: 2s, for: 2s, fault: kill, after: write",
	"at: 2s, for: 2s, fault: clock, rate: 1.5, targets: n1",
	"at: 2s, for: 2s, fault: clock, mode: strobe, delta: 1s, period: 50ms",
	"at: 2s, for: 2s, fault: delay, delay: 50ms-150ms, loss: 5%",
	"at: 2s, for: 2s, fault: reorder, probability: 0.3, delay: 50ms",
	"at: 2s, kill: {targets: n1, for: 1s, graceful: true}",
	"at: 2s, for: 2s, action: partition, source: n3, target: n4, direction: both",
	"at: 2s, for: 1s, fault: pause, targets: followers, stagger: 2s",
	"at: 2s, for: 1s, fault: pause, targets: majority, stagger: 2s",
	"at: 2s, every: 9s, times: 2, for: 1s, fault: isolate, targets: leader-and-follower, stagger: 2s",
	"at: 2s, fault: kill, targets: 2-followers, stagger: 2s; at: 9s, fault: start, targets: 2-followers",
	"at: 2s, fault: rolling-restart, targets: [n1, n2], stagger: 3s",
	"at: 2s, for: 2s, fault: kill, targets: 2-followers, order: rolling",
	"at: 1s, fault: delay, delay: 30ms; at: 4s, for: 2s, fault: loss, targets: n1",
}

var mistakenSchedules = []string{
	"at: soon, durration: 2s, fault: latency, delay: 100, targets: [n7, n8]; at: 3s, fault: kil, targets: boss",
	"at: 2s, fault: stop, targets: n1; at: 4s, fault: start, targets: n1",
	"at: 2s, for: 3s, fault: memory, size: 256MB, targets: n1",
	"at: 2s, every: 6s, fault: kill, targets: leader",
	"at: 2s, for: 1s, every: 6s, count: 2, fault: kill, targets: random",
	"at: 2s, fault: kill, targets: leader; at: 4s, fault: restart, targets: n1",
	"at: 2s, fault: kill, targets: n1; at: 4s, fault: resume, targets: n1",
	"at: 2s, fault: partition, targets: [n1, n2]; at: 4s, fault: heal, targets: n1",
	"at: 2s, for: 5s, fault: partition, targets: n1; at: 4s, for: 1s, fault: partition, targets: n2",
	"at: 1s, for: 4s, ends-after: takeover, fault: partition, shape: halves",
	"at: 1s, for: 4s, ends-after: step 2 holds, fault: kill",
	"at: 1s, ends-after: write, fault: kill",
	"at: 1s, for: 7s, fault: partition, targets: follower, load: stranded-writes, expect: {available: true}",
	"at: 2s, for: 5s, fault: flap; at: 4s, for: 5s, fault: flap",
	"at: 2s, for: 2s, fault: loss, loss: 0.2, direction: to",
	"at: 2s, for: 2s, fault: bandwidth, rate: 1mbps",
	"at: 2s, for: 2s, fault: partition, targets: all",
	"at: 2s, for: 2s, fault: kill, targets: [leader, n2]",
	"at: 2s, for: 2s, fault: kill, targets: n1, n2",
	"at: 2s, for: 2s, fault: wipe, targets: [n1, n2, n3]",
	"at: 2s, every: 2s, fault: rolling-restart",
	"after: write, fault: restart, targets: followers, stagger: 1s",
	"at: 2s, fault: kill, targets: followers; at: 4s, fault: start, targets: followers, stagger: 1s",
	"at: 2s, for: 2s, fault: pause, targets: 5-followers",
	"at: 2s, for: 2s, fault: clients, count: 30",
	"at: 2s, for: 2s, fault: clients, targets: 20",
	"at: 2s, for: 2s, fault: clients, rate: 500",
	"at: 2s, for: 2s, fault: loss, percent: 2.5, targets: all, times: 1.5",
	"at: 2s, for: 3s-1s, fault: [kill, pause], probability: 0.5",
	"at: 2s, for: 2s, fault: [delay, loss]",
	"at: 2s, for: 2s, fault: io-error, methods: [read], errno: EROFS",
	"at: 2s, for: 2s, fault: delay, from: clients, to: leader",
	"at: 2s, for: 2s, fault: partition, from: leader, to: n2",
	"at: 2s, for: 2s, fault: kill, wipe: true, targets: all",
	"at: 2s, fault: kill; after: 3s, fault: heal; fault: pause",
	"after: write, fault: kill; at: 9s, fault: heal",
	"at: 2s, fault: kill, targets: n1; after: [step 1 holds, 2s], fault: restart, targets: n1",
	"at: 2s, fault: kill, targets: n1; at: 2s, fault: heal",
	"at: 5s, fault: kill; fault: pause; fault: heal",
	"at: 70s, for: 2s, fault: kill; at: 80s, for: 2s, fault: kill",
	"for: 3s, fault: partition; sleep: 2s; for: 3s, fault: kill",
}

func TestLooseStepsBecomePlainOnes(t *testing.T) {
	var said golden.Sentences
	for _, steps := range looseSchedules {
		s, err := readSteps(minuteOnFiveNodes(), steps)
		require.NoError(t, err, steps)
		said.Add(steps, strings.TrimSpace(formatSchedule(t, s)))
	}
	said.Equal(t, "loose_schedules")
}

func TestAllMistakesAreReportedAtOnce(t *testing.T) {
	var said golden.Sentences
	for _, steps := range mistakenSchedules {
		_, err := readSteps(minuteOnFiveNodes(), steps)
		require.Error(t, err, steps)
		said.Add(steps, err)
	}
	said.Equal(t, "mistaken_schedules")
}

func TestAFaultThatRepeatsWithoutEndIsRefusedHoweverOftenItRepeats(t *testing.T) {
	_, err := readSteps(minuteOnFiveNodes(), "at: 1ms, every: 1ms, fault: kill, targets: one")
	require.ErrorContains(t, err, "nothing ends this fault before it repeats")

	// Jumps of a clock do not exclude each other.
	_, err = readSteps(minuteOnFiveNodes(), "at: 1ms, every: 10ms, fault: clock, targets: n1")
	require.NoError(t, err)
}

func TestProposedTimesGoOnAfterAStepWithoutTimes(t *testing.T) {
	const text = "[sleep: 5s, partition: leader, sleep: 5s, heal, sleep: 3s, kill: n2, sleep: 2s, restart: n2]"
	_, err := Read(minuteOnFiveNodes(), strings.NewReader(text), nil)
	for _, at := range []string{"5s", "10s", "13s", "15s"} {
		require.ErrorContains(t, err, "give the next one `at: "+at+"`")
	}
}

func TestTabsGetACorrection(t *testing.T) {
	_, err := Read(minuteOnFiveNodes(), strings.NewReader("- at: 1s\n\tfault: kill\n"), nil)
	require.ErrorContains(t, err, "indent with spaces")
}

func TestExactStepsKeepTheirMeaning(t *testing.T) {
	for _, k := range nemesis.Kinds() {
		want, err := k.Steps()
		require.NoError(t, err)
		got, err := Read(minuteOnFiveNodes(), strings.NewReader(formatSchedule(t, want)), nil)
		require.NoError(t, err)
		require.Equal(t, want, got)
		for i := range want { // a remark sends the step through the translation
			remarked := strings.Replace(formatSchedule(t, want[i:i+1]), "{", "{note: x, ", 1)
			got, err := Read(minuteOnFiveNodes(), strings.NewReader(remarked), nil)
			require.NoError(t, err)
			require.Equal(t, want[i:i+1], got)
		}
	}
}

func TestEveryFaultWordHasOneMeaning(t *testing.T) {
	for _, row := range faultWords {
		for word := range strings.FieldsSeq(row.words) {
			kind, fields, err := Meaning(nemesis.Kinds(), word)
			require.NoError(t, err)
			require.Equal(t, row.meaning, strings.Join(append([]string{kind}, fields...), ", "))
			require.Empty(t, ambiguousFaultWords.find(word))
		}
	}
}

func TestAUsersOwnFaultGoesBeforeASynonym(t *testing.T) {
	for _, name := range []string{"freeze", "heal", "stop", "partition", "delay", "restart"} {
		p := minuteOnFiveNodes()
		p.Kinds = p.Kinds.With(nemesis.Definition{Name: name})
		s, err := readSteps(p, "at: 1, target: n1, fault: "+name)
		require.NoError(t, err)
		require.Equal(t, []nemesis.Definition{{Name: name}}, s.Definitions())
	}
}

func TestACrashIsAKillWhereThereAreNoCrashPoints(t *testing.T) {
	p := minuteOnFiveNodes()
	p.Offers = cluster.Offers{cluster.CanStart: nil, cluster.CanKill: nil, cluster.CanInspect: nil}
	s, err := readSteps(p, "at: 1s, for: 1s, fault: crash, targets: one")
	require.NoError(t, err)
	require.Equal(t, []string{"kill"}, s.Kinds())
	_, err = readSteps(p, "at: 1s, for: 1s, fault: crash, targets: one, call: sync")
	require.Error(t, err)
}

func TestTheSeedDecidesRandomSteps(t *testing.T) {
	read := func(seed uint64) nemesis.Schedule {
		p := minuteOnFiveNodes()
		p.Seed = seed
		s, err := readSteps(p, "at: 1s, every: 1s-3s, for: 200ms-900ms, fault: random")
		require.NoError(t, err)
		return s
	}
	s := read(1)
	require.Equal(t, s, read(1))
	require.NotEqual(t, s, read(2))
	require.ElementsMatch(t, []string{"kill", "pause", "partition"}, s.Kinds())
	for i, step := range s[1:] {
		require.InDelta(t, 550, step.For.Milliseconds(), 350)
		require.InDelta(t, 2, (step.At - s[i].At).Seconds(), 1)
	}
}

func TestAStoredFractionKeepsItsMeaning(t *testing.T) {
	s, err := nemesis.ReadSchedule(strings.NewReader("- {at: 1s, for: 1s, fault: clock, targets: one, rate: 80.5}"), nemesis.Kinds())
	require.NoError(t, err)
	require.EqualValues(t, 80, s[0].Fault.(nemesis.Clock).Rate)
}

func TestAChosenBridgeKeepsItsLinks(t *testing.T) {
	v := nemesis.View{Nodes: minuteOnFiveNodes().Nodes, Leader: "n3", Rand: rand.New(rand.NewPCG(1, 1))}
	f, err := nemesis.Partition{Shape: nemesis.Bridge, Targets: nemesis.Targets{Spec: nemesis.Leader}}.Bind(v)
	require.NoError(t, err)
	require.NoError(t, f.Check())
	require.Len(t, f.Damage().Links, 8)
	require.NotContains(t, fmt.Sprint(f.Damage().Links), "n3")
}

func TestAnyAcceptedScheduleCanBeWrittenAndReadBack(t *testing.T) {
	steps := strings.Split(strings.Join(append(looseSchedules, mistakenSchedules...), "; "), "; ")
	extras := []string{
		"times: 2", "every: 7", "until: 9", "for: 0", "targets: []", "targets: step-1", "to: {}", "groups: n1", "kind: kill",
		"expect: {leader: one}", "between: []", "count: 9", "links: [[]]", "load: burst", "shape: one-way", "from: n2",
		"stagger: 1s", "wipe: true", "every: 3s-9s", "rolling: true",
	}
	rng := rand.New(rand.NewPCG(1, 1))
	for range 600 {
		var picked []string
		for range 1 + rng.IntN(3) {
			step := steps[rng.IntN(len(steps))]
			if rng.IntN(3) == 0 {
				step = fmt.Sprint(step, ", ", extras[rng.IntN(len(extras))])
			}
			picked = append(picked, step)
		}
		s, err := readSteps(minuteOnFiveNodes(), strings.Join(picked, "; "))
		if err != nil {
			continue
		}
		back, err := nemesis.ReadSchedule(strings.NewReader(formatSchedule(t, s)), nemesis.Kinds(), nemesis.Step.CheckDuration)
		require.NoError(t, err, picked)
		for i := range s {
			s[i].Written = 0 // files do not store it
		}
		require.Equal(t, s, back, picked)
	}
}

func TestAScheduleMayHaveAName(t *testing.T) {
	s, err := Read(minuteOnFiveNodes(), strings.NewReader("name: mine\nsteps: [{at: 1s, fault: kill}]"), nil)
	require.NoError(t, err)
	require.Len(t, s, 1)
}

func TestASettingBesideTheStepsGetsACorrection(t *testing.T) {
	_, err := Read(minuteOnFiveNodes(), strings.NewReader("name: mine\nduration: 20\nsteps: []"), nil)
	require.ErrorContains(t, err, `line 2, column 1: "duration"`)
	require.ErrorContains(t, err, "--time")
}

func TestNodesOutsideAllGroupsGetANote(t *testing.T) {
	for fields, want := range map[string]string{
		"groups: [[n1], [n2]]":                        "the groups leave out n3, n4, n5",
		"groups: [[n1, n2], [n2, n3]]":                "the groups leave out n4, n5",
		"groups: [[n1], [n2], rest]":                  "",
		"groups: [[n1, n2], [n4, n5]], shape: bridge": "",
		"between: [n1, n2]":                           "",
	} {
		_, notes, err := readWithNotes(minuteOnFiveNodes(), "at: 1s, for: 1s, fault: partition, "+fields)
		require.NoError(t, err)
		require.Equal(t, want != "", len(notes) > 0, fields)
		require.Contains(t, strings.Join(notes, ""), want)
	}
}
