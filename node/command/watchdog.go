package command

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// This file makes sure that one signal ends the process. Any call may hang: on a disk, on a FIFO, or on a log that nobody
// reads. Such a call cannot be interrupted, so the process exits without it. That is as safe as a crash.

const (
	// startGrace is how long a signal waits for a node that has yet to serve. Such a node has nothing to finish.
	startGrace = time.Second
	// stopGrace is how long a signal waits for a clean stop, apart from the transfer of leadership. It exceeds the
	// server's own timeouts, whose errors say more. With the default flags, it ends before Docker's SIGKILL after 10 s.
	stopGrace = 8 * time.Second
)

// graceKey is the context key of an *atomic.Int64 that holds the time.Duration of [requireCleanStop], or 0.
type graceKey struct{}

// supervise returns the exit code of work, which must return soon after ctx ends. If it does not, supervise abandons it,
// and the caller must exit.
func supervise(ctx context.Context, stderr io.Writer, work func(context.Context) int) int {
	var grace atomic.Int64
	ended := make(chan int, 1)
	go func() { ended <- work(context.WithValue(ctx, graceKey{}, &grace)) }()
	select {
	case code := <-ended:
		return code
	case <-ctx.Done():
	}

	select {
	case code := <-ended:
		return code
	case <-time.After(startGrace):
	}
	limit := time.Duration(grace.Load())
	if limit == 0 {
		printLastLine(stderr, "stopped before it had finished starting")
		return 0
	}

	select {
	case code := <-ended:
		return code
	case <-time.After(limit - startGrace):
		printLastLine(stderr, fmt.Sprintf("did not stop within %v of the signal: its disk, --trace or log may hang", limit))
		return exitFailed
	}
}

// requireCleanStop tells [supervise] that work has begun which must be finished. A signal now waits for it as long as
// grace, and it is a failure if that is not enough.
func requireCleanStop(ctx context.Context, grace time.Duration) {
	if shared, ok := ctx.Value(graceKey{}).(*atomic.Int64); ok {
		shared.Store(int64(grace))
	}
}

// printLastLine gives the reason for an exit. It does not wait long, because stderr may be the thing that hangs.
func printLastLine(stderr io.Writer, reason string) {
	printed := make(chan struct{})
	go func() {
		fmt.Fprintln(stderr, "senkei-node:", reason)
		close(printed)
	}()
	select {
	case <-printed:
	case <-time.After(startGrace / 2):
	}
}
