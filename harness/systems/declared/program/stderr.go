package program

import (
	"bytes"
	"os"
	"sync"

	"senkei/internal/base/child"
	"senkei/internal/base/redact"
)

// maxStderrBytes limits the size of the file that collects the stderr of client programs.
const maxStderrBytes = 1 << 20

// StderrLog appends the stderr of all client programs to one size-limited file.
type StderrLog struct {
	mu        sync.Mutex
	path      string
	remaining int
}

// NewStderrLog returns a log that creates the file at path on the first write. If path is empty, it writes nothing.
func NewStderrLog(path string) *StderrLog { return &StderrLog{path: path, remaining: maxStderrBytes} }

func (s *StderrLog) add(text []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.path == "" || s.remaining <= 0 {
		return
	}
	file, err := os.OpenFile(s.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return // losing diagnostics must not fail the run
	}
	defer file.Close()
	kept := text[:min(len(text), s.remaining)]
	s.remaining -= len(kept)
	if s.remaining == 0 {
		kept = append(bytes.Clone(kept), "\n(The rest is left out.)\n"...)
	}
	_, _ = file.Write(kept)
}

// stderrWriter is the stderr of one client program.
type stderrWriter struct {
	log     *StderrLog
	secrets *redact.Redactor
	tail    child.Tail

	mu      sync.Mutex
	pending string // output that is held back, because it may be the start of a secret
}

// Write records the program's output, with secrets masked. It never fails.
func (w *stderrWriter) Write(output []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	masked, rest := w.secrets.Stream(w.pending + string(output))
	w.pending = rest
	w.record([]byte(masked))
	return len(output), nil
}

// flush records any output that Write held back because it might have been the start of a secret. It must be
// called only after the program has ended.
func (w *stderrWriter) flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pending != "" {
		w.record([]byte(w.secrets.Flush(w.pending)))
		w.pending = ""
	}
}

// record appends text to the shared log file, and to w.tail, which keeps the most recent output. Secrets in
// the text must already be masked. w.mu must be held.
func (w *stderrWriter) record(text []byte) {
	w.log.add(text)
	_, _ = w.tail.Write(text)
}
