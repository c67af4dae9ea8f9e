package cli

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/output"
	"senkei/internal/run/runcommand"
)

// This file handles Ctrl-C, SIGTERM, a closed terminal (SIGHUP) and a closed output pipe for all commands. Each of
// them cancels the command's context, so that it heals its faults. A later Ctrl-C or SIGTERM ends the process.
//
// Always call output.Abandon before ending the process. Deferred calls will not run, so nothing else removes
// half-written output files.

const (
	// exitGrace is how long exitIfStuck gives an interrupted command to stop by itself. The clock starts once
	// nothing is left to clean up.
	exitGrace = 900 * time.Millisecond
	// signalEchoTime is how long further signals count as the same request as the first. A wrapper such as timeout(1)
	// signals its child, and then the child's whole process group.
	signalEchoTime = 500 * time.Millisecond
	// cleanupPollInterval is how often exitIfStuck checks whether an interrupted command has finished
	// cleaning up.
	cleanupPollInterval = 50 * time.Millisecond
)

// NotifyInterrupt returns a context that the first interruption cancels, so that the command can clean up. The caller
// must call the returned function when the command has finished.
func NotifyInterrupt() (ctx context.Context, ended func() bool) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	// These two stay caught, because they repeat without anyone asking for a quicker end.
	closings := make(chan os.Signal, 1)
	signal.Notify(closings, syscall.SIGPIPE)
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signal.Notify(closings, syscall.SIGHUP)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var first os.Signal
	go func() {
		first = awaitInterruption(signals, closings)
		cancel()
	}()
	return ctx, context.AfterFunc(ctx, func() {
		exitOnNextSignal(signals, first)
		exitIfStuck(os.Args, first)
	})
}

// DebuggerOwnsCtrlC is set while a debugger has the terminal. Ctrl-C then halts the debugged node, and not Senkei.
var DebuggerOwnsCtrlC atomic.Bool

// signalReceiver is set while another senkei carries out the command; see forwardSignals.
var signalReceiver atomic.Pointer[func(os.Signal) error]

// forwardSignals passes all requests to stop to send, until the returned function is called. The receiver then answers
// them as this process would, and this one says nothing. If send fails, this process takes the request itself.
func forwardSignals(send func(os.Signal) error) (stop func()) {
	signalReceiver.Store(&send)
	return func() { signalReceiver.Store(nil) }
}

// awaitInterruption returns the first signal that must stop the command.
func awaitInterruption(signals, closings <-chan os.Signal) os.Signal {
	for {
		var received os.Signal
		select {
		case received = <-signals:
		case received = <-closings:
		}

		switch send := signalReceiver.Load(); {
		case received == syscall.SIGPIPE && !terminal.IsOutputClosed(): // a write to a dead node raises it too
		case received == os.Interrupt && DebuggerOwnsCtrlC.Load():
		case send != nil && received != syscall.SIGPIPE && (*send)(received) == nil:
		default:
			return received
		}
	}
}

// exitOnNextSignal waits in the background for a second request to stop. It then removes the temporary files, and ends
// the process as if the signal had not been caught.
func exitOnNextSignal(signals <-chan os.Signal, first os.Signal) {
	go func() {
		received := awaitSecondRequest(signals, first)
		output.Abandon()
		signal.Reset(received)
		self, err := os.FindProcess(os.Getpid())
		if err != nil || self.Signal(received) != nil { // Windows cannot resend the signal
			os.Exit(ExitUnknown)
		}
	}()
}

// awaitSecondRequest returns the first Ctrl-C or SIGTERM that is no echo of the first request to stop. The channel must
// buffer only one signal.
func awaitSecondRequest(signals <-chan os.Signal, first os.Signal) os.Signal {
	if first == syscall.SIGHUP || first == syscall.SIGPIPE {
		<-signals // this is the first request, perhaps from a parent with the same output
	}

	time.Sleep(signalEchoTime)
	select {
	case <-signals:
	default:
	}
	return <-signals
}

// exitIfStuck runs after the first signal. It ends the process if the command does not stop by itself, for example
// because it is blocked in code that ignores the context. It first waits until no nodes, faults or child processes are
// left to clean up, and then gives the command another exitGrace to stop.
func exitIfStuck(args []string, first os.Signal) {
	// A worker, which is a child process that runs a share of the seeds or bugs, need not wait at all. But its
	// container would outlive it.
	if slices.Contains(args, "--worker") && !usesContainer.Load() {
		output.Abandon()
		os.Exit(ExitUnknown) // the parent process reports the interruption
	}
	isRun := len(args) > 1 && args[1] == "run"
	switch {
	case first == syscall.SIGPIPE:
		if !isRun && !runcommand.HasLeftovers() {
			output.Abandon()
			os.Exit(ExitOutputClosed)
		}
	case isRun || runcommand.HasLeftovers():
		fmt.Fprintln(os.Stderr,
			"\nsenkei: stopping. Another Ctrl-C stops at once; then remove what is left with `senkei heal`")
	default:
		fmt.Fprintln(os.Stderr, "\nsenkei: stopping")
	}
	if isRun {
		// Never force "senkei run" to exit. After a Ctrl-C, it goes on to check the history recorded so far.
		return
	}
	for idleSince := time.Now(); time.Since(idleSince) < exitGrace; time.Sleep(cleanupPollInterval) {
		if runcommand.HasLeftovers() {
			idleSince = time.Now()
		}
	}
	output.Abandon()
	fmt.Fprintln(os.Stderr, "senkei: stopped; no file was left half-written")
	os.Exit(ExitUnknown)
}
