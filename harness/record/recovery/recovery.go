// Package recovery defines the stored evidence on how a store came back from the faults. What worked before them must
// work after them:
//
//   - Every key with an acknowledged update is read.
//   - Each form of request that had an effect has one again, through each node that is known to share that work.
//   - Each watch delivers a final change.
//   - Every node starts, stays up and answers, and the replicas agree.
//
// The runner learns from the run's operations what worked, and its probe demands it again. It fills in a
// [Record] with whatever is missing, and package liveness decides the verdicts from that.
package recovery

import (
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// The kinds of the verdicts on a [Record]. They are stored in result.json.
const (
	// Exited means that a node exited on its own, or was down at the end.
	Exited checker.Kind = "node-exited"
	// Crashed means that a node logged a panic or another fatal error.
	Crashed checker.Kind = "node-crashed"
	// NoRestart means that a node could not be started again.
	NoRestart checker.Kind = "no-restart"
	// NoService means that the store never served again.
	NoService checker.Kind = "no-service"
	// ReadOnly means that the store served reads after the faults, but no write.
	ReadOnly checker.Kind = "read-only"
)

// Record holds the facts about a recovery that the history lacks. The zero value shows no failure. A Record is stored
// in test.json, so the JSON names must not change (see docs/compatibility.md). Times are in ns on the run's clock.
type Record struct {
	// Exits holds the first and the last exit of each node that exited on its own.
	Exits []cluster.ExitError `json:"exits,omitempty"`
	// Restarted lists the nodes of Exits that were started again, and were up in the end.
	Restarted []history.NodeID `json:"restarted,omitempty"`
	// Down lists the nodes that were not up when the run ended.
	Down []DownNode `json:"down,omitempty"`
	// Downtimes lists when nodes were starting or had exited, although no fault was in force on them.
	Downtimes []Downtime `json:"downtimes,omitempty"`
	// Writes is set if no update at all succeeded before the final reads, or none after them. In runs of earlier
	// releases, it may also record a success.
	Writes *WriteProbe `json:"writes,omitempty"`
	// Gaps lists what else worked before the faults, and did not work after them.
	Gaps []Gap `json:"gaps,omitempty"`
	// Unreliable is set if the store failed most requests throughout the run, so that Gaps may be chance.
	Unreliable bool `json:"unreliable,omitempty"`
	// Rereads is the period in which the final reads were repeated, because some keys had not been returned yet.
	Rereads history.Period `json:"rereads,omitzero"`
	// Unsettled describes each replica that had its time to agree with the others, and did not.
	Unsettled []string `json:"unsettled,omitempty"`
	// Faults counts the faults whose injection began.
	Faults int `json:"faults,omitempty"`
	// Unsurvivable describes the first of them that a correct store need not recover from.
	Unsurvivable string `json:"unsurvivable,omitempty"`
}

// DownNode is a node that was not up after the faults.
type DownNode struct {
	Node  history.NodeID `json:"node"`
	Start StartResult    `json:"start,omitempty"`
	// Tried is for how long the node had failed to start when the run gave up.
	Tried time.Duration `json:"tried,omitempty"`
}

// StartResult says what came of the attempts to start a node.
type StartResult string

const (
	Undecided    StartResult = ""        // the attempts were cut short, or failed for a reason of Senkei's
	Started      StartResult = "started" // it stayed up
	KeepsExiting StartResult = "exits"
	Hangs        StartResult = "hangs" // it runs, but does not become ready
)

// CannotStart reports whether the node has had all its time to start, in vain.
func (d DownNode) CannotStart() bool { return d.Start == KeepsExiting || d.Start == Hangs }

// Downtime is a period in which a node was not up.
type Downtime struct {
	Node history.NodeID `json:"node"`
	From time.Duration  `json:"from"`
	To   time.Duration  `json:"to"`
}

// WriteProbe is the result of the writes that a run tried after its final reads.
type WriteProbe struct {
	// Function is that of the writes that failed. It is empty in runs of earlier releases.
	Function history.Func `json:"function,omitempty"`
	// LastWrite is when the last such acknowledged write of the history ended, or 0 if there is none.
	LastWrite time.Duration `json:"last_write"`
	Succeeded bool          `json:"succeeded"`
	Failures  int           `json:"failures"`
	// Unclear is set if the last failure may not be the store's: it was not asked, or its answer was not understood.
	Unclear bool          `json:"unclear,omitempty"`
	Cause   string        `json:"cause,omitempty"` // quotes the last failure
	Until   time.Duration `json:"until"`
}

// FailuresMin is how often a start or a request must fail after the faults before the store is blamed. Time alone is not
// enough, because the whole machine may have been suspended.
const FailuresMin = 3

// exitRunes limits the quotation of an exit.
const exitRunes = 400

// AddExits records the exits that err, the error of Cluster.Close, reports.
func (r *Record) AddExits(err error) {
	switch err := err.(type) {
	case cluster.ExitError:
		if last := len(r.Exits) - 1; last > 0 && r.Exits[last-1].Node == err.Node && r.Exits[last].Node == err.Node {
			r.Exits = r.Exits[:last]
		}
		err.Text = textfmt.Truncate(err.Text, exitRunes)
		r.Exits = append(r.Exits, err)
	case interface{ Unwrap() error }:
		r.AddExits(err.Unwrap())
	case interface{ Unwrap() []error }:
		for _, joined := range err.Unwrap() {
			r.AddExits(joined)
		}
	}
}
