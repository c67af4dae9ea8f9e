package record

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/signature"
)

// migrate returns the test whose JSON has the given fields.
func migrate(t *testing.T, fields string) Record {
	test, err := DecodeTest(strings.NewReader("{" + fields + "}"))
	require.NoError(t, err)
	return test
}

func TestOnlyTheRulesThatBearOnARunDecideItsVersion(t *testing.T) {
	for fields, want := range map[string]int{
		`"runtime": "virtual", "workload": "register", "loop_version": 2, "seeded_timers": true, "shared_keys": true`: 2,
		`"runtime": "virtual", "workload": "register", "loop_version": 1, "seeded_timers": true, "shared_keys": true`: 1,
		`"runtime": "virtual", "workload": "register", "loop_version": 2, "shared_keys": true`:                        1,
		`"runtime": "virtual", "workload": "register", "loop_version": 2, "seeded_timers": true`:                      1,
		`"runtime": "virtual", "workload": "queue", "loop_version": 2, "seeded_timers": true`:                         2,
		`"runtime": "virtual", "workload": "register", "rules_version": 2`:                                            2,
		`"runtime": "sim", "workload": "queue", "loop_version": 2`:                                                    2,
		`"runtime": "sim", "workload": "register", "loop_version": 2`:                                                 1,
		`"runtime": "local", "workload": "queue"`:                                                                     2,
		`"runtime": "local", "workload": "register", "shared_keys": true`:                                             2,
		`"runtime": "local", "workload": "register", "promised": "causal"`:                                            2,
		`"runtime": "local", "workload": "register"`:                                                                  1,
	} {
		require.Equal(t, want, migrate(t, fields).RulesVersion, fields)
	}
}

func TestSharedKeysBearOnlyOnTheWorkloadsThatShareThem(t *testing.T) {
	for workload, want := range map[string]int{
		"register": 1, "versioned-register": 1, "delete": 1, "lasting-watch": 1, "watch": 2, "session": 2,
	} {
		fields := `"runtime": "sim", "loop_version": 2, "workload": "` + workload + `"`
		require.Equal(t, want, migrate(t, fields).RulesVersion, workload)
		require.Equal(t, 2, migrate(t, fields+`, "shared_keys": true`).RulesVersion, workload)
	}
}

func TestTheOrderOfScenesBearsOnlyOnSimulatedDefaultRuns(t *testing.T) {
	for fields, want := range map[string]bool{
		`"runtime": "virtual", "profile": "default", "rules_version": 3`: true,
		`"runtime": "virtual", "profile": "default", "rules_version": 2`: false,
		`"runtime": "virtual", "profile": "mixed", "rules_version": 2`:   true,
		`"runtime": "docker", "profile": "default", "rules_version": 2`:  true,
		`"runtime": "virtual", "profile": "mixed", "rules_version": 1`:   false,
		`"runtime": "virtual", "profile": "mixed", "rules_version": 4`:   false,
	} {
		test := migrate(t, fields)
		require.Equal(t, want, test.HasCurrentRules(test.RulesVersion), fields)
	}
}

func TestADialectMeansAWrittenSchedule(t *testing.T) {
	require.True(t, migrate(t, `"dialect": 2`).WrittenSchedule)
	require.False(t, migrate(t, ``).WrittenSchedule)
}

func TestABrokenRuleIsSignedAlikeFromItsFieldsAndFromAnOldText(t *testing.T) {
	old := migrate(t, `"broken": "no node panics: entry 7: torn (at 2.5s)"`)
	reworded := Record{Outcome: Outcome{
		Broken:     "reworded",
		BrokenRule: signature.NoPanics, BrokenMessage: "entry 7: torn", BrokenAt: Duration(2500 * time.Millisecond),
	}}

	failures := signature.OfRule(reworded.ViolatedRule(), nil)
	require.Equal(t, "no node panics: entry N: torn", failures.First().String())
	require.Equal(t, failures, signature.OfRule(old.ViolatedRule(), nil))
}

func TestStoredCommandsGetTheCurrentSpelling(t *testing.T) {
	for stored, want := range map[string]string{
		"senkei run --replay 'my  runs/1' --tries 3":          "senkei replay 'my  runs/1' --tries 3",
		"senkei run --store=out --replay=runs/1":              "senkei replay runs/1 --results=out",
		"senkei run store.yaml --runtime=virtual --time=5s":   "senkei run store.yaml --runtime=sim --time=5s",
		"senkei run --runtime=virtual --system=store.yaml":    "senkei run --runtime=sim --system=store.yaml",
		"senkei run --system node --runtime virtual --seed 1": "senkei run --system node --runtime sim --whole-program --seed 1",
		"cd 'a b' && senkei sim --stop-at-first":              "cd 'a b' && senkei sim --fail-fast",
		"senkei hunt --runtime=virtual --runtime=local":       "senkei hunt --runtime=sim --runtime=local",
		"senkei hunt --time 1m":                               "senkei hunt --budget 1m",
		"senkei run --set 'args=x --store y'":                 "senkei run --set 'args=x --store y'",
		"senkei maelstrom test --store a -- kv --store b":     "senkei maelstrom test --results a -- kv --store b",
		"go test  -run TestStore --store x":                   "go test  -run TestStore --store x",
	} {
		require.Equal(t, want, migrateCommand(stored))
	}
}
