package workloads

import (
	"fmt"
	"math/rand/v2"
	"time"

	"senkei/history"
)

// Generator decides the clients' next request. It never blocks or sleeps, takes randomness only from the
// View, and is called from a single goroutine. A run on a simulated clock is therefore determined by its
// seed.
//
// If you change the number or the order of a generator's random draws, existing seeds produce different
// requests. Stored simulation plans are not affected, because they list their requests.
type Generator interface {
	// Next returns a request for one of the free clients, or reports that none is due yet or that
	// the generator is exhausted.
	Next(v View) Next
	// Done reports the completion of an operation that the generator requested. op.End is on the
	// same clock as View.Now.
	Done(op history.Op)
}

// View is the state of a run as Next sees it. It is read-only and valid only during the call.
type View struct {
	Now  time.Duration // since the run's clock began
	Free []Client      // idle clients, ordered by slot
	Rand *rand.Rand
	// NeedsWrite is set while the store is judged by whether it accepts a write. A generator should then not insist on
	// requests that a correct store may keep refusing.
	NeedsWrite bool
}

// Client describes one of a run's clients.
//
// Slot is the client's index, and never changes. Process is the number under which the history records its
// operations. It changes after each operation of unknown outcome. Node is where the client normally sends its
// requests.
type Client struct {
	Slot    int // the first client has slot 0
	Process history.Process
	Node    history.NodeID
}

// Status classifies the result of Generator.Next.
type Status uint8

const (
	// Pending means that no request is due yet. Call Generator.Next again at the time in the result's At
	// field, or when an operation completes, whichever comes first. If that field is zero, wait for a
	// completion.
	Pending Status = iota
	// Ready means that a request is due now. The result's Input field holds the request, and its Client field
	// says which client should send it.
	Ready
	// Exhausted means that there will never be another request.
	Exhausted
)

// String returns "pending", "ready" or "exhausted".
func (s Status) String() string {
	switch s {
	case Pending:
		return "pending"
	case Ready:
		return "ready"
	case Exhausted:
		return "exhausted"
	default:
		panic(fmt.Sprintf("workloads: status %d", uint8(s)))
	}
}

// Next is the result of Generator.Next.
type Next struct {
	Status Status
	Client Client        // set if Status is Ready; one of View.Free, possibly with a different Node
	Input  history.Input // set if Status is Ready
	At     time.Duration // set if Status is Pending
	// Fallback, if set, is a second node at which the client may repeat the operation, provided that the store applies a
	// repeated command only once.
	Fallback history.NodeID
}
