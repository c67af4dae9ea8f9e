//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const guideStore = "../../examples/gostore/gostore.yaml"

// runSchedule simulates the store of the guide under the given steps, and returns all output.
func (s simulator) runSchedule(code int, steps ...string) string {
	s.Helper()
	schedule := writeTempFile(s.T, "- "+strings.Join(steps, "\n- ")+"\n")
	return s.run(code, "run", guideStore, "--runtime=sim", "--seed=1", "--time=6s", "--schedule", schedule)
}

func TestFaultsFollowFunctionsAndLogLines(t *testing.T) {
	s := newSimulator(t)
	out := s.runSchedule(0,
		"{after: [1s, {function: store.put, count: 3}], for: 200ms, fault: kill, targets: trigger}",
		"{after: [step 1 ends, {function: main.open, count: 4}], for: 300ms, fault: kill, targets: trigger}",
		`{after: [step 2 ends, {log: 'recovered \d+ keys'}], for: 300ms, fault: pause, targets: trigger}`,
		"{after: [3s, {function: handlePut}], for: 200ms, fault: terminate, targets: trigger}",
		"{after: [2500ms, {function: get}], times: 2, for: 200ms, fault: stall, targets: trigger, function: get}",
		"{after: {log: no such line}, for: 200ms, fault: pause, targets: trigger}",
		"{at: 5s, for: 200ms, fault: stall, targets: all, function: main.open}",
	)
	require.Contains(t, out, "check the pattern and the store's log level")
	require.Contains(t, out, "no target reached the function")
	require.Contains(t, out, "The name get stands for")

	var triggers []string
	for _, found := range regexp.MustCompile(`triggered: "(.*?)"`).FindAllStringSubmatch(s.read(s.latest(), "schedule.yaml"), -1) {
		triggers = append(triggers, found[1])
	}
	require.Equal(t, []string{
		"while n1 was in store.put (operation 3)", "while n1 was in main.open (operation 4)",
		`after n1 logged 'recovered \\d+ keys'`, "while n1 was in get", "while n1 was in handlePut", "while n1 was in get",
	}, triggers)
	require.Contains(t, s.read(s.latest(), "history.jsonl"), "kill n1, while n1 was in main.open")

	// The second kill came before the line that ends the function.
	require.Equal(t, 3, strings.Count(s.read(s.latest(), "nodes/n1.log"), "recovered"))
	require.Contains(t, s.run(0, "replay", s.latest()), "The run repeated exactly")
}

func TestAStepChangesNothingBeforeItWaits(t *testing.T) {
	s := newSimulator(t)
	const kill = "{at: 1s, for: 200ms, fault: kill, targets: one}"
	s.runSchedule(0, kill)
	plain := s.read(s.latest(), "history.jsonl")

	for _, event := range []string{"{function: put}", "{log: recovered}"} {
		s.runSchedule(0, kill, "{after: [4s, "+event+"], for: 200ms, fault: kill, targets: trigger}")
		before := regexp.MustCompile(`"time":4\d{9},`).Split(s.read(s.latest(), "history.jsonl"), 2)[0]
		require.Greater(t, len(before), len(plain)/2)
		require.True(t, strings.HasPrefix(plain, before), event)
	}
}

func TestTheHintToASweepKeepsTheSchedule(t *testing.T) {
	schedule := writeTempFile(t, "- {at: 1s, for: 200ms, fault: kill}\n")
	out := newSimulator(t).run(0, "run", guideStore, "--runtime=sim", "--seed=1", "--time=6s", "--schedule", schedule, "--verbose")
	require.Regexp(t, "Try more: +senkei sim .* --schedule=", out)
}

func TestASweepNamesALogLineThatNeverCame(t *testing.T) {
	schedule := writeTempFile(t, "- {at: 1s, for: 1s, fault: kill}\n- {after: {log: no such line}, for: 1s, fault: kill}\n")
	out := newSimulator(t).run(0, "sim", guideStore, "--schedule", schedule, "--seeds=2-3", "--time=6s", "--jobs=1")
	require.Contains(t, out, "In 2 runs: Skipped step 2")
}

func TestAnUnknownFunctionIsRefused(t *testing.T) {
	out := newSimulator(t).runSchedule(254, "{after: {function: store.handelPut}, for: 1s, fault: kill, targets: trigger}")
	require.Contains(t, out, "the nearest are main.(*store).handlePut")
}
