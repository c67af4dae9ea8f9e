// Package patroni tests the description of Patroni as a user would run it.
package patroni

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
)

func TestDescriptionIsShort(t *testing.T) {
	text, err := os.ReadFile("patroni.yaml")
	require.NoError(t, err)
	require.LessOrEqual(t, bytes.Count(text, []byte("\n")), 45)
	_, err = declared.ReadFile("patroni.yaml")
	require.NoError(t, err)
}

// outcome is what the test uses of a run's result.
type outcome struct {
	Verdict  string `json:"verdict"`
	Changes  int    `json:"leader_changes"`
	document string // the whole result
	progress string
}

// failOver cuts the primary off for the given number of seconds.
func failOver(senkei, dir, replication string, seconds int) (o outcome, err error) {
	schedule := filepath.Join(dir, replication+".yaml")
	step := fmt.Sprintf("- {at: 2s, for: %ds, fault: partition, targets: leader}\n", seconds)
	if err := os.WriteFile(schedule, []byte(step), 0o644); err != nil {
		return o, err
	}
	cmd := exec.Command(senkei, "run", "--system=patroni.yaml", "--set=replication="+replication, "--runtime=local",
		"--workload=set", "--clients=3", "--rate=20", "--schedule="+schedule, fmt.Sprintf("--time=%ds", seconds+3),
		"--results="+filepath.Join(dir, replication), "--json")
	var progress strings.Builder
	cmd.Stderr = &progress
	result, _ := cmd.Output() // the exit code repeats the verdict
	o.document, o.progress = string(result), progress.String()
	if err := json.Unmarshal(result, &o); err != nil {
		return o, fmt.Errorf("%w\n%s", err, o.progress)
	}
	return o, nil
}

func TestOnlyAsynchronousReplicationLosesWrites(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	for _, program := range []string{"patroni", "etcd"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
	if servers, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres"); len(servers) == 0 {
		t.Skip("postgresql is not installed")
	}
	dir := t.TempDir()
	senkei := testprogram.BuildIn(t, dir, "senkei/cmd/senkei")

	var outcomes [2]outcome
	var failures [2]error
	var running sync.WaitGroup
	for i, replication := range []string{"synchronous", "asynchronous"} {
		running.Go(func() {
			// On a busy machine the first partition may end before another node has taken over, or before that node
			// serves. Such a run shows nothing.
			for _, seconds := range []int{18, 60} {
				outcomes[i], failures[i] = failOver(senkei, dir, replication, seconds)
				if failures[i] != nil || outcomes[i].Changes > 0 && outcomes[i].Verdict != "unknown" {
					break
				}
			}
		})
	}
	running.Wait()
	require.Equal(t, [2]error{}, failures)
	control, lossy := outcomes[0], outcomes[1]
	require.Equal(t, "valid", control.Verdict, control.document)
	require.Equal(t, "invalid", lossy.Verdict, lossy.document)
	require.Contains(t, lossy.document, "With a quorum of etcd")

	primary := regexp.MustCompile(`partition: (pg\d) cut off`).FindStringSubmatch(lossy.document)
	loss := regexp.MustCompile(`(?s)to k\d+ on (\w+) was acknowledged, and .*?[wW]ith all faults healed,? [^"]*? on (\w+)`).
		FindStringSubmatch(lossy.document)
	require.NotNil(t, primary, lossy.document)
	require.NotNil(t, loss, lossy.document)
	require.Equal(t, primary[1], loss[1], "the old primary acknowledged the lost write")
	require.Regexp(t, `^pg\d$`, loss[2])
	require.NotEqual(t, primary[1], loss[2], "its successor lacks it")
}
