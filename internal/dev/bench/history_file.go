package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"

	"github.com/klauspost/compress/zstd"

	"senkei/history"
	"senkei/history/formats/table"
	"senkei/history/formats/txnfiles"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
	"senkei/internal/base/textfmt"
)

// historySpec describes a generated history file that resembles a long test run: its size, its format and its
// contents.
//
// By default the history is valid, and consists of reads and writes of registers. A few keys are in use at a
// time, each with its own clients. After a fixed number of operations on a key, its clients move on to a new
// key.
//
// If Transactions is set, the history consists of transactions instead, and Operations is their number.
type historySpec struct {
	Operations int  `json:"operations"`
	EDN        bool `json:"edn"`
	Table      bool `json:"table"`  // write CSV, with a row for each operation
	Packed     bool `json:"packed"` // compress with zstd
	// Transactions selects a history of transactions, on either "lists" or "registers". If it is empty, the
	// history consists of plain reads and writes.
	Transactions string `json:"transactions,omitempty"`
	// Skewed makes the history invalid, by adding a write skew in the middle of the transactions.
	Skewed bool `json:"skewed,omitempty"`
	// If Blind is set, the transactions are not random. They are mostly blind writes to one register, and
	// end with a stale read; see blindWriteEvents.
	Blind bool `json:"blind,omitempty"`
}

// baseline returns a reference history for performance goals of the form "checking s takes at most N times as
// long as checking the reference". It also returns a label for the reference, such as "JSON Lines".
func (s historySpec) baseline() (historySpec, string) {
	if s.Blind {
		s.Operations /= 10
		return s, "a tenth of the size"
	}
	return historySpec{Operations: s.Operations}, "JSON Lines"
}

const (
	recordedKeys    = 4 // keys in use at a time
	recordedClients = 8 // clients per key
	recordedPerKey  = 400
	recordedUnknown = 1 // percentage of operations with an unknown outcome
)

func (s historySpec) String() string {
	form := "JSON Lines"
	if s.EDN {
		form = "EDN"
	}
	if s.Table {
		form = "CSV"
	}
	if s.Packed {
		form += ", zstd"
	}
	if s.Skewed {
		form += ", one write skew"
	}
	if s.Blind {
		form += ", blind writes and one stale read"
	}
	if s.Transactions != "" {
		return fmt.Sprintf("%s transactions on %s, %s", textfmt.Number(s.Operations), s.Transactions, form)
	}
	return fmt.Sprintf("%s operations on %s keys, %s",
		textfmt.Number(s.Operations), textfmt.Number(max(1, s.Operations/recordedPerKey)), form)
}

// write generates the history and writes it to path.
func (s historySpec) write(path string) error {
	if s.Table {
		return s.writeTable(path)
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	var to io.WriteCloser = f
	if s.Packed {
		if to, err = zstd.NewWriter(f, zstd.WithEncoderLevel(zstd.SpeedFastest)); err != nil {
			return err
		}
	}
	w := &eventWriter{out: bufio.NewWriterSize(to, 1<<20), edn: s.EDN}
	err = errors.Join(s.generate(w), w.out.Flush())
	if s.Packed {
		err = errors.Join(err, to.Close())
	}
	return errors.Join(err, f.Close())
}

// writeTable writes the history as CSV. It first writes JSON Lines and then converts that file, as senkei convert
// would.
func (s historySpec) writeTable(path string) error {
	s.Table = false
	if err := s.write(path); err != nil {
		return err
	}
	h, err := history.ReadFile(path)
	if err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(table.Encode(f, h, ','), f.Close())
}

// generate writes the history's events to w. It interleaves the events of the active keys at random.
func (s historySpec) generate(w *eventWriter) error {
	if s.Transactions != "" {
		s.generateTransactions(w.out)
		return nil
	}
	random := rand.New(rand.NewPCG(historySeed, 1))
	inUse := make([]activeKey, recordedKeys)
	processes := 0
	for begun := 0; ; {
		l := &inUse[random.IntN(len(inUse))]
		if len(l.events) == 0 {
			if begun == max(1, s.Operations/recordedPerKey) {
				break
			}
			begun++
			if err := l.begin(begun, &processes); err != nil {
				return err
			}
		}
		w.write(l.next())
	}
	for i := range inUse {
		for len(inUse[i].events) > 0 {
			w.write(inUse[i].next())
		}
	}
	return nil
}

// generateTransactions writes a history of transactions to out. By default, 20 concurrent clients run
// random transactions of four operations each. If s.Blind is set, the transactions come from blindWriteEvents
// instead.
func (s historySpec) generateTransactions(out *bufio.Writer) {
	o := txntest.Options{
		Lists: s.Transactions == "lists", Txns: s.Operations, Clients: 20, UnknownShare: recordedUnknown / 100.0,
	}
	form := txnfiles.AppendJSON
	if s.EDN {
		form = txnfiles.AppendEDN
	}
	var line []byte
	index := 0
	write := func(e *txn.Event) {
		line = form(line[:0], index, e)
		out.Write(line) // Flush reports any error
		index++
	}
	if s.Blind {
		blindWriteEvents(s.Operations, write)
		return
	}
	txntest.Each(historySeed, o, func(e *txn.Event) {
		write(e)
		if s.Skewed && index == s.Operations {
			for _, e := range writeSkewEvents(o.Lists) {
				write(&e)
			}
		}
	})
}

// blindWriteEvents emits n transactions on one register. Ten clients take turns to run them.
//
// Two out of three transactions are blind writes: they write the register without reading it. Every third
// transaction reads the latest value. The final transaction is a stale read, which returns the very first
// value written.
func blindWriteEvents(n int, emit func(*txn.Event)) {
	const clients = 10
	for i := range n {
		client, op := i%clients, history.Micro{F: history.Write, Key: "0", Value: history.Int(int64(i))}
		switch {
		case i == n-1:
			client, op.F, op.Value = 0, history.Read, history.Int(0)
		case i%3 == 2:
			op.F, op.Value = history.Read, history.Int(int64(i-1))
		}
		request := op
		if op.F == history.Read {
			request.Value = history.Absent
		}
		emit(&txn.Event{Client: strconv.Itoa(client), Begins: true, Ops: []history.Micro{request}})
		emit(&txn.Event{Client: strconv.Itoa(client), Outcome: txn.Committed, Ops: []history.Micro{op}})
	}
}

// writeSkewEvents returns the events of a write skew: two concurrent transactions, each of which
// reads the key that the other writes and misses that write.
func writeSkewEvents(lists bool) (events []txn.Event) {
	change, nothing := history.Write, history.Absent
	if lists {
		change, nothing = history.Append, history.Value("[]")
	}
	for _, begins := range []bool{true, false} {
		for n, keys := range [][2]string{{"left", "right"}, {"right", "left"}} {
			read := history.Micro{F: history.Read, Key: keys[0]}
			if !begins {
				read.Value = nothing
			}
			events = append(events, txn.Event{
				Client: strconv.Itoa(1<<30 + n), Begins: begins, Outcome: txn.Committed,
				Ops: []history.Micro{read, {F: change, Key: keys[1], Value: "1"}},
			})
		}
	}
	return events
}

// activeKey is one of the few keys whose events are currently being written to the history file. When a key
// runs out of events, the same activeKey is reused for a new key.
type activeKey struct {
	key       string
	number    int
	events    []pendingEvent // not yet written
	processes []int          // the process numbers that the next key may reuse
}

type pendingEvent struct {
	op   *history.Op
	at   int
	ends bool
}

// begin switches k to a new key, and generates that key's history. If number is 7, the key is named "k7".
//
// processes points to the number of process IDs allocated so far. All keys share this counter.
func (k *activeKey) begin(number int, processes *int) error {
	ops, err := row{uniqueRegister, recordedClients, recordedPerKey, recordedUnknown, false}.history(uint64(number))
	if err != nil {
		return err
	}
	k.key = "k" + strconv.Itoa(number)
	k.number = number
	k.events = k.events[:0]
	retired, last := map[history.Process]bool{}, history.Process(recordedClients-1)
	for i := range ops {
		op := &ops[i]
		k.events = append(k.events, pendingEvent{op, op.Invoke, false})
		if op.Complete != history.Never {
			k.events = append(k.events, pendingEvent{op, op.Complete, true})
		}
		retired[op.Process] = op.Complete == history.Never
		last = max(last, op.Process)
	}
	slices.SortFunc(k.events, func(a, b pendingEvent) int { return cmp.Compare(a.at, b.at) })
	k.assignProcesses(ops, retired, last, processes)
	return nil
}

// assignProcesses renumbers the processes in ops, which is the history of one key. Each key's history is
// generated separately with the process IDs 0 to "last", so keys that are interleaved in the file would
// otherwise share IDs.
//
// retired marks the processes whose last operation never completed. Their IDs must not be reused, because a
// process can have only one operation open. *processes is the next ID that no key has used yet.
func (k *activeKey) assignProcesses(
	ops []history.Op, retired map[history.Process]bool, last history.Process, processes *int,
) {
	// When a key's history ends, the next key takes its place and inherits its process IDs, in k.processes. Reuse
	// those first, and allocate new IDs when they run out.
	numbers := make([]int, last+1)
	for p := range numbers {
		if p < len(k.processes) {
			numbers[p] = k.processes[p]
		} else {
			numbers[p] = *processes
			*processes++
		}
	}
	// Refill k.processes with the IDs that the next key may reuse. A process whose last operation never
	// completed still has that operation open, so its ID is left out.
	k.processes = k.processes[:0]
	for p, number := range numbers {
		if !retired[history.Process(p)] {
			k.processes = append(k.processes, number)
		}
	}
	for i := range ops {
		ops[i].Process = history.Process(numbers[ops[i].Process])
	}
}

// next removes and returns the key's next event.
//
// The caller must add offset to the value that the event reads or writes. Every key's history is generated
// with the same range of values, and the offset makes the values unique across the whole file.
func (k *activeKey) next() (e pendingEvent, key string, offset int) {
	e, k.events = k.events[0], k.events[1:]
	return e, k.key, k.number * recordedPerKey
}

// eventWriter writes events in the JSON Lines format of senkei run, or as EDN. It formats the lines by hand. The
// linePatterns in readers.go match these JSON lines exactly, so change both together.
type eventWriter struct {
	out      *bufio.Writer
	edn      bool
	position int
}

func (w *eventWriter) write(e pendingEvent, key string, offset int) {
	value, kind := "null", "invoke"
	v := e.op.In.Value
	if e.ends {
		kind = "ok"
		if e.op.In.F == history.Read {
			v = e.op.Out.Value
		}
	}
	if n, err := strconv.Atoi(string(v)); err == nil {
		value = strconv.Itoa(n + offset)
	}
	at, node := 41_000*w.position, e.op.Process%5+1
	if w.edn {
		if value == "null" {
			value = "nil"
		}
		fmt.Fprintf(w.out, "{:index %d, :time %d, :process %d, :type :%s, :f :%s, :value [\"%s\" %s], "+
			":node \"n%d\"}\n", w.position, at, e.op.Process, kind, e.op.In.F, key, value, node)
	} else {
		fmt.Fprintf(w.out, `{"index":%d,"time":%d,"process":%d,"type":"%s","f":"%s","key":"%s","value":%s,"node":"n%d"}`+"\n", w.position, at, e.op.Process, kind, e.op.In.F, key, value, node)
	}
	w.position++
}
