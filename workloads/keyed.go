package workloads

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"

	"senkei/history"
)

// object is what clients do with one key as long as it is in use.
type object interface {
	// next returns what a client does, of which so much is to look, where the object can be
	// looked at.
	next(rng *rand.Rand, c Client, looks share) history.Input
	// done notes how an operation on the key ended.
	done(op history.Op)
}

// keyed is a main phase without regard to time: groups of clients that each work on one key,
// until the key has had Options.OpsPerKey operations; then a new key takes its place, because
// the time that a check takes grows fast with the operations on one key. Keys are named k1, k2,
// … and never come back.
//
// Where a group has two clients for each node, one of them only looks, so that writers who wait
// for a cut-off leader do not keep others from it. Else every client does everything. So each
// key has on each node who changes it and who looks, if the group is as large as the cluster.
// Registers give their clients roles of their own.
type keyed struct {
	opsPerKey int
	fresh     func() object
	groups    []*shared          // by slot
	looks     []share            // by slot
	current   map[string]*shared // by the key that it works on
	begun     int                // keys
}

// shared is a set of slots that work on the same key.
type shared struct {
	key    string
	left   int // operations that the key has left
	object object
}

func newKeyed(o Options, fresh func() object) *keyed {
	k := &keyed{opsPerKey: o.OpsPerKey, fresh: fresh, current: map[string]*shared{}}
	for _, size := range o.groups() {
		group := &shared{}
		for range size {
			looks := cmp.Or(share(o.Reads), half)
			if o.Reads == 0 && size >= 2*o.Nodes && o.reads(len(k.groups)) {
				looks = always
			}
			k.looks = append(k.looks, looks)
			k.groups = append(k.groups, group)
		}
	}
	return k
}

// groups are the sizes of the groups of clients, which the slots belong to in turn. The last one
// takes the rest. Where they are skewed, each has one client at least, and the others go one by one
// to whichever has the fewest for its share.
func (o Options) groups() []int {
	sizes := make([]int, o.Keys)
	if o.Skew > 0 {
		for n := range o.Clients {
			next := n
			for i := range sizes {
				claim := func(i int) float64 { return float64(sizes[i]+1) * math.Pow(float64(i+1), o.Skew) }
				if n >= o.Keys && (next == n || claim(i) < claim(next)) {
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

func keyName(n int) string { return fmt.Sprintf("k%d", n) }

// Next gives the next request to any of the free clients.
func (k *keyed) Next(v View) Next {
	if len(v.Free) == 0 {
		return Next{Status: Pending}
	}
	c := pick(v.Rand, v.Free)
	group := k.groups[c.Slot]
	if group.left == 0 {
		delete(k.current, group.key)
		k.begun++
		*group = shared{key: keyName(k.begun), left: k.opsPerKey, object: k.fresh()}
		k.current[group.key] = group
	}
	group.left--
	in := group.object.next(v.Rand, c, k.looks[c.Slot])
	in.Key = group.key
	return Next{Status: Ready, Client: c, Input: in}
}

// Done tells the object of the key, if that is in use still.
func (k *keyed) Done(op history.Op) {
	if group := k.current[op.In.Key]; group != nil {
		group.object.done(op)
	}
}

// retired reports whether the key takes no further operation but its final one.
func (k *keyed) retired(key string) bool {
	group, current := k.current[key]
	return !current || group.left == 0
}

// keys returns every key that had operations.
func (k *keyed) keys() []string {
	var keys []string
	for n := range k.begun {
		keys = append(keys, keyName(n+1))
	}
	return keys
}

// phases returns the phases of a workload whose final phase sends the same request for every key.
func (k *keyed) phases(o Options, final history.Input) Phases {
	return Phases{
		Main:    Timed(k, o),
		Final:   func() Generator { return finally(k.keys(), final) },
		Retired: k.retired,
	}
}

// forgetful is an object whose clients need to know nothing of it.
type forgetful func(rng *rand.Rand, looks share) history.Input

func (f forgetful) next(rng *rand.Rand, _ Client, looks share) history.Input { return f(rng, looks) }

func (forgetful) done(history.Op) {}

// lookOrChange is an object at which clients look, or which they change.
func lookOrChange(look history.Func, change func(rng *rand.Rand) history.Input) forgetful {
	return func(rng *rand.Rand, looks share) history.Input {
		if looks.drawn(rng) {
			return history.Input{F: look}
		}
		return change(rng)
	}
}

// newElements returns objects into which clients put elements, none of them twice in a run, and at
// which they look. The elements are made of the numbers from 1 on.
func newElements(o Options, put, look history.Func, element func(n int64) history.Value) *keyed {
	last := int64(0)
	return newKeyed(o, func() object {
		return lookOrChange(look, func(*rand.Rand) history.Input {
			last++
			return history.Input{F: put, Value: element(last)}
		})
	})
}

// share is how much of what a client does is to look.
type share float64

const (
	half   share = 0.5
	always share = 1
)

// drawn reports whether the client looks this time.
func (s share) drawn(rng *rand.Rand) bool {
	switch s {
	case always:
		return true
	case half:
		return rng.IntN(2) == 0
	default:
		return rng.Float64() < float64(s)
	}
}
