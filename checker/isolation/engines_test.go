package isolation

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/history/txn"
)

var runs = flag.Uint64("runs", 20, "how many histories are recorded from each tiny database")

// engine is a toy database that provides one isolation level, and nothing stronger.
type engine interface {
	// step advances a transaction. The outcome is Unknown until it has ended.
	step(rng *rand.Rand, t *request) txn.Outcome
}

// request is a transaction as an engine sees it.
type request struct {
	session int
	ops     []history.Micro
	done    int                      // operations
	wrote   map[string]history.Value // by key: the value as this transaction sees it
	at      int                      // the index of the state that it reads
}

// execute runs the transaction's next operation against store.
func (r *request) execute(store map[string]history.Value) {
	op := &r.ops[r.done]
	holds, own := r.wrote[op.Key]
	if !own {
		holds = store[op.Key]
	}
	switch {
	case op.F == history.Read:
		op.Value = holds
	case op.F == history.Append && holds != history.Absent:
		r.wrote[op.Key] = holds[:len(holds)-1] + "," + op.Value + "]"
	case op.F == history.Append:
		r.wrote[op.Key] = "[" + op.Value + "]"
	default:
		r.wrote[op.Key] = op.Value
	}
	r.done++
}

// versioned is a multi-version engine. Under snapshot isolation the first committer wins. Under a
// serializable level, writing transactions run one at a time. Reads are as stale as the level allows.
type versioned struct {
	graphShape
	states  []map[string]history.Value // after each commit
	changed map[string]int             // by key: the last state that changed it
	seen    map[int]int                // by session: the newest state that it has seen
}

// lag is how many states a versioned store may be behind.
const lag = 6

func (ve *versioned) step(rng *rand.Rand, t *request) txn.Outcome {
	latest := len(ve.states) - 1
	if t.done == 0 {
		oldest := max(0, latest-lag)
		writes := slices.ContainsFunc(t.ops, func(op history.Micro) bool { return op.F != history.Read })
		switch {
		case ve.order == byTime || writes && !ve.snapshots:
			oldest = latest
		case ve.order == bySession:
			oldest = max(oldest, ve.seen[t.session])
		}
		t.at = oldest + rng.IntN(latest-oldest+1)
		for t.done < len(t.ops) {
			t.execute(ve.states[t.at])
		}
		if ve.snapshots {
			return txn.Unknown
		}
	}
	for key := range t.wrote {
		if ve.changed[key] > t.at {
			return txn.Aborted
		}
	}
	ve.seen[t.session] = t.at
	if len(t.wrote) > 0 {
		next := maps.Clone(ve.states[latest])
		for key, v := range t.wrote {
			next[key], ve.changed[key] = v, latest+1
		}
		ve.states, ve.seen[t.session] = append(ve.states, next), latest+1
	}
	return txn.Committed
}

// locking implements read committed: a write locks its key until the transaction ends, and a read
// returns the last committed value.
type locking struct {
	store map[string]history.Value
	locks map[string]*request
}

func (l *locking) step(rng *rand.Rand, t *request) txn.Outcome {
	outcome := txn.Committed
	if t.done < len(t.ops) {
		op := t.ops[t.done]
		holder := l.locks[op.Key]
		if op.F == history.Read || holder == nil || holder == t {
			if t.execute(l.store); op.F != history.Read {
				l.locks[op.Key] = t
			}
			return txn.Unknown
		}
		if rng.IntN(10) > 0 {
			return txn.Unknown // it waits, maybe in a deadlock
		}
		outcome = txn.Aborted
	}
	for key, v := range t.wrote {
		if delete(l.locks, key); outcome == txn.Committed {
			l.store[key] = v
		}
	}
	return outcome
}

// replicated implements causal consistency. Its replicas commit independently and exchange their
// writes. Each session stays at one replica. Of two writes to a key, the later stamp wins.
type replicated [3]replica

type replica struct {
	store  map[string]history.Value
	stamps map[string]int // by key: the stamp of the current value
	clock  int            // at least as high as every stamp
	sent   []message
	known  [3]int // how many messages of each replica were applied here
}

// message is a transaction that committed at one replica.
type message struct {
	wrote map[string]history.Value
	stamp int
	after [3]int // its causal dependencies, as a vector clock
}

func (r *replicated) step(rng *rand.Rand, t *request) txn.Outcome {
	replicas := len(r)
	to, from := &r[rng.IntN(replicas)], rng.IntN(replicas)
	if next := to.known[from]; next < len(r[from].sent) {
		m := r[from].sent[next]
		ready := true
		for other, n := range m.after {
			ready = ready && to.known[other] >= n
		}
		if ready {
			to.apply(from, m)
		}
	}
	at := t.session % replicas
	here := &r[at]
	if t.done == 0 {
		for t.done < len(t.ops) {
			t.execute(here.store)
		}
		return txn.Unknown
	}
	if len(t.wrote) > 0 {
		m := message{t.wrote, (here.clock/replicas+1)*replicas + at, here.known}
		here.sent = append(here.sent, m)
		here.apply(at, m)
	}
	return txn.Committed
}

func (r *replica) apply(from int, m message) {
	r.known[from]++
	r.clock = max(r.clock, m.stamp)
	for key, v := range m.wrote {
		if m.stamp > r.stamps[key] {
			r.store[key], r.stamps[key] = v, m.stamp
		}
	}
}

// engineFor returns an engine that provides a level.
func engineFor(l Level) engine {
	switch l {
	case PL2, ReadCommitted:
		return &locking{map[string]history.Value{}, map[string]*request{}}
	case Causal:
		e := &replicated{}
		for i := range e {
			e[i].store, e[i].stamps = map[string]history.Value{}, map[string]int{}
		}
		return e
	default:
		return &versioned{shapes[l], []map[string]history.Value{{}}, map[string]int{}, map[int]int{}}
	}
}

// runClients runs concurrent clients against an engine, and returns their history.
func runClients(rng *rand.Rand, e engine, lists bool, txns int) *txn.History {
	type client struct {
		request
		busy, gone bool // gone: the client gave up, but its transaction continues
		outcome    txn.Outcome
	}
	clients, keys := make([]client, 3+rng.IntN(10)), 2+rng.IntN(4)
	for i := range clients {
		clients[i].session = i
	}
	var b txn.Builder
	line, values := 0, 0
	tell := func(c *client, begins bool, outcome txn.Outcome) {
		line++
		if err := b.Add(&txn.Event{Line: line, Client: strconv.Itoa(c.session), Begins: begins, Outcome: outcome,
			Ops: c.ops}); err != nil {
			panic(err)
		}
	}
	for begun, open := 0, 0; begun < txns || open > 0; {
		c := &clients[rng.IntN(len(clients))]
		if !c.busy {
			if begun == txns {
				continue
			}
			c.request = request{session: c.session, wrote: map[string]history.Value{}}
			for range 1 + rng.IntN(4) {
				op := history.Micro{F: history.Read, Key: strconv.Itoa(rng.IntN(keys))}
				if rng.IntN(2) == 0 {
					values++
					if op.F, op.Value = history.Write, history.Int(int64(values)); lists {
						op.F = history.Append
					}
				}
				c.ops = append(c.ops, op)
			}
			c.busy, c.outcome, begun, open = true, txn.Unknown, begun+1, open+1
			tell(c, true, txn.Unknown)
			continue
		}
		if !c.gone && rng.IntN(200) == 0 {
			tell(c, false, txn.Unknown)
			c.gone = true
		}
		if c.outcome == txn.Unknown {
			c.outcome = e.step(rng, &c.request)
			continue
		}
		if c.gone { // another client takes its place
			c.session, c.gone = c.session+len(clients), false
		} else {
			tell(c, false, c.outcome)
		}
		c.busy, open = false, open-1
	}
	h, err := b.History()
	if err != nil {
		panic(err)
	}
	return h
}

func TestEnginesSatisfyExactlyTheirLevel(t *testing.T) {
	const long = 300 // transactions
	for _, level := range Levels {
		for _, lists := range []bool{false, true} {
			if lists && level.isRegistersOnly() || !lists && level == PL2 || level == ReadAtomic {
				// The locking engine is tested as PL-2 on lists and as read committed on registers.
				// No engine provides read atomic.
				continue
			}
			t.Run(fmt.Sprintf("%s, lists %v", level, lists), func(t *testing.T) {
				seen, all := map[Level]int{}, 0
				for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
					rng := rand.New(rand.NewPCG(seed, 6))
					txns := long
					if seed%4 == 3 {
						txns = 1 + rng.IntN(60)
					} else {
						all++
					}
					for _, v := range CheckLevels(t.Context(), runClients(rng, engineFor(level), lists, txns), Levels...) {
						switch {
						case lists && v.Level.isRegistersOnly():
						case level.Implies(v.Level):
							require.Equal(t, checker.Valid, v.Status, "seed %d: %+v", seed, v)
						case txns == long && v.Status == checker.Invalid:
							seen[v.Level]++
						}
					}
				}
				t.Logf("%d long histories; refuted: %v", all, seen)
				for stronger, implied := range weaker {
					if slices.Contains(implied, level) && !(lists && stronger.isRegistersOnly()) {
						require.GreaterOrEqual(t, 10*seen[stronger], 9*all, "%s", stronger)
					}
				}
			})
		}
	}
}
