package workloads

import (
	"context"
	"io"
	"math/rand/v2"

	"senkei/checker"
	"senkei/checker/linearizable/porcupine"
	"senkei/checker/models"
	"senkei/checker/specs"
	"senkei/history"
)

// Register returns a workload, modeled on Jepsen's linearizable-register, in which clients read, write and
// compare-and-set single keys.
//
// The clients share Options.Keys keys, or are divided among them; see Options.KeyPerClient. After Options.OpsPerKey
// operations, a new key takes a key's place, because the cost of a check grows quickly with the number of operations per
// key. Keys are named k1, k2, … and are never reused. No value is written twice in a run.
//
// About half of the clients only read, so that reads continue while writers wait for a partitioned leader.
//
// If Options.With names compare-and-set or delete, a few further keys get that operation while they are empty, or are
// emptied by it.
func Register() Workload {
	return Workload{
		Name:      "register",
		Summary:   "reads, writes and compare-and-set of single keys, checked as a linearizable register",
		Object:    history.OnRegister,
		Functions: []history.Func{history.Read, history.Write, history.CAS},
		Spares:    []history.Func{history.CAS},
		Property:  specs.Register.Property,
		Phases:    registerPhases,
		Timeline: func(ctx context.Context, h history.History, lim checker.Limits, w io.Writer) error {
			return porcupine.Visualize(ctx, models.Register{}, lim, h, w)
		},
	}
}

func registerPhases(o Options) Phases {
	r := newRegister(o)
	phases := r.withFinalPhase(o, history.Input{F: history.Read})
	phases.Main = Timed(r, o)

	if o.has(history.CAS) || o.has(history.Delete) {
		e := &emptyKeyPhase{register: r, updates: map[history.NodeID]int{}}
		phases.Main, phases.Retired = Timed(e, o), e.isRetired
	}
	return phases
}

// The register type generates the main phase of the [Register] workload. It does not limit the request
// rate, so it must be wrapped with [Timed].
type register struct {
	*keyedPhase
	options   Options
	roles     [][]history.Func // the kinds of operation that each client may issue, by Client.Slot
	requests  []int            // how many each client has sent, by Client.Slot; unused with Options.KeyPerClient
	lastValue int64            // last value generated for a write
}

// registerKey generates the operations on one register.
type registerKey struct {
	*register
	seen []history.Value // values that clients observed, most recent last
}

var (
	reader       = []history.Func{history.Read}
	writer       = []history.Func{history.Write, history.CAS}
	readerWriter = []history.Func{history.Read, history.Read, history.Write, history.CAS}
)

func newRegister(o Options) *register {
	r := &register{options: o, requests: make([]int, o.Clients)}
	if o.KeyPerClient {
		for _, size := range o.groupSizes() {
			r.assignRoles(o, size)
		}
	} else {
		r.assignRoles(o, o.Clients)
	}

	r.keyedPhase = newKeyed(o, func() keyGenerator {
		return &registerKey{register: r, seen: []history.Value{history.Absent}}
	})
	return r
}

// Next gives the next request to a random free client.
func (r *register) Next(v View) Next {
	o := r.options
	if o.KeyPerClient || len(v.Free) == 0 {
		return r.keyedPhase.Next(v)
	}

	c := pick(v.Rand, v.Free)
	if o.Skew > 0 {
		return r.nextIn(pick(v.Rand, r.groups), c, v.Rand)
	}

	// The client visits the groups in turn. A random choice would at times put most of a burst on one key, and the cost of
	// a check is exponential in the number of open updates.
	groupSize := o.Clients / o.Keys
	group := (c.Slot/groupSize + r.requests[c.Slot]) % o.Keys
	r.requests[c.Slot]++
	return r.nextIn(r.groups[group*groupSize], c, v.Rand)
}

func (r *register) newValue() history.Value {
	r.lastValue++
	return r.options.value(r.lastValue)
}

// assignRoles handles a set of size clients that will work on the same key. For each of them, it decides which
// kinds of operation the client may issue, and appends the result to r.roles.
//
// Normally some clients only read, and the others only write (see isReader). If that would leave the key without
// a reader or without a writer, all of its clients both read and write. If the clients share all keys, so does a node's
// only client.
func (r *register) assignRoles(o Options, size int) {
	first, readers := len(r.roles), 0
	for range size {
		if o.isReader(len(r.roles)) {
			readers++
			r.roles = append(r.roles, reader)
		} else {
			r.roles = append(r.roles, writer)
		}
	}

	lacksRole := readers == 0 || readers == size
	for slot := first; slot < len(r.roles); slot++ {
		isOnlyClient := slot < o.Nodes && slot+o.Nodes >= o.Clients
		if lacksRole || !o.KeyPerClient && isOnlyClient {
			r.roles[slot] = readerWriter
		}
	}
}

// isReader reports whether the client with the given index (Client.Slot) only reads. Clients are assigned to
// nodes round-robin, and the clients of each node alternate between readers and writers. For example, with
// four nodes:
//
//	            n1 n2 n3 n4
//	slots 0-3:  R  W  R  W
//	slots 4-7:  W  R  W  R
func (o Options) isReader(slot int) bool { return (slot%o.Nodes+slot/o.Nodes)%2 == 0 }

func (k *registerKey) next(rng *rand.Rand, c Client, readShare readFraction) history.Input {
	roles := k.roles[c.Slot]
	if k.options.Reads > 0 {
		roles = writer
		if readShare.drawRead(rng) {
			roles = reader
		}
	}
	in := history.Input{F: pick(rng, roles)}
	if in.F == history.CAS && k.options.lacks(history.CAS) {
		in.F = history.Write
	}
	if in.F != history.Read {
		in.Value = k.newValue()
	}
	if in.F == history.CAS {
		in.Expect = k.expect(rng)
	}
	return in
}

// done records the value that a successful operation read or wrote.
func (k *registerKey) done(op history.Op) {
	if op.Outcome != history.OK {
		return
	}
	value := op.Out.Value
	if op.In.F == history.Write || op.Out.Swapped {
		value = op.In.Value
	}
	if value != k.seen[len(k.seen)-1] {
		k.seen = append(k.seen, value)
	}
}

// expect chooses the expected value of a compare-and-set. It usually picks the last value seen, so that many
// swaps succeed. One time in five it picks any value seen so far. That value is probably outdated, so the
// store should reject the swap.
func (k *registerKey) expect(rng *rand.Rand) history.Value {
	if rng.IntN(5) == 0 {
		return pick(rng, k.seen)
	}
	return k.seen[len(k.seen)-1]
}

func pick[T any](rng *rand.Rand, from []T) T { return from[rng.IntN(len(from))] }
