package workloads

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"senkei/checker/isolation"
	"senkei/history"
)

const (
	// transactionLength is how many operations a transaction has at most, where nobody says.
	transactionLength = 4
	// transactedOpsMax bounds the operations on one key, because every read of a list returns all of it.
	transactedOpsMax = 64
	// readAtOnce is how many keys a transaction of the final phase reads.
	readAtOnce = 8
)

// transactional returns a workload whose clients do transactions on keys that they share. They are judged
// by strict serializability, see Workload.At.
func transactional(name, summary string, draw func(t *transactions, rng *rand.Rand) []history.Micro) Workload {
	w := Workload{
		Name: name, Summary: summary,
		Object:    history.OnStore,
		Functions: []history.Func{history.Txn},
		Phases: func(o Options) Phases {
			t := newTransactions(o, draw)
			return Phases{Main: Timed(t, o), Final: t.readAll}
		},
	}
	return w.At(isolation.StrictSerializable)
}

// At returns a workload of transactions that is judged by an isolation level; as it was where level is empty.
func (w Workload) At(level isolation.Level) Workload {
	if level != "" {
		w.Property = isolation.Property(level)
	}
	return w
}

// transactions is the main phase of such a workload. It names its keys as other workloads do.
type transactions struct {
	options Options
	draw    func(t *transactions, rng *rand.Rand) []history.Micro
	keys    []transactedKey // in use
	weights []float64       // by key: how often it is drawn
	begun   int             // keys
	last    int64           // value of all keys
}

type transactedKey struct {
	name string
	left int // operations that it takes
}

func newTransactions(o Options, draw func(*transactions, *rand.Rand) []history.Micro) *transactions {
	t := &transactions{options: o, draw: draw, keys: make([]transactedKey, max(2, o.Keys))}
	for i := range t.keys {
		t.weights = append(t.weights, math.Pow(float64(i+1), -o.Skew))
	}
	return t
}

// Next gives the next transaction to any of the free clients.
func (t *transactions) Next(v View) Next {
	if len(v.Free) == 0 {
		return Next{Status: Pending}
	}
	for i := range t.keys {
		if t.keys[i].left <= 0 {
			t.begun++
			t.keys[i] = transactedKey{keyName(t.begun), min(t.options.OpsPerKey, transactedOpsMax)}
		}
	}
	c := pick(v.Rand, v.Free)
	return Next{Status: Ready, Client: c, Input: history.Input{F: history.Txn, Value: history.Transaction(t.draw(t, v.Rand)...)}}
}

// Done learns nothing.
func (*transactions) Done(history.Op) {}

// readAll is the final phase.
func (t *transactions) readAll() Generator {
	var reads []history.Micro
	for n := range t.begun {
		reads = append(reads, history.Micro{F: history.Read, Key: keyName(n + 1)})
	}
	var all []history.Input
	for some := range slices.Chunk(reads, readAtOnce) {
		all = append(all, history.Input{F: history.Txn, Value: history.Transaction(some...)})
	}
	return finalInputs(all)
}

// length is how many operations a transaction has at most.
func (t *transactions) length() int { return cmp.Or(t.options.TxnLength, transactionLength) }

// looks reports whether somebody only reads this time.
func (t *transactions) looks(rng *rand.Rand) bool {
	return cmp.Or(share(t.options.Reads), half).drawn(rng)
}

// drawn returns one of the keys in use: the n-th as often as Options.Skew says.
func (t *transactions) drawn(rng *rand.Rand) int {
	sum := 0.0
	for _, w := range t.weights {
		sum += w
	}
	at := rng.Float64() * sum
	for i, w := range t.weights {
		if at -= w; at < 0 {
			return i
		}
	}
	return len(t.keys) - 1
}

func (t *transactions) read(key int) history.Micro {
	t.keys[key].left--
	return history.Micro{F: history.Read, Key: t.keys[key].name}
}

// change writes or appends a value that no key had before.
func (t *transactions) change(f history.Func, key int) history.Micro {
	t.keys[key].left--
	t.last++
	return history.Micro{F: f, Key: t.keys[key].name, Value: t.options.value(t.last)}
}

// mixed draws transactions that read some keys and change others.
func mixed(change history.Func) func(*transactions, *rand.Rand) []history.Micro {
	return func(t *transactions, rng *rand.Rand) (all []history.Micro) {
		for range 1 + rng.IntN(t.length()) {
			if key := t.drawn(rng); t.looks(rng) {
				all = append(all, t.read(key))
			} else {
				all = append(all, t.change(change, key))
			}
		}
		return all
	}
}

// TxnAppend is the workload in which transactions append to lists and read them, after Elle's
// list-append. A list shows in which order its elements came, so that no anomaly can hide.
func TxnAppend() Workload {
	return transactional("txn-append", "transactions that append to lists and read them, judged by an isolation level", mixed(history.Append))
}

// TxnRegister is the workload in which transactions write and read registers, after Elle's rw-register.
func TxnRegister() Workload {
	return transactional("txn-register", "transactions that write registers and read them, judged by an isolation level", mixed(history.Write))
}

// WriteSkew is the workload in which each transaction reads both registers of a pair and writes one of them. Two that
// do so at the same time and write different ones are what snapshot isolation allows and serializability does not.
func WriteSkew() Workload {
	return transactional("write-skew", "transactions that read two registers and write one of them, judged by an isolation level", pairs)
}

// pairs draws a key and its neighbour. With an odd number of keys, the last key's neighbour is the first.
func pairs(t *transactions, rng *rand.Rand) []history.Micro {
	first := t.drawn(rng) &^ 1
	second := (first + 1) % len(t.keys)
	all := []history.Micro{t.read(first), t.read(second)}
	if t.options.Reads > 0 && t.looks(rng) {
		return all
	}
	if rng.IntN(2) == 0 {
		first = second
	}
	return append(all, t.change(history.Write, first))
}

// LongFork is the workload in which a transaction either changes one key or reads several, after Jepsen's long-fork.
// Two readers that see two changes in opposite orders are a long fork, which snapshot isolation does not allow. The
// keys are lists, because these show the order of their changes.
func LongFork() Workload {
	return transactional("long-fork", "transactions that append to one list or read several, judged by an isolation level", forks)
}

func forks(t *transactions, rng *rand.Rand) (all []history.Micro) {
	if !t.looks(rng) {
		return []history.Micro{t.change(history.Append, t.drawn(rng))}
	}
	for _, key := range rng.Perm(len(t.keys))[:min(t.length(), len(t.keys))] {
		all = append(all, t.read(key))
	}
	return all
}
