package sim

import (
	"fmt"
	"strconv"
	"time"

	"senkei/node/kv"
	"senkei/node/replica"
)

// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

// Visitors configures extra clients, called visitors, that fuzz the reference node. They exercise cases that
// ordinary workloads never reach, such as transactions that fail halfway, empty values, and leases that
// expire while held. They also switch servers in the middle of a watch or between retries.
//
// No consistency model covers these requests, so only package invariants checks their results. Visitors use
// their own keys, which start with "~". They stop when World.Settle heals the cluster.
//
// This struct is part of saved plans, such as failure.json, so its JSON names must not change (see
// docs/compatibility.md).
type Visitors struct {
	Count int           `json:"count"`
	Every time.Duration `json:"every"` // the mean time from one request to the next
	// Sessions makes each fuzz client number its commands, so that servers can recognize a retry. The numbers
	// count up within a session, and the client starts a new session after every fuzzSessionCommands commands.
	Sessions bool `json:"sessions,omitempty"`
	// Operator enables a simulated careless administrator, who sends ill-timed and invalid requests. Its
	// value is the mean interval between the administrator's actions. Zero disables the administrator.
	Operator time.Duration `json:"operator,omitempty"`
}

// A fuzzClient sends random requests to Senkei's own Raft implementation, to reach cases that the ordinary
// workload misses. Options.Visitors configures these clients.
type fuzzClient struct {
	w               *World
	program         *referenceProgram
	number          int
	requests        uint64 // number of requests so far
	slot            int    // index in World.slots of the node that it sends requests to
	watchedRevision uint64 // the revision from which the next watch resumes
	key             string // the key that it wrote last
	writeRevision   uint64 // the revision of that write
	command         kv.Command
	session         int
	seq             uint64
	open            bool // the outcome of the latest command is unknown
}

const (
	fuzzKeys = 4
	// fuzzSessionCommands is the maximum number of commands that a fuzz client sends in one session.
	fuzzSessionCommands = 4
)

// startFuzzClients starts the clients that send random requests. If v.Operator is set, it also starts a
// simulated administrator, who sends ill-timed and invalid requests. It does nothing if the servers run a
// user's code instead of Senkei's own Raft implementation.
func (w *World) startFuzzClients(v Visitors) {
	program, is := w.program.(*referenceProgram)
	if !is {
		return
	}
	for i := range v.Count {
		one := &fuzzClient{w: w, program: program, number: i, slot: i % len(w.slots)}
		d := one.newRNG()
		w.Call(d.between(0, v.Every), one.sendRequest)
	}
	if v.Operator > 0 {
		w.Call(v.Operator, (&operator{w: w}).run)
	}
}

func (f *fuzzClient) newRNG() rng {
	return rng(draw(f.w.seed, drawFuzzClient, uint64(f.number), 0, f.requests))
}

// sendRequest sends one random request and schedules the next. It does not wait for the reply.
func (f *fuzzClient) sendRequest() {
	w := f.w
	if w.availability.settled {
		return
	}
	f.requests++
	d := f.newRNG()
	w.Call(w.now+d.between(0, 2*w.opts.Visitors.Every), f.sendRequest)
	if d.chance(3000) {
		f.slot = d.below(len(w.slots))
	}
	s := w.slots[f.slot].server
	if s.process == nil {
		f.slot = (f.slot + 1) % len(w.slots)
		return
	}
	r := replica.Request{Forward: !d.chance(500)}
	nth := f.requests
	answer := func(reply) {}
	switch n := d.below(10); {
	case n < 2:
		r.Read = &replica.Read{Query: f.drawQuery(&d), Consistency: replica.Consistency(d.below(3))}
	case n < 4:
		r.Watch = &kv.Watch{Query: f.drawQuery(&d), After: f.watchedRevision}
		answer = func(a reply) {
			if a.err == nil {
				f.watchedRevision = a.result.Revision
			} else if a.err.Code == replica.Compacted {
				f.watchedRevision = s.status.Applied
			}
			f.slot = (f.slot + 1) % len(w.slots) // resume at another server, which may be behind
		}
	default:
		r.Command = f.nextCommand(&d)
		answer = func(a reply) { f.handleWriteReply(nth, r.Command, a) }
	}
	w.deliverRequest(s, &referenceRequest{program: f.program, request: r, floor: f.program.checker.Floor()}, answer)
}

// nextCommand returns the command to send next, which is normally a new random one. However, if sessions are
// enabled and the previous command's outcome is unknown, it returns the previous command again 70% of the
// time, as a retry.
func (f *fuzzClient) nextCommand(d *rng) kv.Command {
	if f.open && f.seq > 0 && d.chance(7000) {
		return f.command
	}
	c := f.drawCommand(d)
	if f.w.opts.Visitors.Sessions {
		if f.seq == 0 || f.seq >= fuzzSessionCommands {
			f.session, f.seq = f.session+1, 0
		}
		f.seq++
		c.Client, c.Seq = fmt.Sprintf("v%d.%d", f.number, f.session), f.seq
	}
	f.command, f.open = c, true
	return c
}

func (f *fuzzClient) handleWriteReply(nth uint64, c kv.Command, a reply) {
	if a.err != nil {
		return
	}
	if revision := a.result.Revision; revision > 0 && c.Key != "" {
		f.key, f.writeRevision = c.Key, revision
	}
	if nth == f.requests {
		f.open = false
	}
}

func drawKey(d *rng) string { return "~" + strconv.Itoa(d.below(fuzzKeys)) }

func (f *fuzzClient) drawQuery(d *rng) kv.Query {
	if d.chance(5000) {
		return kv.Query{Key: drawKey(d)}
	}
	q := kv.Prefix("~")
	if d.chance(5000) { // a range that ends at a key
		q.Key, q.End = "~0", drawKey(d)
	}
	q.Limit = d.below(fuzzKeys)
	if q.Limit == 1 { // an unbounded range
		q.End = ""
	}
	return q
}

// drawValue returns a random value to store under a key. The candidates are edge cases: the empty string,
// "1", the largest and the smallest int64, and a string that is not a number.
func drawValue(d *rng) string {
	return []string{"", "", "1", "9223372036854775807", "-9223372036854775808", "x"}[d.below(6)]
}

// drawCommand draws a command of any kind.
func (f *fuzzClient) drawCommand(d *rng) kv.Command {
	c := kv.Command{Op: kv.Op(1 + d.below(int(kv.Renew))), Key: drawKey(d)}
	switch c.Op {
	case kv.Put, kv.CompareAndSet:
		c.Value = drawValue(d)
		if d.chance(4000) {
			c.Lease = uint32(d.between(1, 4*f.w.opts.Replica.ElectionTimeout) / time.Millisecond)
		}
		if c.Op == kv.Put {
			break
		}
		c.ExpectAbsent = d.chance(5000)
		if !c.ExpectAbsent {
			c.Expect = drawValue(d)
		}
	case kv.Append:
		c.Value = drawValue(d)
	case kv.Increment:
		c.Delta = int64(d.below(3) - 1)
	case kv.Transact:
		c.Key, c.Txn = "", f.drawTxn(d)
	case kv.Renew:
		if f.writeRevision == 0 {
			return kv.Command{Op: kv.Delete, Key: c.Key}
		}
		c.Key, c.Revision = f.key, f.writeRevision
	}
	return c
}

func (f *fuzzClient) drawTxn(d *rng) *kv.Txn {
	t := &kv.Txn{}
	for range d.below(3) {
		c := kv.Compare{Key: drawKey(d), Target: kv.Target(1 + d.below(3)), Relation: kv.Relation(1 + d.below(4))}
		switch c.Target {
		case kv.Value:
			c.Value = drawValue(d)
		case kv.Revision:
			c.Revision = f.writeRevision
		case kv.Exists:
			c.Relation = kv.Relation(1 + d.below(2))
		}
		t.Compares = append(t.Compares, c)
	}
	operations := func() (ops []kv.TxnOp) {
		for range 1 + d.below(4) {
			op := kv.TxnOp{Key: drawKey(d)}
			switch d.below(5) {
			case 0:
				q := f.drawQuery(d)
				op = kv.TxnOp{Query: &q}
			case 1:
				op.Op = kv.Delete
			case 2:
				op.Op, op.Value = kv.Put, drawValue(d)
			case 3:
				op.Op, op.Value = kv.Append, drawValue(d)
			default: // fails on a non-number and on overflow
				op.Op, op.Delta = kv.Increment, int64(d.below(3)-1)
			}
			ops = append(ops, op)
		}
		return ops
	}
	t.Then, t.Else = operations(), operations()
	return t
}
