// Package workload defines Maelstrom's ten workloads. Each consists of the operations that clients perform,
// the messages that carry those operations, and the property that judges the history. To add a workload, add
// its constructor to table in workload.go.
//
// Maelstrom fixes the names of the workloads, message types and message fields. Histories use Senkei's own
// names for operations. For example, Maelstrom's "broadcast" is recorded as an add, and its "send" as an
// append.
package workload

import (
	"context"
	"fmt"
	"strings"
	"time"

	"senkei/checker/converge"
	"senkei/history"
	"senkei/internal/maelstrom/protocol"
	"senkei/workloads"
)

// Options are the settings that workloads use.
//
// They are stored in a run's maelstrom.json, so the JSON names must not change (see docs/compatibility.md).
type Options struct {
	Nodes        []history.NodeID `json:"nodes"`
	Rate         float64          `json:"rate"`   // requests a second, from all clients together; 0 sends none
	Settle       time.Duration    `json:"settle"` // the wait before the final reads
	Topology     string           `json:"topology"`
	KeyCount     int              `json:"key_count"` // keys in use at the same time, in kafka and transactions
	TxnLength    int              `json:"txn_length"`
	WritesPerKey int              `json:"writes_per_key"`
}

// convergence returns the options for the eventual-consistency checkers in package converge.
//
// The checkers require a read to see an update only if the update is older than their settling time. We set that
// time to half of o.Settle, which is how long the run waits before its final reads. Suppose that the run waits
// 10 s, and a slow update finishes 1 s into the wait. At the final reads, that update is only 9 s old. A settling
// time of 10 s would excuse a read that misses it, but one of 5 s does not.
func (o Options) convergence() converge.Options {
	return converge.Options{Settle: max(o.Settle/2, 1), Nodes: o.Nodes, Maelstrom: true}
}

// Workload extends workloads.Workload with the Maelstrom messages that carry its operations.
type Workload struct {
	workloads.Workload
	// Setup, if not nil, is a request that each node gets after init.
	Setup protocol.Fields
	// Timeout is how long a client waits for a reply, given the mean latency between servers.
	Timeout func(latency time.Duration) time.Duration
	// Perform carries out one operation. As with cluster.Client.Invoke, an error that wraps
	// cluster.ErrNoEffect means that the operation failed, and any other error leaves its outcome unknown.
	Perform func(ctx context.Context, s *Session, in history.Input) (history.Output, error)
	// Requests maps an operation to its Maelstrom message type, such as history.Append to "send". An
	// operation that is not listed uses its own name as the type.
	Requests map[history.Func]string
}

// RequestOf returns the message type that requests an operation of kind f.
func (w Workload) RequestOf(f history.Func) string {
	if name, ok := w.Requests[f]; ok {
		return name
	}
	return string(f)
}

// HasFinalReads reports whether the workload ends by reading from every node, once the replicas have had time to agree.
func (w Workload) HasFinalReads() bool {
	return w.Object == history.OnSet || w.Object == history.OnCounter || w.Object == history.OnLog
}

// The names of the workloads.
const (
	Echo          = "echo"
	UniqueIDs     = "unique-ids"
	Broadcast     = "broadcast"
	GSet          = "g-set"
	GCounter      = "g-counter"
	PNCounter     = "pn-counter"
	LinKV         = "lin-kv"
	Kafka         = "kafka"
	TxnListAppend = "txn-list-append"
	TxnRWRegister = "txn-rw-register"
)

var table = []struct {
	name string
	new  func(Options) Workload
}{
	{Echo, newEcho}, {UniqueIDs, newUniqueIDs}, {Broadcast, newBroadcast}, {GSet, newGSet},
	{GCounter, newGCounter}, {PNCounter, newPNCounter}, {LinKV, newLinKV}, {Kafka, newKafka},
	{TxnListAppend, newListAppend}, {TxnRWRegister, newRWRegister},
}

// Names returns the names of all workloads.
func Names() (names []string) {
	for _, entry := range table {
		names = append(names, entry.name)
	}
	return names
}

// usualTimeout is how long the clients of most workloads wait.
const usualTimeout = 5 * time.Second

// New returns the named workload.
func New(name string, o Options) (Workload, error) {
	if topologies[o.Topology] == nil {
		return Workload{}, fmt.Errorf("unknown topology %q; choose one of %s",
			o.Topology, strings.Join(Topologies(), ", "))
	}
	for _, entry := range table {
		if entry.name != name {
			continue
		}
		w := entry.new(o)
		w.Name = name
		if w.Timeout == nil {
			w.Timeout = func(time.Duration) time.Duration { return usualTimeout }
		}
		return w, nil
	}
	return Workload{}, fmt.Errorf("unknown workload %q; choose one of %s", name, strings.Join(Names(), ", "))
}
