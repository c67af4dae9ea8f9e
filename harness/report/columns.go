package report

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"senkei/history"
)

// This file packs the drawn operations into the compact form that the page's scripts decode. The order of the columns
// and the encoding of values and flags must match the decoder in assets/data.js.

// operations holds the drawn operations, encoded for the page. The encoding is by column (all start times,
// then all durations, and so on), because a column of small integers compresses to a few bits per entry.
type operations struct {
	Count int `json:"count"`
	// Columns holds the columns one after the other, in the order of columnsOf. Each column has Count numbers, encoded
	// as unsigned LEB128. The concatenation is deflated (RFC 1950) and then encoded in base64.
	Columns string `json:"columns"`
	// Strings holds the lookup tables that the numbers in Columns refer to (see the tables type). They are
	// encoded as JSON, and then compressed and base64-encoded like Columns.
	Strings string `json:"strings"`
}

// size returns the number of bytes that the operations add to the page.
func (o operations) size() int { return len(o.Columns) + len(o.Strings) }

// tables holds the lookup tables for the encoded operations. An encoded operation does not contain strings
// such as its key. It contains indexes into these tables instead.
type tables struct {
	Funcs     []string `json:"funcs"`
	Keys      []string `json:"keys"`
	Nodes     []string `json:"nodes"`
	Values    []string `json:"values"`
	Errors    []string `json:"errors"`
	Processes [][2]int `json:"processes"` // each process's number and timeline row
	Clients   []string `json:"clients"`   // display names, indexed like Processes
}

// encode packs the operations to draw. kept holds their indexes in ops, and must be ordered by start time.
func encode(ops []history.Op, kept []int, c clock, l rows) operations {
	t, columns := columnsOf(ops, kept, c, l)
	numbers, texts := packColumns(columns[:], t)
	return operations{Count: len(kept), Columns: numbers, Strings: texts}
}

// packColumns compresses a table of data for embedding in the page. The table is stored column by column as
// numbers, and some of those numbers are indexes into the lookup tables of strings in tables.
//
// It returns two base64 strings: one for the concatenated columns, and one for the lookup tables, encoded as
// JSON.
func packColumns(columns [][]byte, tables any) (packedColumns, packedTables string) {
	encoded, err := json.Marshal(tables)
	if err != nil {
		panic("report: tables of strings and numbers: " + err.Error())
	}
	return pack(bytes.Join(columns, nil)), pack(encoded)
}

// columnsOf encodes the operations that will be drawn. kept holds their indexes in ops. It returns the
// lookup tables, and 11 columns with one number per operation.
//
// In order, the columns are: start (relative to the previous operation's start), duration, process, node,
// function, key, flags, value, expected value, returned value and error.
func columnsOf(ops []history.Op, kept []int, c clock, l rows) (tables, [11][]byte) {
	var columns [11][]byte
	put := func(column int, n uint64) { columns[column] = binary.AppendUvarint(columns[column], n) }
	funcs, keys, nodes := interner{max: nameRunes}, interner{max: nameRunes}, interner{max: nameRunes}
	values, errs := interner{max: valueRunes}, interner{max: errorRunes}
	processes := map[history.Process]uint64{}
	var t tables
	before := int64(0)
	for _, i := range kept {
		op := &ops[i]
		from, to := c.op(*op)
		p, ok := processes[op.Process]
		if !ok {
			p = uint64(len(processes))
			processes[op.Process] = p
			t.Processes = append(t.Processes, [2]int{int(op.Process), l.of[op.Process]})
			t.Clients = append(t.Clients, clip(op.ClientName(), nameRunes))
		}
		put(0, uint64(from-before))
		before = from
		put(1, uint64(to-from))
		put(2, p)
		put(3, nodes.id(string(op.Node)))
		put(4, funcs.id(string(op.In.F)))
		put(5, keys.id(op.In.Key))
		put(6, flags(op))
		value, found := displayValues(op)
		put(7, valueCode(value, &values))
		put(8, valueCode(op.In.Expect, &values))
		put(9, valueCode(found, &values))
		put(10, errs.id(op.Err))
	}
	t.Funcs, t.Keys, t.Nodes, t.Values, t.Errors = funcs.texts, keys.texts, nodes.texts, values.texts, errs.texts
	return t, columns
}

// displayValues returns an operation's input and output values for display. A transaction becomes one
// readable string, with its read results inline.
func displayValues(op *history.Op) (value, found history.Value) {
	if op.In.F != history.Txn {
		return unwrapSymbol(op.In.Value), unwrapSymbol(op.Out.Value)
	}
	text := op.Label(func(s string) string { return s })
	return history.Value(strings.TrimPrefix(text, string(history.Txn)+" ")), history.Absent
}

// unwrapSymbol prepares v for display. If v wraps an EDN symbol (see history.Symbol), it returns the bare
// text. Otherwise it returns v.
func unwrapSymbol(v history.Value) history.Value {
	if text, ok := v.Symbol(); ok {
		return history.Value(text)
	}
	return v
}

// flags encodes the outcome of op in the low two bits. Bit 2 is set if a compare-and-set stored its value.
func flags(op *history.Op) uint64 {
	f := uint64(op.Outcome)
	if op.Out.Swapped {
		f |= 4
	}
	return f
}

// valueCode encodes v as one number:
//
//	0     v is absent
//	2n+2  v is a natural number n of at most 12 digits
//	2i+1  any other value; it is added to table at index i
func valueCode(v history.Value, table *interner) uint64 {
	if v == history.Absent {
		return 0
	}
	const digits = 12 // keeps n below 2^40, and spares ParseUint from copying long non-numbers
	if len(v) <= digits {
		if n, err := strconv.ParseUint(string(v), 10, 40); err == nil && strconv.FormatUint(n, 10) == string(v) {
			return 2*n + 2
		}
	}
	return 2*table.id(string(v)) + 1
}

// interner assigns IDs to strings in order of first appearance. The page truncates strings to max runes, so
// the interner compares and stores only a prefix. A long string therefore costs no more time or memory than a
// short one.
type interner struct {
	max   int // number of runes displayed
	ids   map[string]uint64
	texts []string
}

func (in *interner) id(s string) uint64 {
	s = s[:min(len(s), utf8.UTFMax*(in.max+1))]
	id, ok := in.ids[s]
	if !ok {
		if in.ids == nil {
			in.ids = map[string]uint64{}
		}
		id = uint64(len(in.texts))
		in.ids[s] = id
		in.texts = append(in.texts, clip(s, in.max))
	}
	return id
}

// pack deflates data and writes it in base64.
func pack(data []byte) string {
	var b bytes.Buffer
	z := zlib.NewWriter(&b)
	z.Write(data) // a bytes.Buffer never fails
	z.Close()
	return base64.StdEncoding.EncodeToString(b.Bytes())
}

// byStart returns the indexes of ops, sorted by start time.
func byStart(ops []history.Op, c clock) []int {
	order := make([]int, len(ops))
	starts := make([]int64, len(ops))
	for i := range ops {
		order[i] = i
		starts[i], _ = c.op(ops[i])
	}
	slices.SortStableFunc(order, func(a, b int) int { return int(min(max(starts[a]-starts[b], -1), 1)) })
	return order
}
