package pipeline

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/internal/base/output"
)

func TestAReportPastTheHardDeadlineIsNotWritten(t *testing.T) {
	r := checkText(t, event(0, "invoke", "read", "", "null")+event(0, "ok", "read", "", "null"), Request{})
	dir := t.TempDir()
	p := plan{Request: Request{Report: output.File{Path: filepath.Join(dir, "report.html")}, RenderReport: RenderReport}}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := parallel.WithTimeLimit(t.Context(), time.Second)
		defer cancel()
		time.Sleep(2 * time.Second)
		require.ErrorIs(t, p.writeReport(ctx, r), ErrUnreported)
	})
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestASpilledHistoryIsReadAgainOnlyIfItFits(t *testing.T) {
	read := event(0, "invoke", "read", "", "null") + event(0, "ok", "read", "", "1")
	path := filepath.Join(t.TempDir(), "history")
	require.NoError(t, os.WriteFile(path, []byte(strings.Repeat(read, 10)), 0o600))
	for memory, fits := range map[int64]bool{9 * heldBytesPerOp: false, 0: true} {
		p, err := Request{Read: ReadOptions{StreamAbove: 1}, Limits: checker.Limits{MemoryBytes: memory}}.plan()
		require.NoError(t, err)
		in, err := Read(t.Context(), path, p.Read)
		require.NoError(t, err)
		r := &Result{Input: in, Counts: in.Ops.Evidence.Counts}
		require.NoError(t, p.addDetails(t.Context(), r, p.spec.Property, checker.Verdict{Status: checker.Invalid}))
		require.Equal(t, fits, in.whole != nil)
		require.NoError(t, in.Close())
	}
}
