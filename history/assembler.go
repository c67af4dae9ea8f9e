package history

import (
	"fmt"
	"slices"
	"time"

	"senkei/history/internal/fields"
	"senkei/internal/base/textfmt"
)

// An Assembler builds a History from a sequence of events. The readers of all history formats use it. It
// strictly validates the fields that a verdict depends on: process, type, function, key, value and order.
//
// A reader passes the first events of its file to Preview, then passes every event to Add, and finally calls
// History.
type Assembler struct {
	options Options
	h       History

	// The current event.
	line      int
	hasIndex  bool      // the event has an explicit index
	signature signature // the signature of the event's function

	// Progress through the file.
	nextPosition int             // smallest position that the next event may have
	opCount      int             // operations so far
	buffered     []bufferedEvent // events held back for sorting or for splitting Kafka batches

	// Clients and their processes.
	clients          clientTable
	namedClients     map[string]Process // clients that have a name instead of a number
	highestProcess   Process            // highest number of a numbered client
	provisionalCount int                // count of processes without a number
	successorCount   int                // how many of those came from allocateSuccessor
	grants           lockGrants

	// Faults, indexed by their ID.
	activeFaults  map[int]int           // index in h.Faults
	pendingFaults map[int]FaultInterval // injection has begun, but is not confirmed yet

	// previewed holds the latest event of each process that was passed to Preview, so that Preview can pair a
	// completion with its invocation.
	previewed map[string]Event

	// The conventions that the file follows, as detected by Preview.
	times           timeConverter
	versions        versionDetector
	results         resultLocations
	hasEmbeddedKeys bool // keys are stored inside the values; see Value.Named
	isKafka         bool // the operations come from Jepsen's Kafka test, see splitKafkaBatches

	// State for files that contain transactions. If a file logs each statement separately, statements
	// tracks which transaction each belongs to.
	statements      statements
	firstLine       int  // line of the first client event, if it is a transaction
	anonymousEvents bool // the first client event has no process

	// Facts collected along the way, for notes, error messages and History.Ignored.
	notes            notes
	timeOrder        timeOrder
	balanceLists     balanceLists
	ignored          ignoredLog
	keys             keySet
	unknownFuncs     unknownFuncs
	foreignEvents    []foreignEvent
	unterminatedLine int // last line, if it may be truncated (see MayBeCut); otherwise 0

	// These fields are used only when operations go to the callback Options.Each instead of piling up in
	// memory.
	logs      logBounds
	freeSlots []int         // indexes of h.Ops that Assembler.emit has freed for reuse
	latest    time.Duration // latest time of an emitted operation
}

// NewAssembler returns an empty Assembler.
func NewAssembler(o Options) *Assembler {
	return &Assembler{
		options: o, activeFaults: map[int]int{}, pendingFaults: map[int]FaultInterval{}, highestProcess: -1,
		previewed: map[string]Event{}, times: newTimeConverter(o), grants: lockGrants{},
	}
}

// Preview shows the Assembler an event ahead of time. The reader must still pass the event to Add later.
//
// A reader previews the first few hundred events of a file. From these events, the Assembler infers the
// file's conventions, such as the unit of its times and the field that holds results. It also collects the
// function names that it does not know.
//
// To have an event's extra fields examined, call [Assembler.Inspect].
func (a *Assembler) Preview(e *Event) {
	e.Value, e.Result = a.renameMicros(e.Value), a.renameMicros(e.Result)
	a.times.observe(e)
	if e.Type != typeInfo { // it repeats the function of its invocation, or needs none; see isHousekeeping
		a.unknownFuncs.observe(e, a.options.Functions)
	}
	begun := a.previewed[processName(e)] // e's invocation, if e is a completion
	a.versions.observe(e, &begun)
	a.results.observe(e, &begun, a.options.Functions)
	a.hasEmbeddedKeys = a.hasEmbeddedKeys || e.provesEmbeddedKeys(a.options.Functions)
	a.isKafka = a.isKafka || e.Value.isKafkaBatch()
	a.previewed[processName(e)] = *e
}

// Reserve preallocates room for all operations of the file. The caller has seen events events in
// textBytes bytes, and Reserve extrapolates to the file's size, Options.SizeBytes.
func (a *Assembler) Reserve(events, textBytes int) {
	if a.options.SizeBytes > int64(textBytes) && events > 0 {
		operations := int64(events) * a.options.SizeBytes / int64(textBytes) / 2
		a.Expect(int(operations + operations/64))
	}
}

// Expect preallocates room for the given number of operations. It does nothing if the history is streamed, if
// room was already preallocated, or if an operation has already been added.
func (a *Assembler) Expect(operations int) {
	if a.options.Each == nil && a.h.Ops == nil && operations > 0 {
		a.h.Ops, a.h.Origins = make([]Op, 0, operations), make([]Origin, 0, operations)
	}
}

// errorf returns a *LineError for the current event.
func (a *Assembler) errorf(format string, args ...any) error {
	return &LineError{Line: a.line, Text: fmt.Sprintf(format, args...), Ordered: a.hasIndex}
}

// Add takes the next event and its line number, counted from 1. It returns a *LineError if the event is
// invalid, and the Assembler can't be used after that.
//
// An event needs the fields "process", "type" and "f". Some functions, such as write, also need "value". The
// index defaults to the previous index plus 1, the time to 0, and the key to "". A completion need not repeat
// the invocation's key and value.
//
// Special cases:
//   - A compare-and-set of type "fail" with an "observed" value did run, but found another value. Its
//     outcome is OK, and Output.Swapped is false.
//   - If "value" lists a transaction's operations, "f" may also be "read", "write" or missing.
//   - A nemesis event needs a fault ID or a phase, to show when the fault was in force. Add counts and skips
//     the events that have neither.
//   - Add counts and skips a client's "info" event that ends no operation, unless it names an update.
//   - Add skips all monitor events except "leader".
func (a *Assembler) Add(line int, e Event) error { return a.submit(line, &e) }

// submit is like Add, but may modify e.
func (a *Assembler) submit(line int, e *Event) error {
	mustBuffer := a.options.Order != AsIs || a.isKafka
	if a.options.Each != nil {
		if mustBuffer || a.options.Gaps || e.Process == nil {
			return ErrNotStreamed
		}
	}
	if mustBuffer {
		a.buffered = append(a.buffered, bufferedEvent{Event: *e, line: line})
		return nil
	}
	return a.apply(line, e)
}

// apply normalizes and validates an event, and adds it to the history. Events must reach apply in their final order,
// after any sorting.
func (a *Assembler) apply(line int, e *Event) error {
	a.line = line
	a.hasIndex = e.Index != nil && *e.Index >= 0
	at := a.times.convert(e, line)
	e.Value, e.Result = a.renameMicros(e.Value), a.renameMicros(e.Result)
	if err := a.assignProcess(e); err != nil {
		return err
	}
	if a.isHousekeeping(e) {
		a.skipHousekeeping(e)
		_, err := a.advance(e)
		return err
	}
	if e.Process != nil && *e.Process >= 0 {
		a.ignored.clientEvents++
		if *e.Process < firstProvisionalProcess {
			a.highestProcess = max(a.highestProcess, *e.Process)
		}
		a.extractVersion(e)
		if a.hasEmbeddedKeys {
			e.extractEmbeddedKey()
		}
		a.translateFunc(e)
	}
	if err := a.validate(e); err != nil {
		return err
	}
	position, err := a.advance(e)
	if err != nil {
		return err
	}
	if *e.Process < 0 && e.resemblesOperation() {
		a.Ignore(Ignored{
			What: "events of " + e.F + " that belong to no client's operation", Line: line, Decisive: true,
			Remedy: "If a client did this, name it as the process, and add the invocation.",
		})
	}
	switch {
	case *e.Process == Nemesis:
		return a.addFaultEvent(e, position)
	case *e.Process == Monitor:
		return a.addMonitorEvent(e, position)
	case a.h.Untimed:
		return a.addUntimed(e)
	case e.Type == typeInvoke:
		a.timeOrder.observe(at, line, true)
		return a.invoke(e, position)
	default:
		if e.Type != typeInfo { // an info event's time does not bound the operation, so skip it
			a.timeOrder.observe(at, line, false)
		}
		return a.complete(e, position)
	}
}

// resemblesOperation reports whether an event of the harness may be that of a client instead. A "transfer" by the
// process called nemesis is not: it moves the leadership.
func (e *Event) resemblesOperation() bool {
	_, isOperation := signatures[Func(e.F)]
	isOfLeadership := Func(e.F) == Transfer && e.Client == "" && e.Type == typeInfo
	return isOperation && e.Fault == nil && !isOfLeadership
}

// assignProcess sets e.Process if the event has a client name instead of a number.
//
// A file of transactions may not identify its clients at all. If its first client event has neither a name nor
// a number, assignProcess sets History.Anonymous, and returns an error for any later client event that has one.
func (a *Assembler) assignProcess(e *Event) error {
	if e.isFromHarness() {
		return nil
	}
	isAnonymous := e.Process == nil && e.Client == ""
	if a.ignored.clientEvents == 0 && e.isTransaction() {
		a.h.Anonymous = a.h.Anonymous || isAnonymous
		a.h.Untimed = a.options.Untimed && e.Type != typeInvoke
		a.anonymousEvents, a.firstLine = isAnonymous, a.line
	}
	switch {
	case a.anonymousEvents && !isAnonymous && e.Type != typeInfo: // an "info" event may come from a nemesis
		return a.errorf("the event has a process, but the one on line %d has none; give each event one", a.firstLine)
	case e.Process != nil, isAnonymous && !a.anonymousEvents:
		return nil
	}
	// In Jepsen, a client's first event is always an "invoke". So if the first event under this name is an
	// "info", the name belongs to a nemesis (a fault injector).
	//
	// The exception is a file without invocations. There, a client's first event can be an "info"
	// transaction.
	_, known := a.namedClients[e.Client]
	startsWithInfo := !known && e.Type == typeInfo
	if startsWithInfo && !(a.h.Untimed && e.isTransaction()) {
		e.Process = new(Nemesis)
	} else {
		e.Process = new(a.processForName(e.Client))
	}
	return nil
}

// SetAnonymous records that the file does not say which client did what, so the process numbers are made up.
// See History.Anonymous.
func (a *Assembler) SetAnonymous() { a.h.Anonymous = true }

// addUntimed adds a transaction from a file that has no invocations (see History.Untimed). e is the
// completion, and addUntimed makes up an invocation directly before it.
func (a *Assembler) addUntimed(e *Event) error {
	if e.Type == typeInvoke || Func(e.F) != Txn {
		return NewLineError(a.firstLine, "a transaction ends that did not begin, "+
			"but line %d is not the end of a transaction; "+
			"add the missing invocations, or take the whole file if this is a part of one", a.line)
	}
	if a.options.Each != nil {
		return ErrNotStreamed
	}
	begin := Event{
		Process: e.Process, Client: e.Client, Type: typeInvoke, F: e.F, Key: e.Key, Value: e.Value, Node: e.Node,
		Time: e.Time,
	}
	if e.Type != typeOK && !e.Value.isTransaction() {
		begin.Value = List()
	}
	position := 2 * a.opCount
	if err := a.invoke(&begin, position); err != nil {
		return err
	}
	return a.complete(e, position+1)
}

// translateFunc replaces e.F, the function name as written in the file, with the name of the matching Func. For
// example, it changes "put" to "write" if Options.Functions has that mapping.
func (a *Assembler) translateFunc(e *Event) {
	f, mapped := a.options.Functions[e.F]
	switch {
	case mapped:
		e.F = string(f)
	case e.F == "lock":
		e.F = string(Acquire)
	case e.F == "unlock":
		e.F = string(Release)
	}
	// Some files label a whole transaction "read" or "write", or give it no function at all. Relabel those events
	// as Txn. An invocation is a transaction if its value is a list of reads and writes. A completion is a
	// transaction if the invocation that it completes was one.
	switch Func(e.F) {
	case "", Read, Write:
		isFirstEvent := e.Type == typeInvoke || a.h.Untimed
		if isFirstEvent && e.Value.isTransaction() {
			e.F = string(Txn)
		} else if c := a.clients.get(*e.Process); e.Type != typeInvoke && c.stage == clientBusy &&
			a.h.Ops[c.opIndex].In.F == Txn {
			e.F = string(Txn)
		}
	}
	// A revision comes from the store's response, and only "ok" and "fail" events record a response.
	if e.Type != typeOK && e.Type != typeFail {
		e.Revision = 0
	}
}

// validate checks the fields of e that can be checked without looking at other events. It also normalizes the
// spelling of e.F.
//
// As a side effect, it sets a.signature to the argument and result types of e's function. The methods that
// parse e's values rely on that.
func (a *Assembler) validate(e *Event) error {
	switch {
	case e.Process == nil:
		return a.errorf(`"process" is missing; write a client's number or name, "nemesis" or "monitor"`)
	case e.Type == "":
		return a.errorf(`"type" is missing; write invoke, ok, fail or info`)
	case !isEventType(e.Type):
		return a.errorf("type %q is unknown; write invoke, ok, fail or info", textfmt.Excerpt(e.Type))
	case e.F == "":
		return a.errorf(`"f" is missing; write what was done, such as read, write or cas`)
	}
	var known bool
	a.signature, known = signatures[Func(e.F)]
	if !known && *e.Process >= 0 {
		if f := normalizeFuncName(e.F); f != e.F { // a known function in another spelling
			e.F = f
			a.translateFunc(e)
			a.signature = signatures[Func(e.F)]
			return nil
		}
		if fields.ControlOf(e.F) != 0 {
			e.Value, e.Key = "", "" // a control statement has no value or key
			return nil
		}
		a.unknownFuncs.observe(e, a.options.Functions)
		return a.errorf("f %q is unknown; %s", textfmt.Excerpt(e.F), a.unknownFuncs.remedy())
	}
	return nil
}

// advance returns the event's position in the history, and moves past it.
func (a *Assembler) advance(e *Event) (int, error) {
	position, err := a.position(e)
	if err != nil {
		return 0, err
	}

	isFirst := a.nextPosition == 0 // a file may count from any number
	if !isFirst && position > a.nextPosition {
		a.h.HasIndexGaps = true
	}
	a.nextPosition = position + 1
	return position, nil
}

// position returns the event's position in the history. That is e.Index if the event has an index, and
// otherwise the next free position. As in Jepsen, an index of -1 counts as no index.
func (a *Assembler) position(e *Event) (int, error) {
	switch {
	case e.Index == nil || *e.Index == -1:
		return a.nextPosition, nil
	case *e.Index < 0 || *e.Index > maxPosition:
		return 0, a.errorf("index %d is not between 0 and 2^53; number the lines from 0", *e.Index)
	case *e.Index < a.nextPosition:
		return 0, a.errorf("index %d does not rise above %d of the event before; "+
			"put the lines in order, or leave out every index", *e.Index, a.nextPosition-1)
	default:
		return *e.Index, nil
	}
}

// History returns the assembled history, in the order that Options.Order selects. An operation that is still open gets
// an unknown outcome. A fault that was not healed ends at the latest time in the history. Clients that have a name get
// process numbers above those of all numbered clients.
func (a *Assembler) History() (History, error) {
	if err := a.sortBuffered(); err != nil {
		return History{}, err
	}
	if a.isKafka {
		if err := a.splitKafkaBatches(); err != nil {
			return History{}, err
		}
	}
	for i := range a.buffered {
		e := &a.buffered[i]
		if err := a.apply(e.line, &e.Event); err != nil {
			return History{}, err
		}
	}
	if err := a.emitPending(); err != nil {
		return History{}, err
	}
	if err := a.postprocess(); err != nil {
		return History{}, err
	}
	a.reportTimeOrder()
	h := a.h
	if !a.options.Origins {
		h.Origins, h.HasIndexGaps = nil, false
	}
	h.Ignored = a.ignored.entries()
	for i := range h.Ops {
		op := &h.Ops[i]
		op.Process = a.finalProcess(op.Process)
		if op.Client != "" && op.Client == op.Process.String() {
			op.Client = ""
		}
	}
	h.closeOpenFaults(a.latest)
	h.sortFaults()
	h.Notes = slices.Concat(a.notes.messages(), a.times.messages(), a.keys.messages())
	if a.successorCount > 0 && !h.Anonymous {
		h.Notes = append(h.Notes, fmt.Sprintf("Clients that went on after an operation of unknown outcome count as "+
			"new processes from there, because that operation may still take effect: %d.", a.successorCount))
	}
	return h, nil
}

// postprocess makes the changes that depend on the whole history, such as merging statements into
// transactions.
//
// A streamed history (see Options.Each) cannot be changed, because its operations have already been passed
// on. So postprocess returns ErrNotStreamed if a streamed history may need such a change.
func (a *Assembler) postprocess() error {
	if a.options.Each != nil {
		needsRenumbering := a.mayRenumber() && a.logs.haveGaps()
		if a.unterminatedLine > 0 || needsRenumbering || a.balanceLists.found() || len(a.foreignEvents) > 0 {
			return ErrNotStreamed
		}
		return nil
	}
	if a.unterminatedLine > 0 {
		a.handleUnterminatedLine()
	}
	if a.statements.found() {
		if err := a.mergeStatements(); err != nil {
			return err
		}
	}
	if a.balanceLists.found() {
		numberBalances(a.h.Ops)
	}
	a.reportSeenEvents()
	a.renumberLogs()
	return nil
}
