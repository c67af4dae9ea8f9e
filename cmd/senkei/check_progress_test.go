//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/checker/parallel"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/dev/golden"
)

// openTerminal opens a pseudo-terminal of 80 columns. shown returns everything that was written to it.
func openTerminal(t *testing.T) (screen *os.File, shown func() string) {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no terminal can be had: %v", err)
	}
	require.NoError(t, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	n, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	screen, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|syscall.O_NOCTTY, 0)
	require.NoError(t, err)
	require.NoError(t, unix.IoctlSetWinsize(int(screen.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
	var text bytes.Buffer
	var reading sync.WaitGroup
	reading.Go(func() { _, _ = text.ReadFrom(master) }) // ends with an error when the screen is closed
	return screen, func() string {
		require.NoError(t, screen.Close())
		reading.Wait()
		return text.String()
	}
}

func TestCheckShowsProgressOnlyOnATerminal(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, syscall.Mkfifo("pipe", 0o644))
	screen, shown := openTerminal(t)
	var out bytes.Buffer
	ctx, interrupt := context.WithCancel(t.Context())
	time.AfterFunc(4*terminal.RedrawInterval, interrupt)
	require.Equal(t, cli.ExitUnknown, execute(ctx, []string{"check", "pipe", "--check-time", "1h"}, &out, screen))
	text := shown()
	progress, said, erased := strings.Cut(text, terminal.EraseSequence+"senkei: ")
	require.True(t, erased, "the line goes before anything else is said: %q", text)
	require.Contains(t, progress, terminal.EraseSequence+terminal.CheckProgressText(parallel.Progress{}, time.Hour))
	require.NotContains(t, progress, "\n")
	golden.Says(t, regexp.MustCompile("\x1b\\[[0-9;]*m|\r").ReplaceAllString(said, ""))
	require.Empty(t, out.String())

	var stderr bytes.Buffer
	ctx, interrupt = context.WithCancel(t.Context())
	time.AfterFunc(2*terminal.RedrawInterval, interrupt)
	require.Equal(t, cli.ExitUnknown, execute(ctx, []string{"check", "pipe"}, &out, &stderr))
	require.True(t, strings.HasPrefix(stderr.String(), "senkei: "), "%q", &stderr)
}

func TestGaugeTracksFileAndRunChecks(t *testing.T) {
	dir := t.TempDir()
	code, _, stderr := senkei("run", "--runtime", "sim", "--time", "2s", "--nemesis", "none", "--seed", "1", "--results",
		dir)
	require.Zero(t, code, stderr)
	run, err := filepath.EvalSymlinks(dir + "/latest")
	require.NoError(t, err)
	info, err := os.Stat(run + "/history.jsonl")
	require.NoError(t, err)
	for _, path := range []string{run, run + "/history.jsonl"} {
		gauge := &parallel.Gauge{}
		require.Zero(t, execute(parallel.WithGauge(t.Context(), gauge), []string{"check", path}, io.Discard, io.Discard))
		p := gauge.Progress()
		require.Equal(t, info.Size(), p.Size)
		require.Equal(t, p.Size, p.Read)
		require.Positive(t, p.Keys)
		require.Equal(t, p.Keys, p.Judged)
	}
}

func TestVerdictIsPrintedOnAFullDisk(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can mount a small disk")
	}
	store := t.TempDir()
	if err := unix.Mount("tmpfs", store, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("no small disk can be mounted here: %v", err)
	}
	defer func() { require.NoError(t, unix.Unmount(store, 0)) }()
	code, _, stderr := senkei("run", "--runtime", "sim", "--time", "2s", "--nemesis", "none", "--seed", "1", "--results",
		store)
	require.Zero(t, code, stderr)
	before, err := os.ReadFile(store + "/latest/result.json")
	require.NoError(t, err)
	filler, err := os.Create(store + "/filler")
	require.NoError(t, err)
	for block := make([]byte, 64<<10); err == nil; {
		_, err = filler.Write(block)
	}
	require.ErrorIs(t, err, unix.ENOSPC)
	require.NoError(t, filler.Close())
	code, stdout, stderr := senkei("check", store+"/latest")
	require.Zero(t, code, stderr)
	golden.Says(t, regexp.MustCompile("The disk [^:]*").FindString(stdout))
	require.NotContains(t, stdout, "Report:")
	after, err := os.ReadFile(store + "/latest/result.json")
	require.NoError(t, err)
	require.Equal(t, string(before), string(after))
	code, _, stderr = senkei("check", store+"/latest/history.jsonl", "--report", store+"/page.html")
	require.Equal(t, cli.ExitDiskFull, code, stderr)
	require.NoFileExists(t, store+"/page.html")
}

func TestJSONOfShrinkIsNotWrapped(t *testing.T) {
	screen, shown := openTerminal(t)
	require.NoError(t, unix.IoctlSetWinsize(int(screen.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 40}))

	// The seed fails because the checker has no time.
	args := []string{"shrink", "1", "--check-time=1ns", "--runs=1", "--json", "--results", t.TempDir()}
	var errs strings.Builder
	require.Zero(t, execute(t.Context(), args, screen, &errs), errs.String())

	text := shown()
	require.Regexp(t, `.{40} \w`, text, "no line is long enough to be wrapped")
	require.True(t, json.Valid([]byte(text)), text)
}
