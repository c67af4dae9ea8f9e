package pebble

import (
	"fmt"
	"log/slog"
	"sync"
)

// The failure type remembers the first disk error, and makes every later operation fail.
//
// Continuing would be unsafe. The disk's content after a failed fsync is unknown, and a retry can report
// success for data that is gone (Rebello et al., "Can Applications Recover from fsync Failures?", USENIX ATC
// 2020).
type failure struct {
	dir    string
	logger *slog.Logger
	first  chan error // delivers the first failure, once

	mu  sync.Mutex
	err error
}

func newFailure(dir string, logger *slog.Logger) *failure {
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	return &failure{dir: dir, logger: logger, first: make(chan error, 1)}
}

// report records a failure. It logs the first one at once, because the disk may hang before any caller sees
// the error.
func (f *failure) report(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return
	}
	f.logger.Error("disk failed", "dir", f.dir, "err", err)
	f.err = fmt.Errorf("storage in %s: %w", f.dir, err)
	f.first <- f.err
}

func (f *failure) get() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// guard runs action, unless the disk has already failed. It returns the store's first failure, whether that
// came from the action or from background work.
func (f *failure) guard(action func() error) error {
	if err := f.get(); err != nil {
		return err
	}
	if err := action(); err != nil {
		f.report(err)
	}
	// A nil result does not prove success, because Pebble does not learn of failed writes (see watchedFS).
	return f.get()
}

// Infof discards Pebble's informational messages.
func (f *failure) Infof(string, ...any) {}

// Errorf logs Pebble's errors.
func (f *failure) Errorf(format string, args ...any) {
	f.logger.Error("pebble: " + fmt.Sprintf(format, args...))
}

// Fatalf records an unrecoverable Pebble error. Pebble expects the process to exit here. Instead, the
// error is delivered through Store.Failed.
func (f *failure) Fatalf(format string, args ...any) { f.report(fmt.Errorf(format, args...)) }
