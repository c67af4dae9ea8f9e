package txn

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
)

// Event is the invocation or the completion of a transaction.
type Event struct {
	Line   int    // 1-based line in the history file; 0 if unknown
	Client string // runs one transaction at a time; if empty, each transaction is its own session
	// Lane, if set, is the ID of the transaction's session. By default, all transactions of one Client form a
	// session. Set Lane if a client has several sessions, such as one for each independent store. Client is
	// then used only for display.
	Lane    string
	Begins  bool
	Outcome Outcome // used only in a completion
	// Ops holds the transaction's reads and writes. An invocation lists the requests. A commit repeats them,
	// with the results of the reads filled in.
	//
	// For an abort or an unknown outcome, Ops is needed only if the history has no invocations.
	Ops []history.Micro
}

// A Builder builds a History from events. Either all transactions have invocations or none do. Without invocations, the
// real-time order is unknown, and History.Timed is false. The zero value is ready to use.
type Builder struct {
	// ZeroInitial declares that every key starts with the value 0.
	ZeroInitial bool
	// FractionAdded is the fraction of all events that have been added so far, from 0 to 1, or 0 if that is unknown. The
	// caller may update it between calls to Add. It is only a hint, which the Builder uses to estimate the final
	// size of its slices.
	FractionAdded float64

	h           History
	writeFunc   history.Func // Write or Append; empty until known
	invocations int          // number of invocations
	clients     map[string]*client
	keys        map[string]int32
	texts       map[history.Value]Value
	versions    versionTable
	keyStates   []keyState // by key
	ownAppends  []int32    // the current transaction's appends to the current key
}

// client is the state of one client.
type client struct {
	name             string
	session          int32 // -1 if its next transaction starts a new session
	open             bool
	invocationNumber int   // invocation order of its open transaction
	began            int32 // Txn.Began of its open transaction
	line             int   // line of that transaction's invocation
	request          []Op  // operations of its open transaction; reads have the version Nothing
}

// Add adds the next event. It keeps no reference to e's memory, so the caller may reuse the event. If the event is
// invalid, Add returns a *history.LineError, and the Builder must not be used again.
func (b *Builder) Add(e *Event) error {
	c := b.clientFor(cmp.Or(e.Lane, e.Client), e.Client)
	switch {
	case e.Begins && c.open:
		return history.NewLineError(e.Line, "process %s begins a transaction while its transaction of line %d is "+
			"open; if the client gave that up, end it with an event of type info, "+
			"else give each concurrent transaction a client of its own", c.name, c.line)
	case e.Begins && b.invocations == 0 && len(b.h.Txns) > 0:
		return history.NewLineError(e.Line, "process %s begins a transaction, but the earlier ones have only their "+
			"ends; add their invocations, or leave out all invocations", c.name)
	case e.Begins:
		b.invocations++
		c.open = true
		c.invocationNumber = b.invocations
		c.began = int32(len(b.h.Txns))
		c.line = e.Line
		return b.recordRequest(c, e)
	case !c.open && b.invocations > 0:
		return history.NewLineError(e.Line, "process %s ends a transaction that it did not begin; "+
			"add its invocation before this line, or take the whole file if this is a part of one", c.name)
	case !c.open:
		if err := b.recordRequest(c, e); err != nil {
			return err
		}
	}
	if e.Outcome == Committed {
		if err := b.checkMatchesRequest(c, e); err != nil {
			return err
		}
	}
	return b.finishTxn(c, e)
}

func (b *Builder) clientFor(id, name string) *client {
	c, known := b.clients[id]
	if !known {
		if b.clients == nil {
			b.clients = map[string]*client{}
		}
		c = &client{name: strings.Clone(name), session: -1}
		b.clients[strings.Clone(id)] = c
	}
	return c
}

// recordRequest stores the transaction's operations, e.Ops, in c.request in their compact form. The results
// of reads are left out.
func (b *Builder) recordRequest(c *client, e *Event) error {
	c.request = c.request[:0]
	for i := range e.Ops {
		m := &e.Ops[i]
		key := b.internKey(m.Key)
		if m.F == history.Read {
			c.request = append(c.request, OpOf(Read, key, Nothing))
			continue
		}
		if err := b.checkWriteFunc(m.F, e.Line); err != nil {
			return err
		}
		if m.F == history.Write && m.Value == history.Absent { // a delete
			c.request = append(c.request, OpOf(Write, key, b.internVersion(key, b.internValue(nullText))))
			continue
		}
		if m.Value == history.Absent || m.Value.IsList() {
			return history.NewLineError(e.Line, "a transaction has the %s of %s to %s; "+
				"write a value that is neither null nor a list", m.F, m.Value, history.ShowKey(m.Key))
		}
		c.request = append(c.request, OpOf(Write, key, b.internVersion(key, b.internValue(m.Value))))
	}
	return nil
}

// checkWriteFunc records whether keys are registers (Write) or lists (Append), and rejects a mix.
func (b *Builder) checkWriteFunc(f history.Func, line int) error {
	if b.writeFunc == "" {
		b.writeFunc = f
	}
	if b.writeFunc != f {
		return history.NewLineError(line, "this transaction works on %ss, but those before it on %ss; "+
			"check a history of both with --model store", objectNouns[f], objectNouns[b.writeFunc])
	}
	return nil
}

var objectNouns = map[history.Func]string{history.Write: "register", history.Append: "list"}

// checkMatchesRequest checks that the operations of a completion match those of its invocation.
func (b *Builder) checkMatchesRequest(c *client, e *Event) error {
	same := len(c.request) == len(e.Ops)
	for i := 0; same && i < len(e.Ops); i++ {
		m, asked := &e.Ops[i], c.request[i]
		same = b.h.Keys[asked.Key()] == m.Key
		if asked.Kind() == Read {
			same = same && m.F == history.Read
		} else {
			same = same && m.F == b.writeFunc &&
				b.h.Versions[asked.Version].Value == b.internValue(cmp.Or(m.Value, nullText))
		}
	}
	if !same {
		return history.NewLineError(e.Line, "process %s ends a transaction that differs from the one that it began on "+
			"line %d; make both the same", c.name, c.line)
	}
	return nil
}

// finishTxn appends a completed transaction to the history.
func (b *Builder) finishTxn(c *client, e *Event) error {
	if c.session < 0 {
		c.session = int32(len(b.h.Sessions))
		b.h.Sessions = append(b.h.Sessions, c.name)
	}
	id := int32(len(b.h.Txns))
	b.h.Txns = append(growToEstimate(b.h.Txns, b.FractionAdded), Txn{
		First: uint32(len(b.h.Ops)), Session: c.session, Began: c.began, Line: uint32(e.Line), Outcome: e.Outcome,
	})
	for i, op := range c.request {
		switch {
		case op.Kind() == Write:
			b.recordWriter(id, op)
		case e.Outcome != Committed:
			continue
		default:
			var err error
			op, err = b.resolveRead(id, op.Key(), e.Ops[i].Value, e.Line)
			if err != nil {
				return err
			}
		}
		b.h.Ops = append(growToEstimate(b.h.Ops, b.FractionAdded), op)
	}
	c.open = false
	if e.Outcome == Unknown || c.name == "" {
		c.session = -1
	}
	return nil
}

// recordWriter records transaction id as a writer of op's version.
func (b *Builder) recordWriter(id int32, op Op) {
	if b.writeFunc == history.Append {
		b.keyStates[op.Key()].lastAppender = id
	}
	v := &b.h.Versions[op.Version]
	mayCount := b.h.Txns[id].Outcome != Aborted
	switch {
	case v.Writer == Nobody:
		v.Writer = id
	case v.Writer == Several || !mayCount:
	case v.Writer == id && b.writeFunc == history.Write:
	case b.h.Txns[v.Writer].Outcome == Aborted:
		v.Writer = id
	default:
		v.Writer = Several
	}
}

// resolveRead returns the Op for a read of key in transaction id. found is the value that the read returned.
func (b *Builder) resolveRead(id, key int32, found history.Value, line int) (Op, error) {
	kind := b.writeFunc
	switch {
	case found.IsList() && !found.IsSet():
		kind = history.Append
	case found != history.Absent:
		kind = history.Write
	case kind != history.Append: // normalizeInitialReads corrects this if the keys turn out to be lists
		return OpOf(Read, key, Nothing), nil
	}
	if err := b.checkWriteFunc(kind, line); err != nil {
		return Op{}, err
	}
	if kind == history.Append {
		return OpOf(Read, key, b.readList(id, key, found)), nil
	}
	return OpOf(Read, key, b.internVersion(key, b.internValue(found))), nil
}

// History returns the finished history. Transactions that are still open have an unknown outcome.
func (b *Builder) History() (*History, error) {
	var open []*client
	for _, c := range b.clients {
		if c.open {
			open = append(open, c)
		}
	}
	slices.SortFunc(open, func(x, y *client) int { return cmp.Compare(x.invocationNumber, y.invocationNumber) })
	for _, c := range open {
		if err := b.finishTxn(c, &Event{Line: c.line, Outcome: Unknown}); err != nil {
			return nil, err
		}
	}
	b.h.Timed = b.invocations > 0
	b.h.zeroInitial = b.ZeroInitial
	b.h.Lists = b.writeFunc == history.Append
	if b.h.Lists {
		b.buildOrders()
	}
	b.normalizeInitialReads()
	b.resolveDeletes()
	h := b.h // a copy, so that the rest of the Builder can be garbage collected
	return &h, nil
}

// normalizeInitialReads sets Op.Version for reads that saw a key's initial state. For a register, that is
// [Nothing]. For a list it is 0, because a read of a list stores its length in Op.Version. With ZeroInitial,
// reading 0 from a register counts as seeing the initial state, if nobody wrote 0 to it.
//
// Call it after the last event, because it needs to know all the writes.
func (b *Builder) normalizeInitialReads() {
	for i, op := range b.h.Ops {
		switch {
		case op.Kind() == Write:
		case b.h.Lists:
			if op.Version == Nothing {
				b.h.Ops[i].Version = 0
			}
		case b.ZeroInitial && op.Version != Nothing:
			if v := b.h.Versions[op.Version]; v.Value == 0 && v.Writer == Nobody {
				b.h.Ops[i].Version = Nothing
			}
		}
	}
}

// resolveDeletes handles reads that found a register empty, if some transaction may have deleted that register.
// The register may have been empty because it had not been written yet, or because of the delete. The checker must
// not assume either one.
//
// We store a delete as a write of the value null. So resolveDeletes changes each such read to a read of null, and
// marks that value as having more than one possible source (see [Several]).
func (b *Builder) resolveDeletes() {
	deleted, hasDeletes := b.texts[nullText]
	if !hasDeletes || b.h.Lists {
		return
	}
	versions := map[int32]int32{} // by key
	for i, v := range b.h.Versions {
		hasLiveWriter := v.Writer >= 0 && b.h.Txns[v.Writer].Outcome != Aborted
		mayHaveHappened := v.Writer == Several || hasLiveWriter
		if v.Value == deleted && mayHaveHappened {
			versions[v.Key] = int32(i)
		}
	}
	for i, op := range b.h.Ops {
		if v, ok := versions[op.Key()]; ok && op.Kind() == Read && op.Version == Nothing {
			b.h.Ops[i].Version, b.h.Versions[v].Writer = v, Several
		}
	}
}

// growToEstimate reallocates a large, full slice to its estimated final size, and returns any other slice
// unchanged. progress is the fraction of the input consumed so far.
func growToEstimate[T any](s []T, progress float64) []T {
	const minLen = 1 << 16 // minimum length for an estimate
	if len(s) < cap(s) || len(s) < minLen || progress == 0 {
		return s
	}
	estimate := float64(len(s)) / progress
	return append(make([]T, 0, max(len(s)+len(s)/8, int(estimate+estimate/32))), s...)
}
