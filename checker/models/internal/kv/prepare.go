package kv

import (
	"slices"
	"sort"
	"strconv"
	"strings"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// prefixKV is a variant of the KV model with far fewer states, which makes a history with appends faster to
// search. Prepare builds one for each such history.
//
// Say that "a", "b" and "c" are appended concurrently, and a read returns "abc". Only "a", "ab" and "abc" can
// lead to that result. Strings such as "b" and "ca" cannot, whatever is appended next. KV would explore each of
// those strings separately, but prefixKV represents them all by one state, unobservedNode.
//
// The other states are the nodes of a trie. The trie holds the strings that operations returned, and the strings
// that compare-and-sets expected.
type prefixKV struct {
	base  model.Cell[history.Value] // the model that this one stands in for
	found []string                  // the texts that were found or expected, sorted, each once
	nodes []trieNode                // by node ID
	known map[trieNode]int32        // the ID of each node
	byID  map[int]trieOp            // by ID of the operation
}

// A trieNode stands for one prefix of the observed strings. The strings that start with this prefix are
// adjacent in the sorted list prefixKV.found, at the indexes [from, to). The field size is the length of
// the prefix in bytes.
type trieNode struct{ from, to, size int }

// The states of a prefixKV are the nodes of a trie. Two of the node IDs are reserved for special states.
const (
	// absentNode is the state in which the key is absent.
	absentNode int32 = iota
	// unobservedNode is the state for all strings that can never match a read or a compare-and-set, whatever is
	// appended to them. If the only read returned "abc", then "b" and "ca" are such strings. They all behave alike,
	// so the search need not tell them apart.
	unobservedNode
)

// trieOp is an operation whose values have been replaced by trie nodes.
type trieOp struct {
	piece         string // the appended string
	found, stored int32  // node IDs; "found" is noIndex if op is illegal in every state
}

var _ model.Hinter[history.Value] = (*prefixKV)(nil)

// Prepare implements model.Hints.Prepare. It speeds up the search of a history with appends, by returning a
// model with fewer states (a prefixKV). It returns base, the KV model, if ops has no append, or if some
// operation stores a value that is not a string.
func Prepare(base model.Cell[history.Value], ops []history.Op) model.Model[history.Value] {
	t := &prefixKV{
		base:  base,
		known: map[trieNode]int32{},
		nodes: make([]trieNode, unobservedNode+1),
		byID:  make(map[int]trieOp, len(ops)),
	}
	appends := false
	for i := range ops {
		op := &ops[i]
		_, isText := op.In.Value.Text()
		if _, changes := inspect.StoredValue(*op); changes && op.In.F != history.Delete && !isText {
			return base
		}
		appends = appends || op.In.F == history.Append
		for _, v := range comparedValues(op) {
			if text, isText := v.Text(); isText {
				t.found = append(t.found, text)
			}
		}
	}
	if !appends {
		return base
	}
	slices.Sort(t.found)
	t.found = slices.Compact(t.found)
	for i := range ops {
		t.byID[ops[i].ID] = t.translate(&ops[i])
	}
	return t
}

// comparedValues returns the values that op returned or expected to find. A read has one, its result. A
// compare-and-set has two, its result and its expected old value. Other operations have none.
func comparedValues(op *history.Op) []history.Value {
	switch op.In.F {
	case history.Read:
		return []history.Value{op.Out.Value}
	case history.CAS:
		return []history.Value{op.Out.Value, op.In.Expect}
	default:
		return nil
	}
}

// translate looks up the trie nodes for the strings that op observed and stored. Doing this once, before the
// search, lets Step compare node IDs instead of strings.
func (k *prefixKV) translate(op *history.Op) (access trieOp) {
	switch op.In.F {
	case history.Append:
		access.piece, _ = op.In.Value.Text()
	case history.Write:
		access.stored = k.nodeOf(op.In.Value)
	case history.CAS:
		access.found, access.stored = k.nodeOf(op.In.Expect), k.nodeOf(op.In.Value)
		if inspect.IsAcked(*op) && !op.Out.Swapped {
			access.found = k.nodeOf(op.Out.Value)
			if op.Out.Value == op.In.Expect {
				access.found = noIndex
			}
		}
	case history.Read:
		access.found = k.nodeOf(op.Out.Value)
	}
	return access
}

// nodeOf returns the ID of the trie node for v. The trie holds the strings that operations returned or expected,
// and their prefixes. For any other string, the result is unobservedNode.
//
// It returns absentNode if v is Absent, and noIndex if v is some other non-string.
func (k *prefixKV) nodeOf(v history.Value) int32 {
	if v == history.Absent {
		return absentNode
	}
	text, isText := v.Text()
	if !isText {
		return noIndex
	}
	return k.extend(absentNode, text)
}

// extend walks down the trie from the node "from", following the characters of piece, and returns the node that
// it reaches. For example, the node for "a" and the piece "bc" lead to the node for "abc". If the trie has no such
// node, the result is unobservedNode.
func (k *prefixKV) extend(from int32, piece string) int32 {
	n := k.nodes[from]
	switch from {
	case absentNode:
		n.to = len(k.found)
	case unobservedNode:
		return unobservedNode
	}
	some := k.found[n.from:n.to]
	compare := func(text string) int { return strings.Compare(text[n.size:min(len(text), n.size+len(piece))], piece) }
	first := sort.Search(len(some), func(i int) bool { return compare(some[i]) >= 0 })
	last := first + sort.Search(len(some)-first, func(i int) bool { return compare(some[first+i]) > 0 })
	if first == last {
		return unobservedNode
	}
	n = trieNode{n.from + first, n.from + last, n.size + len(piece)}
	number, ok := k.known[n]
	if !ok {
		number = int32(len(k.nodes))
		k.nodes, k.known[n] = append(k.nodes, n), number
	}
	return number
}

func (k *prefixKV) ID() string                           { return k.base.ID() }
func (k *prefixKV) Name() string                         { return k.base.Name() }
func (k *prefixKV) Admit(in history.Input) error         { return k.base.Admit(in) }
func (k *prefixKV) Init() history.Value                  { return nodeState(absentNode) }
func nodeState(n int32) history.Value                    { return history.Value(strconv.Itoa(int(n))) }
func (k *prefixKV) Why(history.Value, history.Op) string { return "" }

func (k *prefixKV) Hints() model.Hints[history.Value] {
	return model.Hints[history.Value]{Kind: func(op *history.Op) model.Kind {
		if op.In.F == history.Append {
			return model.Extends
		}
		return k.base.Access(op).Kind
	}}
}

func (k *prefixKV) Step(s history.Value, op history.Op) (next history.Value, ok bool) {
	at, _ := strconv.Atoi(string(s))
	access := k.byID[op.ID]
	switch op.In.F {
	case history.Append:
		return nodeState(k.extend(int32(at), access.piece)), true
	case history.Write, history.Delete:
		return nodeState(access.stored), true
	default:
		fits := int32(at) == access.found
		if fits && inspect.MaySwap(&op) {
			return nodeState(access.stored), true
		}
		return s, fits || !inspect.IsAcked(op)
	}
}
