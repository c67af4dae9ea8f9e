package schedulefile

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

func TestAStepWaitsForALogLineOrAFunction(t *testing.T) {
	want := nemesis.Schedule{
		{After: nemesis.Events{nemesis.Logged("sending (a )?snapshot")}, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.Trigger}}},
		{After: nemesis.Events{"5s", nemesis.InFunction("store.Compact", 3)}, For: time.Second, Times: 2, Fault: nemesis.Power{Targets: nemesis.Targets{Spec: nemesis.Trigger}}},
		{At: 3 * time.Second, For: time.Second, Fault: nemesis.Stall{Targets: nemesis.Targets{Spec: nemesis.All}, Function: "apply"}},
	}
	for _, steps := range []string{
		`after: {log: "sending (a )?snapshot"}, for: 1s, fault: kill, targets: trigger; ` +
			`after: [5s, {function: store.Compact, count: 3}], times: 2, for: 1s, fault: power, targets: trigger; ` +
			`at: 3s, for: 1s, fault: stall, targets: all, function: apply`,
		`after: {log: "sending (a )?snapshot"}, duration: 1, kill: trigger; ` +
			`after: [5s, function store.Compact count 3], times: 2, duration: 1s, fault: power, target: trigger; ` +
			`at: 3, for: 1s, fault: stall, nodes: all, function: apply`,
	} {
		got, err := readSteps(minuteOnFiveNodes(), steps)
		require.NoError(t, err)
		require.Equal(t, want, got)
		require.Equal(t, []string{"store.Compact", "apply"}, got.Functions())
	}
}

func TestEachSeedDrawsAnOperationFromARange(t *testing.T) {
	drawn := map[nemesis.Event]bool{}
	for seed := range uint64(40) {
		p := minuteOnFiveNodes()
		p.Seed = seed
		s, err := readSteps(p, "after: {function: put, count: 3-5}, for: 1s, fault: kill, targets: trigger")
		require.NoError(t, err)
		drawn[s[0].After[0]] = true
	}
	require.Equal(t, map[nemesis.Event]bool{nemesis.InFunction("put", 3): true, nemesis.InFunction("put", 4): true, nemesis.InFunction("put", 5): true}, drawn)
}

func TestMistakesInTriggersAreExplained(t *testing.T) {
	const kill = ", for: 1s, fault: kill, targets: trigger"
	for step, want := range map[string]string{
		"at: 1s" + kill:                                     "this step waits for neither",
		"after: new-leader" + kill:                          "this step waits for neither",
		`after: {log: "("}` + kill:                          "not a regular expression",
		`after: {log: ""}` + kill:                           "the pattern is empty",
		`after: {log: "a\nb"}` + kill:                       "matches within one line",
		`after: {log: [a]}` + kill:                          "log takes a text",
		`after: {log: a, count: 2}` + kill:                  "`count` belongs to a function",
		`after: {log: a, function: b}` + kill:               "either `log` or `function`",
		`after: {fn: b}` + kill:                             `no field "fn"`,
		`after: {function: "a count 3"}` + kill:             "not the name of a function",
		`after: {function: a, count: 0}` + kill:             "is not 1 to",
		`after: {function: a, count: 1.5}` + kill:           "is not 1 to",
		`after: {function: a, count: 5-3}` + kill:           "the smaller number first",
		`after: {function: a, count: 0-3}` + kill:           "the smaller number first",
		`after: {function: a, count: 1-3}, times: 2` + kill: "write a step for each time",
		`after: {log: a}` + kill + " of etcd":               "unknown node",
		"at: 1s, fault: heal, targets: trigger":             "a heal step has no trigger",
		"at: 1s, fault: stall, function: a, one-in: 10":     "omit `one-in`",
	} {
		_, err := readSteps(minuteOnFiveNodes(), step)
		require.ErrorContains(t, err, want, step)
		require.NotContains(t, err.Error(), "mistakes", step)

		_, err = nemesis.ReadSchedule(strings.NewReader("- {"+step+"}"), nemesis.Kinds())
		require.Error(t, err, step)
	}
}
