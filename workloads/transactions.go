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
	// transactionLength is the default for Options.TxnLength.
	transactionLength = 4
	// maxOpsPerTxnKey is how many operations a key gets before a fresh key replaces it. This keeps list
	// values short, which matters because every read returns the whole list.
	maxOpsPerTxnKey = 64
	// keysPerFinalRead is the number of keys that each transaction of the final phase reads.
	keysPerFinalRead = 8
)

// transactional returns a workload whose clients run transactions on shared keys. The draw function
// generates the operations of one transaction, and is the only difference between the workloads in this file.
// The history is checked for strict serializability. Use Workload.At to select another isolation level.
func transactional(name, summary string, draw func(t *transactions, rng *rand.Rand) []history.Micro) Workload {
	w := Workload{
		Name: name, Summary: summary,
		Object:    history.OnStore,
		Functions: []history.Func{history.Txn},
		Phases: func(o Options) Phases {
			t := newTransactions(o, draw)
			return Phases{
				Main:       Timed(t, o),
				Final:      t.readAll,
				FinalAfter: func(issued []history.Input) Generator { return readInTransactions(keysOf(issued)) },
			}
		},
	}
	return w.At(isolation.StrictSerializable)
}

// At returns a copy of w that is checked at the given isolation level, or w itself if level is empty.
func (w Workload) At(level isolation.Level) Workload {
	if level != "" {
		w.Property = isolation.Property(level)
	}
	return w
}

// The transactions type generates the main phase of a transactional workload. It does not limit the request
// rate, so it must be wrapped with [Timed]. Its keys are named k1, k2, and so on.
type transactions struct {
	options  Options
	draw     func(t *transactions, rng *rand.Rand) []history.Micro
	keys     []txnKey  // the keys currently in use
	weights  []float64 // relative frequency of each key
	keysUsed int       // number of keys used so far
	last     int64     // last value generated, shared by all keys
}

type txnKey struct {
	name string
	left int // operations remaining on the key
}

func newTransactions(o Options, draw func(*transactions, *rand.Rand) []history.Micro) *transactions {
	t := &transactions{options: o, draw: draw, keys: make([]txnKey, max(2, o.Keys))}
	for i := range t.keys {
		t.weights = append(t.weights, math.Pow(float64(i+1), -o.Skew))
	}
	return t
}

// Next gives the next transaction to a random free client.
func (t *transactions) Next(v View) Next {
	if len(v.Free) == 0 {
		return Next{Status: Pending}
	}
	for i := range t.keys {
		if t.keys[i].left <= 0 {
			t.keysUsed++
			t.keys[i] = txnKey{keyName(t.keysUsed), min(t.options.OpsPerKey, maxOpsPerTxnKey)}
		}
	}
	c := pick(v.Rand, v.Free)
	return Next{
		Status: Ready, Client: c,
		Input: history.Input{F: history.Txn, Value: history.Transaction(t.draw(t, v.Rand)...)},
	}
}

// Done does nothing, since transactions do not depend on earlier results.
func (*transactions) Done(history.Op) {}

// readAll returns the final phase, which reads every key that was used.
func (t *transactions) readAll() Generator {
	var keys []string
	for n := range t.keysUsed {
		keys = append(keys, keyName(n+1))
	}
	return readInTransactions(keys)
}

// readInTransactions returns a final phase that reads the keys, a few in each transaction.
func readInTransactions(keys []string) Generator {
	var reads []history.Micro
	for _, key := range keys {
		reads = append(reads, history.Micro{F: history.Read, Key: key})
	}
	var all []history.Input
	for some := range slices.Chunk(reads, keysPerFinalRead) {
		all = append(all, history.Input{F: history.Txn, Value: history.Transaction(some...)})
	}
	return finalInputs(all)
}

// length returns the maximum number of operations in a transaction.
func (t *transactions) length() int { return cmp.Or(t.options.TxnLength, transactionLength) }

// drawRead randomly decides whether the next access is a read.
func (t *transactions) drawRead(rng *rand.Rand) bool {
	return cmp.Or(readFraction(t.options.Reads), halfReads).drawRead(rng)
}

// drawKey picks a random index into t.keys, weighted by Options.Skew.
func (t *transactions) drawKey(rng *rand.Rand) int {
	sum := 0.0
	for _, w := range t.weights {
		sum += w
	}
	at := rng.Float64() * sum
	for i, w := range t.weights {
		at -= w
		if at < 0 {
			return i
		}
	}
	return len(t.keys) - 1
}

func (t *transactions) read(key int) history.Micro {
	t.keys[key].left--
	return history.Micro{F: history.Read, Key: t.keys[key].name}
}

// update returns an operation that changes the key t.keys[key]. The argument f is history.Write or
// history.Append. Every update writes a unique value, even across keys.
func (t *transactions) update(f history.Func, key int) history.Micro {
	t.keys[key].left--
	t.last++
	return history.Micro{F: f, Key: t.keys[key].name, Value: t.options.value(t.last)}
}

// drawMixedTxn returns a function that generates transactions of random reads and updates. change is the
// kind of operation to use for the updates: history.Write or history.Append.
func drawMixedTxn(change history.Func) func(*transactions, *rand.Rand) []history.Micro {
	return func(t *transactions, rng *rand.Rand) (all []history.Micro) {
		for range 1 + rng.IntN(t.length()) {
			if key := t.drawKey(rng); t.drawRead(rng) {
				all = append(all, t.read(key))
			} else {
				all = append(all, t.update(change, key))
			}
		}
		return all
	}
}

// TxnAppend returns a workload, modeled on Elle's list-append, whose transactions append to lists and read
// them. Reading a list reveals the order of the appends to it, so the checker does not have to guess the
// order of writes.
func TxnAppend() Workload {
	return transactional("txn-append", "transactions that append to lists and read them, checked against an isolation level",
		drawMixedTxn(history.Append))
}

// TxnRegister returns a workload, modeled on Elle's rw-register, whose transactions read and write
// registers.
func TxnRegister() Workload {
	return transactional("txn-register",
		"transactions that write registers and read them, checked against an isolation level", drawMixedTxn(history.Write))
}

// WriteSkew returns a workload in which each transaction reads a pair of registers and writes one
// of them. Snapshot isolation lets two such transactions write different registers concurrently;
// serializability does not.
func WriteSkew() Workload {
	return transactional("write-skew",
		"transactions that read two registers and write one of them, checked against an isolation level", drawWriteSkewTxn)
}

// drawWriteSkewTxn generates a transaction that reads a pair of keys and writes one of them. If Options.Reads
// is set, that fraction of the transactions skips the write.
//
// Neighbours in t.keys form the pairs. With five keys, the pairs are (0, 1), (2, 3) and (4, 0).
func drawWriteSkewTxn(t *transactions, rng *rand.Rand) []history.Micro {
	first := t.drawKey(rng) &^ 1
	second := (first + 1) % len(t.keys)
	all := []history.Micro{t.read(first), t.read(second)}
	if t.options.Reads > 0 && t.drawRead(rng) {
		return all
	}
	if rng.IntN(2) == 0 {
		first = second
	}
	return append(all, t.update(history.Write, first))
}

// LongFork returns a workload, modeled on Jepsen's long-fork, in which a transaction either updates
// one key or reads several. A long fork occurs when two readers see two updates in opposite orders,
// which snapshot isolation forbids. The keys hold lists, which reveal the order of their updates.
func LongFork() Workload {
	return transactional("long-fork",
		"transactions that append to one list or read several, checked against an isolation level", drawLongForkTxn)
}

func drawLongForkTxn(t *transactions, rng *rand.Rand) (all []history.Micro) {
	if !t.drawRead(rng) {
		return []history.Micro{t.update(history.Append, t.drawKey(rng))}
	}
	for _, key := range rng.Perm(len(t.keys))[:min(t.length(), len(t.keys))] {
		all = append(all, t.read(key))
	}
	return all
}
