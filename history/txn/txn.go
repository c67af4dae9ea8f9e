// Package txn represents transaction histories compactly, so that millions of transactions can be checked: an
// operation takes eight bytes, and keys and values are interned. Use [Of] to convert a [history.History], or a
// [Builder] to add events directly. Package checker/isolation checks the result.
//
// Each value of each key is stored once, in History.Versions, together with the transaction that wrote it. An
// operation refers to its value by an index into that slice.
//
// Reads of lists are stored differently. All valid reads of a list are prefixes of the longest one, so only the
// longest is stored, in History.Orders. If that read returned [7,8,9], then a read of [7,8] is stored as just
// its length, 2.
package txn

import (
	"sort"
	"strconv"

	"senkei/history"
)

// History is a set of transactions, in order of completion.
type History struct {
	// Lists is set if writes append to lists and reads return whole lists. Otherwise keys are
	// registers.
	Lists bool
	// Timed is set if the real-time order of transactions is known. Otherwise only the order within
	// each session is.
	Timed bool

	Keys     []string
	Sessions []string // name of each session, such as its process number
	Txns     []Txn
	Ops      []Op // the operations of all transactions, concatenated; see OpsOf
	Versions []Version
	Texts    []string // values other than small integers; see Show

	// Orders holds the known order of the elements in each key's list, as indexes into Versions. It is nil
	// unless the keys hold lists.
	//
	// A key's order is taken from its longest read. Reads that contradict an earlier read are not considered.
	// A version that no read returned is not in the order.
	Orders [][]int32
	// Flaws lists the reads that returned an impossible list, such as one with a duplicate element.
	//
	// The slice is sorted by Flaw.Op, except that flaws found by WithInitial come last. Keep it that way,
	// because saved certificates (the evidence for a verdict) contain a hash of the slice.
	Flaws []Flaw
	// Initial holds, for each key, the versions that the key begins with. A register has at most one. Initial is nil if
	// all keys begin empty; see WithInitial.
	Initial [][]int32
	// Partial is set if this history is an excerpt of a larger one. If the larger history wrote a value twice,
	// that value's Version.Writer is still [Several], even if the excerpt has only one of the writes.
	Partial bool
	// Notes are sentences for the user about input that was skipped or interpreted during reading.
	Notes []string

	zeroInitial bool // the file's format defines 0 as the initial value of every key
	// Ignored lists the parts of the file that were not used.
	Ignored []history.Ignored
}

// Outcome states whether a transaction committed.
type Outcome uint8

const (
	Unknown   Outcome = iota // it may have committed; its reads are unknown
	Committed                // it committed, and its reads are known
	Aborted                  // it had no effect, so no read may observe its writes
)

// Txn is one transaction.
type Txn struct {
	First uint32 // index of its first operation in Ops; see OpsOf
	// Session identifies the session that the transaction belongs to. A session is a sequence of transactions by one
	// process. A transaction of unknown outcome ends its session, and the later transactions of that process belong to
	// a new session.
	Session int32
	// Began is the transaction's start time, on a logical clock that ticks whenever a transaction ends. For
	// example, 7 means that it began after History.Txns[:7] had ended. Those of the 7 that have a known outcome
	// precede it in real time. Began is 0 if History.Timed is false.
	Began   int32
	Line    uint32  // 1-based line or event number of its completion; 0 if unknown
	Outcome Outcome // unless the transaction committed, History.Ops holds only its writes
}

// Kind distinguishes reads from writes.
type Kind uint8

const (
	Read  Kind = iota
	Write      // for lists: append
)

// Op is one operation of a transaction.
type Op struct {
	kindAndKey uint32 // the kind in the lowest bit, the key above
	// Version identifies the data that was written or read. Normally it is an index into History.Versions, or
	// [Nothing] for a read of a register that had no value yet.
	//
	// Reads of lists are different. All reads of a list should return a prefix of History.Orders[key], so
	// Version stores only the length of that prefix. The transaction's own appends are not counted. If the read
	// contradicts History.Orders, the length covers only the part that agrees, and the read is listed in
	// History.Flaws.
	Version int32
}

// Nothing is the version of a register that has not been written yet.
const Nothing int32 = -1

// OpOf returns the Op with the given kind, key and version. The key is an index into History.Keys.
func OpOf(kind Kind, key int32, version int32) Op { return Op{uint32(key)<<1 | uint32(kind), version} }

// Key returns the operation's key, as an index into History.Keys.
func (o Op) Key() int32 { return int32(o.kindAndKey >> 1) }

// Kind returns Read or Write.
func (o Op) Kind() Kind { return Kind(o.kindAndKey & 1) }

// Version is one value that was written to a key or read from it.
type Version struct {
	Key    int32
	Writer int32 // index of the transaction that wrote it, or the constant Nobody or Several
	Value  Value
}

const (
	// The constant Nobody is the Version.Writer of a value that a read returned but no transaction wrote.
	Nobody int32 = -1
	// The constant Several is the Version.Writer of a value that may have been written more than once. A read
	// of such a value does not show which write it saw.
	//
	// We count only the writes that other transactions could see:
	//   - An aborted write does not count.
	//   - If one transaction writes 7 to a register twice, that counts as one write.
	//   - If one transaction appends 7 to a list twice, that counts as two writes.
	Several int32 = -2
)

// Flaw describes a read that returned an impossible list. For example, the list has an element twice, or its
// order disagrees with another read.
type Flaw struct {
	Kind FlawKind
	Op   int32 // index of the read in History.Ops
	// Other is the index in History.Ops of the operation that Op contradicts, or -1 if there is none.
	Other int32
	// Element is the list element at which the read goes wrong, as an index into History.Versions, or -1 for
	// none.
	Element int32
	// The field Instead holds the expected element: the one that the read should have returned in place of
	// Element. It is an index into History.Versions, or -1 for none.
	Instead int32
	// IsLast is set if an Incompatible read is known to end with Element, apart from its own appends.
	IsLast bool
	// Rest lists the elements that an Incompatible read has from Element on, apart from its own appends. It is
	// Absent if they are not known.
	Rest history.Value
}

// FlawKind classifies a Flaw.
type FlawKind uint8

const (
	// Internal marks a read that contradicts its own transaction. For example, a transaction appends 3 and then
	// 4, but reads [7,8,4,3].
	//
	// As for any read of a list, Op.Version then holds the number of elements that precede the transaction's
	// own appends. In the example that is 2, for 7 and 8.
	Internal FlawKind = iota
	// Duplicate marks a read that contains an element twice, although the element was appended once. If several reads
	// have the same duplicate, only the longest read gets a Flaw.
	Duplicate
	// Incompatible marks a read whose order of elements disagrees with another read.
	Incompatible
)

// OpsOf returns the operations of transaction i.
func (h *History) OpsOf(i int32) []Op {
	end := uint32(len(h.Ops))
	if int(i)+1 < len(h.Txns) {
		end = h.Txns[i+1].First
	}
	return h.Ops[h.Txns[i].First:end]
}

// TxnOf returns the transaction that contains Ops[op].
func (h *History) TxnOf(op int32) int32 {
	return int32(sort.Search(len(h.Txns), func(i int) bool { return int32(h.Txns[i].First) > op }) - 1)
}

// Value is a value in compact form. An integer of up to 18 characters, which is the common case, is stored directly.
// Any other value is stored as text in History.Texts, and its Value is firstTextValue plus the index of that text.
type Value int64

// firstTextValue is the Value that refers to History.Texts[0]. Every integer that is stored directly is smaller.
const firstTextValue Value = 1 << 62

// Show returns the canonical JSON text of v.
func (h *History) Show(v Value) string {
	if v >= firstTextValue {
		return h.Texts[v-firstTextValue]
	}
	return strconv.FormatInt(int64(v), 10)
}
