package simtest

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"senkei/harness"
	"senkei/internal/sim"
	"senkei/internal/sim/nodesweep"
	"senkei/internal/sim/simrecord"
	"senkei/internal/sim/simulation"
	"senkei/senkeitest"
)

// explainFailure returns the failure message for a failed run. It first shrinks the run to a smaller one that
// fails in the same way, and writes a report of the smaller run. It skips both steps if the run failed
// because the node is nondeterministic.
func explainFailure(t testing.TB, s *nodesweep.Sweep, f *nodesweep.Failure) string {
	if f.Err != nil {
		return f.Err.Error()
	}
	var b strings.Builder
	again := fmt.Sprintf("Again: SENKEI_SEEDS=%d go test -run '^%s$'", f.Seed, strings.ReplaceAll(t.Name(), "/", "$/^"))
	shrunk := s.Shrink(context.Background(), f)
	b.WriteString(nodesweep.Explain(f, shrunk))
	if f.Difference == nil {
		if dir, err := writeReport(t, s, shrunk.Plan, again); err != nil {
			fmt.Fprintf(&b, "No report could be left: %s\n", err)
		} else {
			fmt.Fprintf(&b, "Report with all messages: %s\n", filepath.Join(string(dir), "report.html"))
		}
	}
	b.WriteString(again)
	return b.String()
}

// writeReport reruns plan p with tracing on, and saves the results and an HTML report in a new artifact
// directory. The last argument tells the user how to repeat the run, and is saved too.
func writeReport(t testing.TB, s *nodesweep.Sweep, p simulation.Plan, again string) (harness.Dir, error) {
	path, err := senkeitest.Artifacts(t)
	if err != nil {
		return "", err
	}
	dir, o := harness.Dir(path), s.Options
	o.Trace = &sim.Trace{}
	outcome := simulation.Run(p, s.Workload, o)
	run := simrecord.Of(p, outcome, o.Trace)
	run.Test.Name = t.Name()
	run.Test.System = "a node of this test"
	run.Test.Replay = again
	run.Test.Started = time.Now().UTC()
	run.Test.Ended = run.Test.Started
	if err := run.Write(dir); err != nil {
		return dir, err
	}
	if outcome.Class == simulation.ClassUnknown {
		return dir, nil
	}
	_, err = harness.Judge(context.Background(), dir, s.Workload, harness.RunProperties(), o.Limits)
	return dir, err
}
