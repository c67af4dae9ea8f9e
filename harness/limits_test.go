//go:build unix

package harness

import (
	"context"
	"iter"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/workloads"
)

// stuckScanner calls a function in place of a scan.
type stuckScanner func()

func (stuckScanner) Name() string { return "stuck" }

func (s stuckScanner) Scan(iter.Seq2[string, []history.Op], []history.FaultInterval) checker.Verdict {
	s()
	return checker.Verdict{Status: checker.Valid}
}

// The stages in this test return only when the test ends, so a verdict shows that the limit was applied.
func TestLimitsHoldForEveryStageOfARun(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	stages := map[string]func(stuck func()) verdict.Options{
		"scan": func(stuck func()) verdict.Options {
			scan := func(Recorded) (checker.Property, error) { return checker.Scanned{Scanner: stuckScanner(stuck)}, nil }
			return verdict.Options{Properties: []RunProperty{scan}}
		},
		"further checks": func(stuck func()) verdict.Options {
			return verdict.Options{Checks: func(history.History) []checker.Verdict { stuck(); return nil }}
		},
	}
	store := &detachableFake{fake: newFake(), forgetsAt: forever}
	dir := drive(t, t.Context(), store, Test{Time: Duration(time.Second)}, Parts{}, nil)
	for name, options := range stages {
		t.Run(name+"/time", func(t *testing.T) {
			ctx, cancel := parallel.WithTimeLimit(t.Context(), 3*time.Second)
			defer cancel()
			r, err := verdict.Judge(ctx, dir, workloads.Register(), options(func() { <-t.Context().Done() }))
			require.NoError(t, err)
			require.Equal(t, "unknown", r.Verdict)
			require.Equal(t, checker.MoreTime, r.Checks.Remedy)
		})
		t.Run(name+"/memory", func(t *testing.T) {
			o := options(func() {
				held := make([]byte, 128<<20)
				<-t.Context().Done()
				runtime.KeepAlive(held)
			})
			o.Limits.MemoryBytes = 32 << 20
			r, err := verdict.Judge(context.Background(), dir, workloads.Register(), o)
			require.NoError(t, err)
			require.Equal(t, "unknown", r.Verdict)
			require.Equal(t, checker.MoreMemory, r.Checks.Remedy)
		})
	}
}

func TestLateReportIsAbandonedAndTheVerdictStands(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	store := &detachableFake{fake: newFake(), forgetsAt: forever}
	dir := drive(t, t.Context(), store, Test{Time: Duration(time.Second)}, Parts{}, nil)
	require.NoError(t, os.WriteFile(dir.Report(), []byte("an earlier verdict"), 0o600))
	require.NoError(t, syscall.Mkfifo(dir.Files().Trace(), 0o600))
	writer, err := os.OpenFile(dir.Files().Trace(), os.O_RDWR, 0) // the report waits for a trace until this closes
	require.NoError(t, err)
	defer writer.Close()

	ctx, cancel := parallel.WithTimeLimit(t.Context(), 3*time.Second)
	defer cancel()
	r, err := Judge(ctx, dir, workloads.Register(), nil, checker.Limits{})
	require.NoError(t, err)
	require.Equal(t, "valid", r.Verdict)
	require.Equal(t, []string{"The report was not written: the time ran out; raise --check-time."}, r.Notes)
	require.NoFileExists(t, dir.Report())
	stored, err := dir.ReadResult()
	require.NoError(t, err)
	require.Equal(t, r.Notes, stored.Notes)
	require.Empty(t, stored.Report)
}
