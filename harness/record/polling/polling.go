// Package polling defines the nodes' answers to a run's status polls, as observations.jsonl stores them, and finds the
// leaders in them.
package polling

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"senkei/harness/cluster"
)

// The checks tell Senkei's own stalls by these two times.
const (
	// Timeout is how long a status poll usually waits for an answer.
	Timeout = 400 * time.Millisecond
	// Pause is the usual time from the end of a status poll to the start of the next.
	Pause = 100 * time.Millisecond
)

// Observation is one node's answer to a status poll, and one line of observations.jsonl. A poll queries all nodes
// together, so the observations of one poll have the same start time (SentAt) and end time (ReceivedAt).
//
// Stored runs must stay readable, so the JSON names must not change (see docs/compatibility.md).
type Observation struct {
	SentAt     time.Duration `json:"asked"` // when the poll began, in nanoseconds since the run began
	ReceivedAt time.Duration `json:"told"`  // when the poll ended
	// Unresponsive is set if the node did not answer. Only Node is then set in Status.
	Unresponsive bool `json:"silent,omitempty"`
	// Counted is set if the store reports no terms. Term then only counts the leaders that the harness saw.
	Counted bool `json:"counted_term,omitempty"`
	cluster.Status
}

// StoreTerm returns the term that the node reported, or 0 if it reported none.
func (o Observation) StoreTerm() uint64 {
	if o.Counted {
		return 0
	}
	return o.Term
}

const (
	// observationsMax limits Decode to about a day's observations of nine nodes.
	observationsMax = 8_000_000
	lineBytesMax    = 64 << 10
)

// Decode reads observations, one JSON object per line. It tolerates a truncated last line, which a
// killed harness may leave behind.
func Decode(r io.Reader) ([]Observation, error) {
	var all []Observation
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, lineBytesMax)
	var broken error // the previous line's decoding error; a syntax error in the last line is ignored
	for n := 1; lines.Scan(); n++ {
		if broken != nil {
			return nil, broken
		}
		if len(all) == observationsMax {
			return nil, fmt.Errorf("line %d: more than %d observations: check a shorter run", n, observationsMax)
		}
		var o Observation
		if err := json.Unmarshal(lines.Bytes(), &o); err != nil {
			broken = fmt.Errorf("line %d: %w", n, err)
			continue
		}
		all = append(all, o)
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("read observations: %w", err)
	}
	var cut *json.SyntaxError
	if broken != nil && !errors.As(broken, &cut) {
		return nil, broken
	}
	return all, nil
}
