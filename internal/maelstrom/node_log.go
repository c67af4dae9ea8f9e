package maelstrom

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/redact"
)

// logBytesMax limits the total size of the nodes' logs, and each node gets an equal share. If a log outgrows
// its share, its middle is dropped. The log keeps its beginning, and at least logTailBytes bytes of its end.
const (
	logBytesMax  = 256 << 20
	logTailBytes = 64 << 10
)

// nodeLog holds a node's standard error. It is safe for concurrent use.
type nodeLog struct {
	onLine func(line string) // may be nil

	mu        sync.Mutex
	file      *os.File
	err       error // the first error from creating or writing the file
	bytesLeft int
	unwritten int    // bytes that did not fit
	tail      []byte // the newest bytes
}

func logPath(dir harness.Dir, id history.NodeID) string {
	return filepath.Join(dir.NodeLogs(), string(id)+".log")
}

// lastLogLine returns the last line of a node's stored log, made safe for a terminal. It returns "" if the log is
// empty or unreadable.
func lastLogLine(dir harness.Dir, id history.NodeID) string {
	file, err := os.Open(logPath(dir, id))
	if err != nil {
		return ""
	}
	defer file.Close()
	_, _ = file.Seek(-logTailBytes, io.SeekEnd) // fails for a shorter log, which is then read whole
	tail, _ := io.ReadAll(file)
	tail = bytes.TrimSpace(tail)
	return strings.TrimSpace(quoteLine(tail[bytes.LastIndexByte(tail, '\n')+1:]))
}

func newNodeLog(dir harness.Dir, id history.NodeID, nodes int, onLine func(history.NodeID, string)) *nodeLog {
	l := &nodeLog{bytesLeft: logBytesMax / nodes}
	l.file, l.err = os.Create(logPath(dir, id))
	if onLine != nil {
		l.onLine = func(line string) { onLine(id, line) }
	}
	return l
}

// copyFrom reads r to its end, and masks the secrets in it. It never stops early, because a node blocks when nobody reads
// its log.
func (l *nodeLog) copyFrom(r io.Reader, secrets *redact.Redactor) {
	masked := secrets.NewLogWriter(&logWriter{log: l})
	_, _ = io.Copy(masked, r) // only reading can fail, which ends the output
	_ = masked.Flush()
}

// logWriter adds the output of one incarnation to a log. It never fails.
type logWriter struct {
	log     *nodeLog
	partial []byte // an unfinished line that onLine has not received yet
}

func (w *logWriter) Write(text []byte) (int, error) {
	w.log.add(text)
	if w.log.onLine != nil {
		w.partial = w.log.showLines(append(w.partial, text...))
	}
	return len(text), nil
}

// showLines passes each complete line of the text to l.onLine, and returns the unfinished last line. A very
// long line is passed on before it is complete, so it arrives in several pieces.
func (l *nodeLog) showLines(text []byte) (rest []byte) {
	for {
		line, after, found := bytes.Cut(text, []byte("\n"))
		if !found && len(line) < logTailBytes {
			return line
		}
		l.onLine(string(line))
		text = after
	}
}

func (l *nodeLog) add(text []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.tail) > 2*logTailBytes {
		l.tail = append(l.tail[:0], l.tail[len(l.tail)-logTailBytes:]...)
	}
	l.tail = append(l.tail, text...)
	fits := min(len(text), l.bytesLeft)
	l.bytesLeft -= fits
	l.unwritten += len(text) - fits
	if l.err == nil && fits > 0 {
		_, l.err = l.file.Write(text[:fits])
	}
}

// lastLines returns up to count lines from the end of the log, each formatted by quoteLine.
func (l *nodeLog) lastLines(count int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	lines := bytes.Split(bytes.TrimSpace(l.tail), []byte("\n"))
	var quoted []string
	for _, line := range lines[max(0, len(lines)-count):] {
		quoted = append(quoted, quoteLine(bytes.ReplaceAll(bytes.TrimRight(line, "\r"), []byte("\t"), []byte("    "))))
	}
	return strings.Join(quoted, "\n")
}

// close closes the log file. If the file reached its size limit, the newest output is still only in memory,
// so close writes that out first.
func (l *nodeLog) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil && l.unwritten > 0 {
		end := l.tail[max(0, len(l.tail)-l.unwritten):]
		if omitted := l.unwritten - len(end); omitted > 0 {
			end = fmt.Appendf(nil, "\nsenkei: the log is too long, so %d bytes are left out here\n%s", omitted, end)
		}
		_, l.err = l.file.Write(end)
	}
	return errors.Join(l.err, l.file.Close())
}
