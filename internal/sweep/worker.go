package sweep

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"

	"senkei/internal/base/child"
)

// This file runs part of a command's work in a senkei subprocess, so that a crash affects no other part. A
// worker takes its task from its arguments, and prints one JSON value per result.

// The exit codes of senkei that matter to the parent of a worker.
const (
	exitValid    = 0
	exitUnknown  = 2 // the highest code that is a verdict
	exitDiskFull = 253
	exitFailed   = 255
)

// RunWorker runs the senkei binary at the given path as a worker, and passes each result to onResult as it arrives.
// It returns the worker's exit code.
//
// If the error is nil, the worker printed at least one result, and its exit code stands for a verdict: 0 for
// valid, 1 for invalid or 2 for unknown.
func RunWorker[T any](ctx context.Context, path string, args []string, onResult func(T)) (code int, err error) {
	var stderr bytes.Buffer
	out, stdout := io.Pipe()
	command := exec.Command(path, args...)
	command.Stdout, command.Stderr = stdout, &stderr
	exited := make(chan error, 1)
	go func() {
		exited <- child.RunWorker(ctx, command)
		_ = stdout.Close()
	}()
	gotResult := false
	for results := json.NewDecoder(out); err == nil; {
		var result T
		if err = results.Decode(&result); err == nil {
			onResult(result)
			gotResult = true
		}
	}
	_, _ = io.Copy(io.Discard, out) // drain the pipe so that the worker does not block
	waitErr := <-exited
	if command.Process == nil {
		return exitFailed, waitErr
	}
	code = command.ProcessState.ExitCode()
	isVerdict := code >= exitValid && code <= exitUnknown
	if isVerdict && gotResult && errors.Is(err, io.EOF) {
		return code, nil
	}
	if strings.Contains(stderr.String(), "\ngoroutine ") {
		_, _ = os.Stderr.Write(stderr.Bytes()) // show the stack trace, which errorMessage omits
	}
	message := errorMessage(stderr.String(), cmp.Or(waitErr, err))
	if code == exitDiskFull {
		return code, DiskFullError(message)
	}
	return code, errors.New(message)
}

// DiskFullError is the message of a worker that found the disk full. It matches [syscall.ENOSPC], so that the parent
// exits with the same code.
type DiskFullError string

func (e DiskFullError) Error() string { return string(e) }
func (DiskFullError) Unwrap() error   { return syscall.ENOSPC }

// errorMessage extracts a worker's error message from its stderr, falling back to err.
func errorMessage(stderr string, err error) string {
	_, sentence, ok := strings.Cut("\n"+stderr, "\nsenkei: ")
	if ok {
		return firstLine(sentence)
	}
	return errors.Join(err, errors.New(firstLine(strings.TrimSpace(stderr)))).Error()
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

const (
	// gcPercent is the worker's GOGC setting. Go's minimum heap is 4 MB at GOGC=100, so 800 makes it 32 MB. A
	// worker has little live data, so its heap rarely grows beyond that.
	//
	// 32 MB is a compromise. A smaller heap would be collected more often, and a larger one would not fit in
	// the processor's cache.
	gcPercent = 800
	// memoryLimit is the worker's GOMEMLIMIT setting, in bytes. It protects a worker that has a lot of live
	// data. With gcPercent alone, the heap could grow to nine times the size of that data.
	memoryLimit = 256 << 20
)

// TuneRuntime tunes the Go runtime for a worker that has one core to itself.
func TuneRuntime() {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(gcPercent)
	debug.SetMemoryLimit(memoryLimit)
}
