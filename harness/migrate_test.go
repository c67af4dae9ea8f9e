package harness

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

// migrate returns the test whose JSON has the given fields.
func migrate(t *testing.T, fields string) Test {
	var stored StoredTest
	require.NoError(t, json.Unmarshal([]byte("{"+fields+"}"), &stored))
	return stored.Migrate()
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

func TestADialectMeansAWrittenSchedule(t *testing.T) {
	require.True(t, migrate(t, `"dialect": 2`).WrittenSchedule)
	require.False(t, migrate(t, ``).WrittenSchedule)
}
