//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/internal/base/testscope"
)

func TestRunIsCheckedAfterAFullDisk(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can mount a small disk")
	}
	binary := builtSenkei(t)
	testscope.Enter(t)
	rng := seededRand(t)
	for range crashCount(t) {
		store, kib := t.TempDir(), 4+rng.IntN(500)
		if err := unix.Mount("tmpfs", store, "tmpfs", 0, fmt.Sprintf("size=%dk", kib)); err != nil {
			t.Skipf("no small disk can be mounted here: %v", err)
		}
		var out bytes.Buffer
		run := liveRun(binary, store)
		run.Stdout, run.Stderr = &out, &out
		err := run.Run()
		t.Logf("%d KiB: %v", kib, err)
		// The recorded history can be checked once the disk has room again.
		require.NoError(t, unix.Mount("tmpfs", store, "tmpfs", unix.MS_REMOUNT, "size=64m"))
		requireJudged(t, binary, store, fmt.Sprintf("%d KiB: %s", kib, out.String()))
		require.NoError(t, unix.Unmount(store, 0))
	}
}
