package workload

import (
	"context"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"senkei/checker/converge"
	"senkei/history"
	"senkei/internal/maelstrom/protocol"
	"senkei/workloads"
)

// This file defines the kafka workload, in which clients append messages to logs and poll the logs from an
// offset.
//
// The message types and field names in performOnLog belong to Maelstrom's protocol, and must not change. The
// constants that tune the requests, such as assignedMax, are not part of the protocol.

func newKafka(o Options) Workload {
	return Workload{
		Workload: workloads.Workload{
			Object: history.OnLog, Functions: []history.Func{history.Append, history.Poll},
			Property: converge.Log(o.convergence()),
			Phases: func(workloads.Options) workloads.Phases {
				l := &logs{
					keys: newKeyPool(o), consumers: map[int]offsets{}, slots: map[history.Process]int{},
					ends: offsets{},
				}
				return o.phases(l, newFinalPolls(l, o))
			},
		},
		Requests: map[history.Func]string{history.Append: "send"},
		Perform:  performOnLog,
	}
}

// offsets maps the keys of logs to offsets.
type offsets map[string]int64

func (o offsets) value() history.Value {
	text, _ := json.Marshal(o) // it cannot fail, and it sorts the keys
	return history.Value(text)
}

// advance moves the read positions in o forward after a poll, and reports whether any moved. "last" holds the
// last offset that the poll returned for each key. If that is 5, the key's position becomes at least 6. Keys
// that are not in o are ignored.
func (o offsets) advance(last offsets) (moved bool) {
	for key, offset := range last {
		if at, ok := o[key]; ok && at <= offset {
			o[key], moved = offset+1, true
		}
	}
	return moved
}

// keysOf returns the keys of a poll's request, sorted.
func keysOf(request history.Value) (keys []string) {
	for name := range request.Entries() {
		key, _ := name.Text()
		keys = append(keys, key)
	}
	return keys
}

// lastOffsets returns the highest offset of each log in a poll's result. ok is false if the result does not map
// keys to lists of [offset, message].
func lastOffsets(result history.Value) (last offsets, ok bool) {
	last = offsets{}
	for name, entries := range result.Entries() {
		key, isText := name.Text()
		if !isText || !list.matches(entries) {
			return nil, false
		}
		for entry := range entries.Elements() {
			pair := slices.Collect(entry.Elements())
			if len(pair) != 2 || !history.IsWhole(pair[0]) {
				return nil, false
			}
			offset, _ := strconv.ParseInt(string(pair[0]), 10, 64)
			last[key] = max(last[key], offset)
		}
	}
	return last, result.IsMap()
}

var (
	messagesByKey = shape{"a map from keys to lists of [offset, message]", func(v history.Value) bool {
		_, ok := lastOffsets(v)
		return ok
	}}
	offsetsByKey = shape{"a map from keys to offsets", func(v history.Value) bool {
		for _, offset := range v.Entries() {
			if !history.IsWhole(offset) {
				return false
			}
		}
		return v.IsMap()
	}}
)

// performOnLog performs one operation of the kafka workload: an append (Maelstrom's "send") or a poll. To
// imitate a Kafka consumer, it makes up to two extra requests around a poll:
//
//   - Before the poll, it sends "list_committed_offsets" if the client is polling other keys than last time.
//   - After the poll, it sends "commit_offsets" if the poll returned any messages.
//
// The replies to these extra requests must be well-formed. As in Maelstrom, their content is not checked.
func performOnLog(ctx context.Context, s *Session, in history.Input) (history.Output, error) {
	if in.F == history.Append {
		return s.query(ctx, protocol.Fields{"type": "send", "key": in.Key, "msg": in.Value}, "offset", integer)
	}
	if keys := keysOf(in.Value); !slices.Equal(keys, s.assigned) {
		request := protocol.Fields{"type": "list_committed_offsets", "keys": keys}
		if _, err := s.query(ctx, request, "offsets", offsetsByKey); err != nil {
			return history.Output{}, err
		}
		s.assigned = keys
	}
	out, err := s.query(ctx, protocol.Fields{"type": "poll", "offsets": in.Value}, "msgs", messagesByKey)
	if err != nil {
		return out, err
	}
	if last, _ := lastOffsets(out.Value); len(last) > 0 {
		_, err = s.command(ctx, protocol.Fields{"type": "commit_offsets", "offsets": last})
	}
	return out, err
}

// logs generates the appends and polls of the kafka workload's main phase. It implements the source
// interface.
type logs struct {
	keys      *keyPool
	consumers map[int]offsets         // by Client.Slot: the next offset to poll in each assigned log
	slots     map[history.Process]int // the Client.Slot of each process that has a poll in flight
	ends      offsets                 // by key: one above the highest offset seen, or 0
}

// Each client is assigned a set of keys to poll, with at most assignedMax keys. Before each poll, the client
// gets a new random set with a probability of 1/reassignOdds.
const (
	assignedMax  = 4
	reassignOdds = 16
)

func (l *logs) next(rng *rand.Rand, c workloads.Client) history.Input {
	if rng.IntN(2) == 0 {
		number, message := l.keys.drawWrite(rng)
		key := integerKey(number)
		l.ends[key] = max(l.ends[key], 0)
		return history.Input{F: history.Append, Key: key, Value: message}
	}
	if old := l.consumers[c.Slot]; old == nil || rng.IntN(reassignOdds) == 0 {
		l.consumers[c.Slot] = offsets{}
		for range 1 + rng.IntN(assignedMax) {
			key := integerKey(l.keys.draw(rng).name)
			l.consumers[c.Slot][key] = old[key]
		}
	}
	l.slots[c.Process] = c.Slot
	return history.Input{F: history.Poll, Value: l.consumers[c.Slot].value()}
}

func (l *logs) done(op history.Op) {
	last := l.observe(op)
	if op.In.F == history.Poll {
		l.consumers[l.slots[op.Process]].advance(last)
		delete(l.slots, op.Process)
	}
}

// observe extracts offsets from the result of an append or a poll. For each log in the result, it returns the
// highest offset. It also updates l.ends, the known end of each log.
func (l *logs) observe(op history.Op) (last offsets) {
	switch {
	case op.Outcome != history.OK:
	case op.In.F == history.Append:
		offset, _ := strconv.ParseInt(string(op.Out.Value), 10, 64)
		last = offsets{op.In.Key: offset}
	default:
		last, _ = lastOffsets(op.Out.Value)
	}
	l.ends.advance(last)
	return last
}

// finalPolls generates the polls that end a run. It polls every log on every node, from offset 0 up to the
// highest offset that any client saw.
//
// A node may lag, so fruitless polls are retried. After the deadline, stricter rules apply:
//
//   - If a poll returns nothing new, the node is not asked for those logs again.
//   - If finalAttemptsMax polls of a node fail, the node is not polled again.
type finalPolls struct {
	logs     *logs
	patience time.Duration
	deadline time.Duration // 0 before the first call of Next
	keys     []string
	readers  []*nodeReader
}

// nodeReader holds the progress of the final polls on one node.
type nodeReader struct {
	node      history.NodeID
	positions offsets         // the next offset to poll in each log; absent until a poll of it succeeds
	abandoned map[string]bool // logs in which the node did not catch up by the deadline
	failures  int             // polls that failed after the deadline
	isOpen    bool
	notBefore time.Duration
}

const (
	keysPerFinalPoll = 16
	finalPollBackoff = 100 * time.Millisecond
)

func newFinalPolls(l *logs, o Options) *finalPolls {
	f := &finalPolls{logs: l, patience: o.Settle}
	for _, node := range o.Nodes {
		f.readers = append(f.readers, &nodeReader{node: node, positions: offsets{}, abandoned: map[string]bool{}})
	}
	return f
}

func (f *finalPolls) Next(v workloads.View) workloads.Next {
	if f.deadline == 0 {
		f.deadline, f.keys = v.Now+f.patience, slices.Sorted(maps.Keys(f.logs.ends))
	}
	next := workloads.Next{Status: workloads.Exhausted}
	for _, r := range f.readers {
		if r.isOpen {
			next.Status = workloads.Pending
			continue
		}
		wanted := f.nextPollOffsets(r)
		switch {
		case len(wanted) == 0:
		case v.Now < r.notBefore:
			next = workloads.Next{Status: workloads.Pending, At: r.notBefore}
		case len(v.Free) == 0:
			next.Status = workloads.Pending
		default:
			r.isOpen = true
			poll := history.Input{F: history.Poll, Value: wanted.value()}
			return workloads.Next{Status: workloads.Ready, Client: clientFor(v.Free, r.node), Input: poll}
		}
	}
	return next
}

// nextPollOffsets picks the logs for a node's next poll, and returns the offset from which to read each log.
// The result is empty if the node needs no more polls.
func (f *finalPolls) nextPollOffsets(r *nodeReader) offsets {
	wanted := offsets{}
	for _, key := range f.keys {
		if len(wanted) == keysPerFinalPoll || r.failures == finalAttemptsMax {
			break
		}
		at, wasAsked := r.positions[key]
		isComplete := wasAsked && at >= f.logs.ends[key]
		if !isComplete && !r.abandoned[key] {
			wanted[key] = at
		}
	}
	return wanted
}

// Done records the result of a poll. If the poll made no progress and the deadline has not passed, the node
// is polled again after a pause. See finalPolls for the rules that apply after the deadline.
func (f *finalPolls) Done(op history.Op) {
	r := f.readers[slices.IndexFunc(f.readers, func(r *nodeReader) bool { return r.node == op.Node })]
	r.isOpen = false
	asked := keysOf(op.In.Value)
	before := len(r.positions)
	if op.Outcome == history.OK {
		for _, key := range asked {
			r.positions[key] = max(r.positions[key], 0)
		}
	}
	moved := r.positions.advance(f.logs.observe(op))
	switch {
	case moved || len(r.positions) > before:
	case op.End < f.deadline:
		r.notBefore = op.End + finalPollBackoff
	case op.Outcome != history.OK:
		r.failures++
	default:
		for _, key := range asked {
			r.abandoned[key] = true
		}
	}
}
