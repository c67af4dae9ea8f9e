package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"senkei/checker/parallel"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/base/output"
)

// Stdin is the path that stands for standard input.
const Stdin = "-"

// source is a history file that can be read any number of times.
type source struct {
	name  string       // for messages
	path  string       // the file to read; for a pipe, its temporary copy
	spool *output.Temp // nil unless the history came from a pipe
}

// openSource opens a file, a named pipe or Stdin. It copies a pipe to a temporary file, so that later stages
// treat all sources alike.
func openSource(ctx context.Context, path string) (source, error) {
	if path == Stdin {
		const name = "standard input"
		stdin := os.Stdin
		if info, err := stdin.Stat(); err == nil && info.Mode()&os.ModeDevice != 0 {
			return source{}, &history.LineError{
				Path: name, Text: "this is a terminal or a device; pipe a history into the command, or name a file",
			}
		}
		return spool(ctx, name, func() (io.ReadCloser, error) { return io.NopCloser(stdin), nil })
	}
	if info, err := os.Stat(path); err == nil && info.Mode()&os.ModeNamedPipe != 0 {
		return spool(ctx, path, func() (io.ReadCloser, error) { return os.Open(path) })
	}
	return source{name: path, path: path}, nil // if this is not a history, the parser will say so
}

// spool copies a stream, such as a pipe, to a temporary file. It gives up when ctx ends, because opening or
// reading the stream may block forever.
func spool(ctx context.Context, name string, open func() (io.ReadCloser, error)) (source, error) {
	temp, err := output.CreateTemp(os.TempDir(), 0o600)
	if err != nil {
		return source{}, fmt.Errorf("copy %s: %w", name, err)
	}
	size, err := parallel.RunWithContext(ctx, func() (int64, error) {
		in, err := open()
		if err != nil {
			return 0, err
		}
		defer in.Close()
		out := io.MultiWriter(temp, progressWriter{parallel.GaugeOf(ctx)})
		return io.Copy(out, io.LimitReader(in, formats.UnendedMax+1))
	})
	if size > formats.UnendedMax {
		text := fmt.Sprintf("no end after %d GiB; write the history to a file, and name that", formats.UnendedMax>>30)
		err = &history.LineError{Path: name, Text: text}
	}
	if err := errors.Join(err, temp.Close()); err != nil {
		return source{}, errors.Join(err, temp.Remove())
	}
	return source{name: name, path: temp.Name(), spool: &temp}, nil
}

// progressWriter discards what is written to it, and adds the number of bytes to a progress gauge.
type progressWriter struct{ gauge *parallel.Gauge }

func (w progressWriter) Write(p []byte) (int, error) {
	w.gauge.Advance(len(p))
	return len(p), nil
}

// title is the name of the history in a report.
func (s source) title() string { return filepath.Base(s.name) }

// rename fixes the path in a parse error. A pipe is parsed from a temporary copy, but the error should name
// the pipe.
func (s source) rename(err error) error {
	if wrong, ok := errors.AsType[*history.LineError](err); ok && wrong.Path == s.path {
		wrong.Path = s.name
	}
	return err
}

func (s source) close() error {
	if s.spool == nil {
		return nil
	}
	return s.spool.Remove()
}
