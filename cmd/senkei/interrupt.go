package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"senkei/harness/cluster/owner"
	"senkei/harness/cluster/processes"
	"senkei/internal/output"
)

// This file handles Ctrl-C and SIGTERM for all commands. The first signal cancels the command's context, and
// the second ends the process.
//
// Always call output.Abandon before ending the process. Deferred calls will not run, so nothing else removes
// half-written output files.

const (
	// exitGrace is how long exitIfStuck gives an interrupted command to stop by itself. The clock starts once
	// nothing is left to clean up.
	exitGrace = 900 * time.Millisecond
	// cleanupPollInterval is how often exitIfStuck checks whether an interrupted command has finished
	// cleaning up.
	cleanupPollInterval = 50 * time.Millisecond
)

// notifyInterrupt returns a context that the first Ctrl-C or SIGTERM cancels, so that the command can clean
// up. A second signal ends the process at once. The caller must call the returned function when the command
// has finished.
func notifyInterrupt() (ctx context.Context, ended func() bool) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	return ctx, context.AfterFunc(ctx, func() {
		exitOnNextSignal()
		stop()
		exitIfStuck(os.Args)
	})
}

// exitOnNextSignal installs a handler for the next Ctrl-C. The handler removes the temporary files, and then ends the
// process as if the signal had not been caught.
func exitOnNextSignal() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		received := <-signals
		output.Abandon()
		signal.Reset(received)
		self, err := os.FindProcess(os.Getpid())
		if err != nil || self.Signal(received) != nil { // Windows cannot resend the signal
			os.Exit(exitUnknown)
		}
	}()
}

// exitIfStuck runs after the first Ctrl-C. It ends the process if the command does not stop by itself, for example
// because it is blocked in code that ignores the context. It first waits until no nodes or child processes are
// left to clean up, and then gives the command another exitGrace to stop.
func exitIfStuck(args []string) {
	// A worker, which is a child process that runs a share of the seeds or bugs, need not wait at all.
	if slices.Contains(args, "--worker") {
		output.Abandon()
		os.Exit(exitUnknown) // the parent process reports the interruption
	}
	isRun := len(args) > 1 && args[1] == "run"
	if isRun || needsCleanup() {
		fmt.Fprintln(os.Stderr,
			"\nsenkei: stopping. Another Ctrl-C stops at once; then remove what is left with `senkei heal`")
	} else {
		fmt.Fprintln(os.Stderr, "\nsenkei: stopping")
	}
	if isRun {
		// Never force `senkei run` to exit. After a Ctrl-C, it goes on to check the history recorded so far.
		return
	}
	for idleSince := time.Now(); time.Since(idleSince) < exitGrace; time.Sleep(cleanupPollInterval) {
		if needsCleanup() {
			idleSince = time.Now()
		}
	}
	output.Abandon()
	fmt.Fprintln(os.Stderr, "senkei: stopped; no file was left half-written")
	os.Exit(exitUnknown)
}

// needsCleanup reports whether this process still has something to clean up: a child process, or the
// temporary directory of a cluster or a build. Cleanup removes that directory last, so as long as it exists,
// cleanup has not finished.
func needsCleanup() bool {
	family, _ := processes.Family(os.Getpid()) // on error, assume there are no children
	dirs, _ := owner.Dirs()
	isOurs := func(d owner.Dir) bool { return d.Owner == owner.Self() && !d.Kept() }
	return len(family) > 1 || slices.ContainsFunc(dirs, isOurs)
}
