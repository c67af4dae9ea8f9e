package local

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"senkei/harness/record/nodelog"
	"senkei/history"
	"senkei/internal/base/redact"
)

// A program appends to its log by itself, so that it can outlive this process. If the store has secrets, that file lies
// beside the nodes' data, and the run's directory gets a masked copy. So the run holds no secret even if Senkei is killed.

// logCopyInterval is well below the interval at which a run notes the sizes of its logs, and so dates their lines.
const logCopyInterval = 5 * time.Millisecond

// createLog prepares the log of a node's program, and returns the path to which the program must append.
func (c *Cluster) createLog(id history.NodeID, program string) (string, error) {
	name := string(id)
	if program != "" {
		name += "-" + program
	}
	saved := filepath.Join(c.logs, name+".log")
	if err := os.Remove(saved); err != nil && !errors.Is(err, os.ErrNotExist) { // left by an earlier run
		return "", err
	}
	if c.secrets == nil {
		return saved, nil
	}

	original := filepath.Join(c.dir.Path, name+".log")
	if err := os.WriteFile(original, nil, 0o600); err != nil {
		return "", err
	}
	file, err := os.Create(saved)
	if err != nil {
		return "", err
	}

	l := &logCopy{
		original: fileTail{path: original}, file: file, masked: c.secrets.NewLogWriter(file),
		stop: make(chan struct{}), done: make(chan error),
	}
	go func() { l.done <- l.follow() }()
	c.logCopies = append(c.logCopies, l)
	return original, nil
}

// closeLogCopies completes the masked copies of the logs. The originals must no longer be trimmed.
func (c *Cluster) closeLogCopies() error {
	var failed error
	for _, l := range c.logCopies {
		close(l.stop)
		err := <-l.done
		if err == nil && c.secrets.CanLearn() {
			err = l.copyAgain(c.secrets)
		}
		if err := errors.Join(err, l.masked.Flush(), l.file.Close()); err != nil {
			failed = errors.Join(failed, fmt.Errorf("save %s: %w", filepath.Base(l.original.path), err))
		}
	}
	c.logCopies = nil
	return failed
}

// A logCopy follows one log, and writes its masked copy.
type logCopy struct {
	original fileTail
	file     *os.File
	masked   *redact.LogWriter // writes to file

	stop chan struct{}
	done chan error // gets the result of follow
}

// follow copies the log until stop is closed. Trimming rewrites the end of a long log, so that part is copied last.
func (l *logCopy) follow() error {
	ticker := time.NewTicker(logCopyInterval)
	defer ticker.Stop()
	for {
		select {
		case <-l.stop:
			return l.original.copyUpTo(l.masked, wholeFile)
		case <-ticker.C:
			if err := l.original.copyUpTo(l.masked, nodelog.TrimmedFrom); err != nil {
				return err
			}
		}
	}
}

// copyAgain replaces the copy by a new one. A node may log a token before its answer tells us that it is one.
func (l *logCopy) copyAgain(secrets *redact.Redactor) error {
	if _, err := l.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err := l.file.Truncate(0); err != nil {
		return err
	}

	l.original.offset, l.masked = 0, secrets.NewLogWriter(l.file)
	return l.original.copyUpTo(l.masked, wholeFile)
}
