package protocol

import (
	"fmt"
	"io"
	"sync/atomic"
)

// This file bounds the memory that answers take while they arrive, whatever their protocol and however many requests are
// open. An answer that is cut off is unclear: its operation may have taken effect, and the store may be serving.

const (
	// smallAnswerBytes is how much of each answer is free, so that long answers do not crowd out the others.
	smallAnswerBytes = 64 << 10
	// maxWireBytes limits one answer with its framing, which can outweigh the short rows of a table.
	maxWireBytes = 2 * MaxResponseBytes
	// maxArrivingBytes limits the unfinished answers of all connections together.
	maxArrivingBytes = 8 * MaxResponseBytes
)

var (
	errLongAnswer = &UnclearError{
		Why: reasonCutOff, Summary: fmt.Sprintf("it exceeds %d MiB", MaxResponseBytes>>20),
	}
	errManyLongAnswers = &UnclearError{
		Why: reasonCutOff, Summary: fmt.Sprintf("the unfinished answers exceed %d MiB", maxArrivingBytes>>20),
		Advice: "if answers are meant to be that long, lower --rate or --clients in `senkei run`",
	}
)

const reasonCutOff = "Senkei cut the answer off at its own limit"

// arrivingBytes is the sum of all answerMeters, without their free bytes.
var arrivingBytes atomic.Int64

// answerMeter counts the bytes of a connection's current answer. It never blocks, because that would change the order of
// events in stored simulations.
type answerMeter struct {
	bytes    atomic.Int64
	isClosed atomic.Bool
	cutOff   atomic.Pointer[UnclearError] // why it failed a read, which a library may not pass on
}

// read reads from r, and fails if that exceeds a limit.
func (m *answerMeter) read(r io.Reader, p []byte) (int, error) {
	n, err := r.Read(p)
	size := m.bytes.Add(int64(n))
	total := arrivingBytes.Add(chargeFor(size) - chargeFor(size-int64(n)))

	switch {
	case m.isClosed.Load(): // a library's goroutine was still reading
		m.reset()
	case size > maxWireBytes:
		m.cutOff.Store(errLongAnswer)
	case size > smallAnswerBytes && total > maxArrivingBytes:
		m.cutOff.Store(errManyLongAnswers)
	}
	if why := m.cutOff.Load(); why != nil {
		m.reset()
		return 0, why
	}
	return n, err
}

func chargeFor(size int64) int64 { return max(0, size-smallAnswerBytes) }

// reset ends the current answer.
func (m *answerMeter) reset() { arrivingBytes.Add(-chargeFor(m.bytes.Swap(0))) }

func (m *answerMeter) close() {
	m.isClosed.Store(true)
	m.reset()
}

// meteredReader adds the bytes of a reader to an answer.
type meteredReader struct {
	io.ReadCloser
	meter *answerMeter
}

func (r meteredReader) Read(p []byte) (int, error) { return r.meter.read(r.ReadCloser, p) }
