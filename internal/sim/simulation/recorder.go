package simulation

import (
	"time"

	"senkei/history"
)

// memoryRecorder is a loop.Recorder that keeps the history in memory. Its methods always return a nil error.
type memoryRecorder struct {
	*history.Builder
	givenUp int // faults that could not be injected
}

func (m *memoryRecorder) Invoke(p history.Process, n history.NodeID, in history.Input, now time.Duration) error {
	m.Builder.Invoke(p, n, in, now)
	return nil
}

func (m *memoryRecorder) Complete(
	p history.Process, out history.Output, outcome history.Outcome, errText string, now time.Duration,
) (history.Op, error) {
	return m.Builder.Complete(p, out, outcome, errText, now), nil
}

func (m *memoryRecorder) Begin(id int, _, _ string, now time.Duration) error {
	m.Builder.Begin(id, now)
	return nil
}

func (m *memoryRecorder) Inject(id int, kind, text string, _ any, failure error, now time.Duration) error {
	if failure != nil {
		m.givenUp++
		return nil
	}
	m.Builder.Inject(id, kind, text, now)
	return nil
}

func (m *memoryRecorder) Heal(id int, _, _ string, _ any, failure error, now time.Duration) error {
	if failure == nil {
		m.Builder.Heal(id, now)
	}
	return nil
}

func (m *memoryRecorder) Leader(n history.NodeID, term uint64, now time.Duration) error {
	m.Builder.Leader(n, term, now)
	return nil
}
