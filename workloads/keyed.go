package workloads

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"

	"senkei/history"
)

// keyGenerator generates the operations on one key.
type keyGenerator interface {
	// next returns client c's next request. readShare is the probability that the request is a read. A workload
	// without reads ignores it.
	next(rng *rand.Rand, c Client, readShare readFraction) history.Input
	// done is called when an operation on the key completes.
	done(op history.Op)
}

// keyedPhase is the main phase of most workloads. It divides the clients into groups, and each group works on
// one key. A workload supplies a keyGenerator for each key. keyedPhase never makes a client wait, so wrap it
// with [Timed] to limit the rate.
//
// After Options.OpsPerKey operations, a group moves on to a new key, because long histories are costly to
// check. Keys are named k1, k2, … and are never reused.
//
// In a large enough group, about half of the clients are read-only by default (see newKeyed). They keep
// reading while the others are stuck writing to a partitioned leader.
type keyedPhase struct {
	opsPerKey    int
	newGenerator func() keyGenerator
	groups       []*clientGroup          // each client's group, by Client.Slot
	readShares   []readFraction          // read probability, by slot
	current      map[string]*clientGroup // groups by their current key
	keysUsed     int                     // number of keys used so far
}

// clientGroup is the state shared by a group of clients that work on the same key.
type clientGroup struct {
	key       string
	left      int // operations remaining on the key
	generator keyGenerator
}

// newKeyed divides the clients into groups. All clients in a group work on the same key. It also decides what
// fraction of each client's operations are reads. A workload without reads ignores that fraction. So does
// Register, which uses assignRoles instead unless Options.Reads is set.
func newKeyed(o Options, fresh func() keyGenerator) *keyedPhase {
	k := &keyedPhase{opsPerKey: o.OpsPerKey, newGenerator: fresh, current: map[string]*clientGroup{}}
	for _, size := range o.groupSizes() {
		group := &clientGroup{}
		for range size {
			readShare := cmp.Or(readFraction(o.Reads), halfReads)
			// Unless the user set Options.Reads, make some clients read-only. Do this only if each node has at
			// least two clients working on the same key. Otherwise a node's only client might be read-only, and
			// that node would get no writes for the key.
			if o.Reads == 0 && size >= 2*o.Nodes && o.isReader(len(k.groups)) {
				readShare = allReads
			}
			k.readShares = append(k.readShares, readShare)
			k.groups = append(k.groups, group)
		}
	}
	return k
}

// groupSizes divides the clients into o.Keys groups, and returns the size of each. Each group works on one
// key at a time. The first group gets the clients with the lowest indices (Client.Slot), and so on.
//
// If o.Skew is 0, the groups have equal sizes, except that the last group also takes the remainder. Otherwise
// the sizes approximate a Zipf distribution, with at least one client per group. For example, 11 clients on 3
// keys with a Skew of 1 form groups of 6, 3 and 2.
func (o Options) groupSizes() []int {
	sizes := make([]int, o.Keys)
	if o.Skew > 0 {
		for n := range o.Clients {
			if n < o.Keys {
				sizes[n]++
				continue
			}
			load := func(i int) float64 { return float64(sizes[i]+1) * math.Pow(float64(i+1), o.Skew) }
			next := 0
			for i := range sizes {
				if load(i) < load(next) {
					next = i
				}
			}
			sizes[next]++
		}
		return sizes
	}
	for i := range sizes {
		sizes[i] = o.Clients / o.Keys
	}
	sizes[o.Keys-1] += o.Clients % o.Keys
	return sizes
}

const keyPrefix = "k"

func keyName(n int) string { return fmt.Sprintf("%s%d", keyPrefix, n) }

// Next gives the next request to a random free client.
func (k *keyedPhase) Next(v View) Next {
	if len(v.Free) == 0 {
		return Next{Status: Pending}
	}
	c := pick(v.Rand, v.Free)
	group := k.groups[c.Slot]

	// The holder of a lock may be a client of a dead node, but the lock of a new key is certainly free.
	if l, isLock := group.generator.(*lock); isLock && v.NeedsWrite && l.refused >= stuckAfter {
		group.left = 0
	}
	return k.nextIn(group, c, v.Rand)
}

// nextIn returns a request of client c on the key of the given group.
func (k *keyedPhase) nextIn(group *clientGroup, c Client, rng *rand.Rand) Next {
	if group.left == 0 {
		delete(k.current, group.key)
		*group = clientGroup{key: k.newKey(), left: k.opsPerKey, generator: k.newGenerator()}
		k.current[group.key] = group
	}
	group.left--
	in := group.generator.next(rng, c, k.readShares[c.Slot])
	in.Key = group.key
	return Next{Status: Ready, Client: c, Input: in}
}

func (k *keyedPhase) newKey() string {
	k.keysUsed++
	return keyName(k.keysUsed)
}

// Done passes op to the generator of op's key, if that key is still in use.
func (k *keyedPhase) Done(op history.Op) {
	if group := k.current[op.In.Key]; group != nil {
		group.generator.done(op)
	}
}

// isRetired reports whether the main phase is finished with the key, so that only the final phase will still use it.
func (k *keyedPhase) isRetired(key string) bool {
	group, current := k.current[key]
	return !current || group.left == 0
}

// keys returns every key that had operations.
func (k *keyedPhase) keys() []string {
	var keys []string
	for n := range k.keysUsed {
		keys = append(keys, keyName(n+1))
	}
	return keys
}

// withFinalPhase returns the two phases of a complete workload. The receiver becomes the main phase. The final
// phase sends the request final, usually a read, once for each key that the main phase used.
func (k *keyedPhase) withFinalPhase(o Options, final history.Input) Phases {
	return Phases{
		Main:  Timed(k, o),
		Final: func() Generator { return finalRequests(k.keys(), final, untilEmpty(k.opsPerKey)) },
		FinalAfter: func(issued []history.Input) Generator {
			return finalRequests(keysOf(issued), final, untilEmpty(len(issued)))
		},
		Retired: k.isRetired,
	}
}

// statelessGenerator is a keyGenerator whose requests do not depend on the client or on earlier results.
type statelessGenerator func(rng *rand.Rand, readShare readFraction) history.Input

func (g statelessGenerator) next(rng *rand.Rand, _ Client, readShare readFraction) history.Input {
	return g(rng, readShare)
}

func (statelessGenerator) done(history.Op) {}

// readOrUpdate returns a generator that chooses at random between a read and an update. "read" is the kind of
// operation to use for reads, such as history.Read. The generator calls change to create each update.
func readOrUpdate(read history.Func, change func(rng *rand.Rand) history.Input) statelessGenerator {
	return func(rng *rand.Rand, readShare readFraction) history.Input {
		if readShare.drawRead(rng) {
			return history.Input{F: read}
		}
		return change(rng)
	}
}

// newElements returns a main phase in which clients insert elements into collections, and read the
// collections. put and "read" are the kinds of operation to use, such as history.Enqueue and
// history.Dequeue.
//
// element creates the values to insert. It is called with 1, 2, 3 and so on, so that no value
// is inserted twice in a run.
func newElements(o Options, put, read history.Func, element func(n int64) history.Value) *keyedPhase {
	last := int64(0)
	return newKeyed(o, func() keyGenerator {
		return readOrUpdate(read, func(*rand.Rand) history.Input {
			last++
			return history.Input{F: put, Value: element(last)}
		})
	})
}

// readFraction is the fraction of a client's operations that are reads.
type readFraction float64

const (
	noReads   readFraction = 0
	halfReads readFraction = 0.5
	allReads  readFraction = 1
)

// drawRead decides at random whether the next operation is a read. It returns true with probability f.
func (f readFraction) drawRead(rng *rand.Rand) bool {
	switch f {
	case allReads:
		return true
	case halfReads:
		return rng.IntN(2) == 0
	default:
		return rng.Float64() < float64(f)
	}
}
