package docker

import (
	"bytes"
	"context"
	"io"

	"senkei/harness/record/nodelog"
)

// This file saves the lines with which a program has crashed. If the program floods its log after a restart, Docker drops
// them before the run is over.

const (
	// crashSearchLines is how far back from an exit its cause is looked for. Docker may log a backlog of standard output
	// after the last line of standard error.
	crashSearchLines = "20000"
	crashBytesMax    = 64 << 10
)

// crashLines holds a program's first fatal line, and the lines that follow it. It takes one message of a log with each call
// of Write.
type crashLines struct {
	first []byte // nil until a fatal line has come
	all   []byte
}

func (l *crashLines) Write(message []byte) (int, error) {
	if l.first == nil && nodelog.IsFatal(string(message)) {
		l.first = bytes.Clone(message)
	}
	if l.first != nil && len(l.all) < crashBytesMax {
		l.all = append(l.all, message...)
	}
	return len(message), nil
}

// saveCrashLines searches the end of the log of a program that has exited. p.mu must be held.
func (c *Cluster) saveCrashLines(ctx context.Context, p *program) {
	if p.crashLines.first == nil {
		_ = c.copyLog(ctx, p.container, crashSearchLines, &p.crashLines) // the exit is reported without them too
	}
}

// restoreTo calls copyLog to write a log to w, and then adds the saved lines if that log lacks them.
func (l crashLines) restoreTo(w io.Writer, copyLog func(io.Writer) error) error {
	finder := &messageFinder{wanted: l.first}
	if err := copyLog(io.MultiWriter(w, finder)); err != nil || l.first == nil || finder.found {
		return err
	}

	_, err := io.WriteString(w, "\n"+nodelog.DroppedWords+" these earlier lines\n"+string(l.all))
	return err
}

// messageFinder is a writer that looks for one message of a log.
type messageFinder struct {
	wanted []byte
	found  bool
}

func (f *messageFinder) Write(message []byte) (int, error) {
	f.found = f.found || bytes.Equal(message, f.wanted)
	return len(message), nil
}
