package table

import (
	"slices"

	"senkei/history"
	"senkei/history/instant"
)

// sequencer splits each operation into an invocation and a completion, and passes these events to the Assembler
// in order. The order comes from the times, or from the columns "first" and "last" if the table has them. Rows
// may be in any order, so the sequencer normally buffers all operations until the end of the file.
//
// When streaming (Options.Each is set), it buffers only a sliding window of rows, and emits older events as it
// goes. That can turn out to be premature, for example if a later row starts before an event that was already
// emitted. The sequencer then returns history.ErrNotStreamed, and the file must be read again without
// streaming.
type sequencer struct {
	assembler    *history.Assembler
	clock        clock
	hasPositions bool // sort by position instead of by time
	isStreaming  bool

	operations         int // number of client operations so far
	pending            []pendingOp
	numPrepared        int // the operations in pending[:numPrepared] have been through prepareOp
	clients, keys      stringIndex
	processes          processAllocator
	order              *instant.Order
	flushed            bool // all events before horizon have been emitted
	horizon            int64
	emptyWasNull       bool                   // emptyIsNull at the last flush
	units              [2]int64               // clock.units at the last flush
	touching           int                    // operations that end at the instant when another begins
	writtenErrorLike   map[history.Value]bool // written values that look like errors
	takenForError      map[history.Value]bool // results treated as errors, since they were not in writtenErrorLike
	hasComputedResults bool                   // reads may return sums or concatenations
	abandoned          []pendingOp            // operations of unknown outcome; see needsFinalInfoEvent
	cutEnd             cutEnd

	process history.Process // reusable storage for Event.Process
	index   int             // reusable storage for Event.Index
}

// pendingOp is an operation whose start and end events are waiting to be sorted and passed to the Assembler.
type pendingOp struct {
	operation
	clientID, keyID int // numbers for the client and the key
	isIndependent   bool
	from, to        int64 // sort keys; "to" is instant.Never if the outcome is unknown
	began, ended    int64 // in nanoseconds, for display only
	process         history.Process
	isOpen          bool // its invocation has been emitted
}

// windowRows is the number of rows that streaming buffers in order to sort them. When the buffer is full, the
// older half is emitted. So streaming may fail if a row is more than about windowRows/2 rows late, as when a
// slow operation is logged on completion.
const windowRows = 1 << 17

// addOperations adds operations to s.pending, where they wait to be sorted. When streaming, it also flushes the
// older half of s.pending whenever that has grown to windowRows operations.
//
// emptyIsNull says whether the flushed events should report a result of "" as null.
func (s *sequencer) addOperations(operations []operation, emptyIsNull bool) error {
	if s.isStreaming && s.pending == nil {
		s.pending = make([]pendingOp, 0, windowRows+len(operations)) // the window will probably fill
	}
	s.pending = slices.Grow(s.pending, len(operations))
	for i := range operations {
		s.pending = append(s.pending, pendingOp{operation: operations[i]})
	}
	if s.isStreaming && len(s.pending) >= windowRows {
		return s.flush(false, emptyIsNull)
	}
	return nil
}

// observeWrite remembers the value that o writes, if that value looks like an error or a status, such as
// "connection refused". Later, sequencer.resolveOutcome uses these values to tell whether a read that returned
// "connection refused" failed, or really read that string.
func (s *sequencer) observeWrite(o *operation) {
	// After an add or an append, reads may return values that no single operation wrote, such as sums.
	s.hasComputedResults = s.hasComputedResults || o.f == history.Add || o.f == history.Append
	if hasResult, _ := o.f.Answers(); o.isSuspect && !hasResult && o.f != "" {
		s.writtenErrorLike[o.argument] = true
		for part := range o.argument.Elements() { // the expected and new values of a compare-and-set
			s.writtenErrorLike[part] = true
		}
	}
}

// resolveOutcome decides whether a suspicious result of o, such as "connection refused" or 503, is data or a
// sign of failure:
//
//   - If some operation wrote that value, it is data.
//   - Otherwise, a message such as "connection refused" makes o's outcome unknown.
//   - A result such as 503 or "-" may remain ambiguous. resolveOutcome then returns an error.
func (s *sequencer) resolveOutcome(o *operation) error {
	o.resolveNotFound()
	hasResult, _ := o.f.Answers()
	switch {
	case !o.isSuspect || !hasResult || s.writtenErrorLike[o.result]:
		return nil // the result does not look like an error, or some operation really wrote it
	case s.hasComputedResults && isHTTPCode(o.result): // a number such as 503 may be a sum or a concatenation
		return nil
	case !isMarkerOrCode(o.result): // an error message, such as "connection refused"
		s.takenForError[o.result] = true
		o.outcome, o.result = outcomeUnknown, ""
		return nil
	case s.isStreaming: // a later row may write this value
		return history.ErrNotStreamed
	case isHTTPCode(o.result):
		return history.NewLineError(o.line, "the %s returned %s, which no operation wrote; it may be an HTTP status. "+
			"Write null if the read found nothing, or info if its outcome is unknown; "+
			"if it is a value, pass --columns status=", o.f, o.result)
	}
	// A result such as "-" may mean that the read found nothing, or it may be a wrong value from a faulty
	// store. Guessing could hide a violation.
	return history.NewLineError(o.line, "the %s returned %s, which no operation wrote; it may mean that the read "+
		"found nothing. Write null in that case, or info if the outcome is unknown", o.f, o.result)
}

// prepareOp gets the buffered operation p ready for sorting. It decides the operation's final outcome, and then
// computes when the operation starts and ends.
func (s *sequencer) prepareOp(p *pendingOp) error {
	err := s.resolveOutcome(&p.operation)
	if err != nil {
		return err
	}
	p.began, p.ended, err = s.clock.interval(&p.operation)
	p.from, p.to = p.began, p.ended
	if s.hasPositions { // times are only for display
		p.from, p.to, err = int64(p.first), int64(p.last), nil
	}
	if err != nil {
		return history.NewLineError(p.line, "%v", err)
	}
	staysOpen := p.outcome == outcomeUnknown && !p.isFromHarness() && !s.keepsEndPosition(p)
	if !p.hasEnd || staysOpen {
		p.to = instant.Never
	}
	if p.line == s.cutEnd.line && p.to != instant.Never && !p.isFromHarness() {
		s.widenCutEnd(p)
	}
	if p.to < p.from && p.f == "" {
		return history.NewLineError(p.line, "the row names no operation, and ends before it begins; "+
			"remove it if it is no operation, such as a row of totals")
	}
	if p.to < p.from {
		return history.NewLineError(p.line, "the %s ends before it begins; "+
			"correct its times, or leave the end blank if it is unknown", p.f)
	}
	p.clientID, p.keyID = s.clients.number(p.client), s.keys.number(p.key)
	p.isIndependent = p.client == ""
	if p.isFromHarness() { // faults and leader changes are independent of other rows
		p.isIndependent, p.keyID = true, -p.line
	}
	return nil
}

// flush passes buffered events to the Assembler in order. If "all" is set, it emits every event. Otherwise it
// holds back the recent ones, because rows that we have not read yet may belong before them.
func (s *sequencer) flush(all, emptyIsNull bool) error {
	// We emit only the events before the time horizon. Unless "all" is set, we want to hold back the newer
	// half of s.pending, so the loop sets the horizon to the earliest start time in that half.
	horizon := int64(instant.Never)
	for i := range s.pending {
		p := &s.pending[i]
		if i >= s.numPrepared {
			if err := s.prepareOp(p); err != nil {
				return err
			}
		}
		if !all && i >= len(s.pending)/2 {
			horizon = min(horizon, p.from)
		}
	}
	s.processes.register(s.clients.list)
	edges := make([]instant.Edge, 0, 2*len(s.pending))
	for i := range s.pending {
		p := &s.pending[i]
		edge := instant.Edge{From: p.from, To: p.to, Alone: p.isIndependent, Client: p.clientID, Key: p.keyID, Op: i}
		if !p.isOpen && p.from < horizon {
			edges = append(edges, edge)
		}
		edge.Ends = true
		if p.to < horizon {
			edges = append(edges, edge)
		}
	}
	parallel := s.order.Parallel()
	s.touching += s.order.Sort(edges)
	if s.flushed {
		// An earlier flush has already emitted events, which cannot be taken back. Give up streaming if the
		// new rows show that those events were interpreted wrongly, or emitted in the wrong order.
		readingChanged := s.clock.units() != s.units || s.emptyWasNull != emptyIsNull
		startsTooEarly := len(edges) > 0 && edges[0].At() < s.horizon
		foundParallelClient := s.order.Parallel() > parallel
		if readingChanged || startsTooEarly || foundParallelClient {
			return history.ErrNotStreamed
		}
	}
	if len(edges) > 0 {
		s.clock.setOrigin(s.pending[edges[0].Op].began)
	}
	for _, e := range edges {
		if err := s.emit(&s.pending[e.Op], e.Ends, emptyIsNull); err != nil {
			return err
		}
	}
	s.flushed = true
	s.horizon = horizon
	s.emptyWasNull = emptyIsNull
	s.units = s.clock.units()
	s.dropEmitted(horizon)
	return nil
}

// keepsEndPosition reports whether p's final event must stay where the table puts it, even if p's outcome is
// unknown. Normally such an operation is left open until the history ends.
//
// The exception is a transaction in a table that gives each event's position. Saved certificates number the
// transactions in the order in which they end, so moving the event would invalidate them.
func (s *sequencer) keepsEndPosition(p *pendingOp) bool { return s.hasPositions && p.f == history.Txn }

// needsFinalInfoEvent reports whether p needs an "info" event (outcome unknown) at the very end of the history.
//
// An operation of unknown outcome normally gets no completion event at all. But its row may have an error text, or
// the time at which the client gave up, and only a completion event can carry those details. The event goes last,
// whatever its time, because the operation may still take effect after the client has given up.
func (s *sequencer) needsFinalInfoEvent(p *pendingOp) bool {
	if p.outcome != outcomeUnknown || p.isFromHarness() || p.to != instant.Never {
		return false
	}
	return p.end != instant.Time{} || p.extra != nil
}

// dropEmitted removes the operations that have no events left to emit from s.pending. The caller has just
// emitted all events before the time horizon.
func (s *sequencer) dropEmitted(horizon int64) {
	kept := s.pending[:0]
	for i := range s.pending {
		p := &s.pending[i]
		endsLater := p.to >= horizon && p.to != instant.Never
		if p.from >= horizon || endsLater {
			kept = append(kept, *p)
		} else if s.needsFinalInfoEvent(p) {
			// The outcome is unknown. drain will add an "info" event for the operation at the end of the
			// history.
			s.abandoned = append(s.abandoned, *p)
		}
	}
	clear(s.pending[len(kept):])
	s.pending, s.numPrepared = kept, len(kept)
}

// emit emits the completion of p if ends is set, and its invocation otherwise.
func (s *sequencer) emit(p *pendingOp, ends, emptyIsNull bool) error {
	e, at, position := p.invocation(), p.began, p.first
	if ends {
		e, at, position = p.completion(emptyIsNull), p.ended, p.last
		s.processes.release(p.clientID, p.process)
	} else {
		p.process = s.processes.acquire(p.clientID)
		p.isOpen = true
	}
	if p.isFromHarness() {
		e, p.process = p.harnessEvent(ends), harnessProcesses[p.client]
	} else {
		e.Client = s.processes.label(p.clientID, p.process)
	}
	if position > 0 {
		s.index = position - 1
		e.Index = &s.index
	}
	return s.submit(p, e, at)
}

func (s *sequencer) submit(p *pendingOp, e history.Event, at int64) error {
	s.process = p.process
	e.Process, e.Time = &s.process, at-s.clock.origin
	return s.assembler.Add(p.line, e)
}

// drain emits all events that are still buffered. It then emits an info event for each operation in
// s.abandoned. The order of these info events does not matter.
func (s *sequencer) drain(emptyIsNull bool) error {
	for v := range s.takenForError {
		if s.writtenErrorLike[v] { // a later window wrote the value, so it was data after all
			return history.ErrNotStreamed
		}
	}
	s.assembler.Expect(s.operations)
	if err := s.flush(true, emptyIsNull); err != nil {
		return err
	}
	for i := range s.abandoned {
		p := &s.abandoned[i]
		if err := s.submit(p, p.completion(true), p.ended); err != nil {
			return err
		}
	}
	if s.touching > 0 {
		s.assembler.Note("%d operations end at the very instant at which another one of the same key begins. "+
			"They count as concurrent, because nothing tells which came first.", s.touching)
	}
	s.processes.noteSplitClients(s.assembler)
	return nil
}
