package converge

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

// The brute force tries every world: every choice of the updates that took effect, and for a log every choice of their
// offsets. A history is invalid if no world allows it, and valid if some world allows it and the replicas reached it.

const clients = 2

// sample is a random history: a main phase of overlapping operations, and then some last reads.
type sample struct {
	history.History
	updates, reads []history.Op // reads holds only successful ones
	mainEnd        int          // operations from this ID on are the last reads
	waited         bool         // they began after the replicas' time
}

// store answers the requests of a sample. It is right most of the time.
type store interface {
	update() (in history.Input, result history.Value)
	apply(in history.Input, result history.Value)
	read(complete bool) (in history.Input, result history.Value)
}

func drawSample(rng *rand.Rand, st store) sample {
	s := newScript()
	var finish [clients]func()
	step := func(client int) {
		if f := finish[client]; f != nil {
			finish[client] = nil
			f()
			return
		}
		in, result := st.read(false)
		outcome := []history.Outcome{acked, acked, acked, acked, unsure, failed}[rng.IntN(6)]
		if rng.IntN(2) == 0 {
			in, result = st.update()
			if outcome == acked || outcome == unsure && rng.IntN(2) == 0 || rng.IntN(10) == 0 {
				st.apply(in, result)
			}
		}
		s.invoke(client, in)
		finish[client] = func() { s.complete(client, result, outcome) }
	}
	for range 1 + rng.IntN(9) {
		step(rng.IntN(clients))
	}
	for client := range clients {
		if finish[client] != nil {
			step(client)
		}
	}
	drawn, lastReads := sample{waited: rng.IntN(4) > 0}, 0
	if drawn.waited {
		s.wait()
	}
	for _, client := range rng.Perm(clients) {
		if rng.IntN(10) > 0 {
			in, result := st.read(rng.IntN(5) > 0)
			s.do(client, in, result, acked)
			lastReads++
		}
	}
	drawn.History = s.history()
	drawn.mainEnd = len(drawn.Ops) - lastReads
	for _, op := range drawn.Ops {
		if !op.In.F.IsRead() {
			drawn.updates = append(drawn.updates, op)
		} else if op.Outcome == acked {
			drawn.reads = append(drawn.reads, op)
		}
	}
	return drawn
}

func (s sample) isFinal(read history.Op) bool { return s.waited && read.ID >= s.mainEnd }

// onEveryNode reports whether each node that got a request satisfies a condition on its successful reads.
func (s sample) onEveryNode(holds func(reads []history.Op) bool) bool {
	return every(s.Ops, func(op history.Op) bool {
		return holds(slices.DeleteFunc(slices.Clone(s.reads), func(read history.Op) bool { return read.Node != op.Node }))
	})
}

func every[T any](items []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(items, func(item T) bool { return !holds(item) })
}

// worlds returns each subset of updates that has all acknowledged ones, if strict, and no failed one.
func worlds(updates []history.Op, strict bool) [][]history.Op {
	all := [][]history.Op{nil}
	for _, op := range updates {
		var next [][]history.Op
		for _, w := range all {
			if op.Outcome != acked || !strict {
				next = append(next, w)
			}
			if op.Outcome != failed {
				next = append(next, append(slices.Clone(w), op))
			}
		}
		all = next
	}
	return all
}

func (s sample) status(allowed, reached bool) checker.Status {
	switch {
	case !allowed:
		return invalid
	case reached && slices.ContainsFunc(s.updates, func(op history.Op) bool { return op.Outcome == acked }):
		return valid
	default:
		return undecided
	}
}

func requireAgreement(
	t *testing.T, p checker.Property, newStore func(*rand.Rand) store, brute func(sample) checker.Status,
) {
	counts := map[checker.Status]int{}
	const samples = 5000
	for seed := range uint64(samples) {
		rng := rand.New(rand.NewPCG(seed, 0))
		s := drawSample(rng, newStore(rng))
		v := check(t, p, s.History)
		if want := brute(s); want != v.Status {
			t.Fatalf("seed %d: the brute force says %v, the property %v: %s\n%v", seed, want, v.Status, v.Reason, s.Ops)
		}
		counts[v.Status]++
	}
	t.Log(counts)
	for _, status := range []checker.Status{valid, invalid, undecided} {
		require.Greater(t, counts[status], samples/10, "too few samples are %v", status)
	}
}

// addStore is a set, or a counter if sums is set.
type addStore struct {
	rng     *rand.Rand
	sums    bool
	applied []history.Value
}

func (s *addStore) draw() history.Value { return history.Int(s.rng.Int64N(8) - 2) }

func (s *addStore) update() (history.Input, history.Value) {
	return history.Input{F: history.Add, Value: s.draw()}, history.Absent
}

func (s *addStore) apply(in history.Input, _ history.Value) {
	if s.sums || !slices.Contains(s.applied, in.Value) {
		s.applied = append(s.applied, in.Value)
	}
}

func (s *addStore) read(complete bool) (history.Input, history.Value) {
	items := slices.DeleteFunc(slices.Clone(s.applied), func(history.Value) bool { return !complete && s.rng.IntN(2) == 0 })
	if s.rng.IntN(20) == 0 {
		items = append(items, s.draw())
	}
	if !s.sums {
		return history.Input{F: history.Read}, history.List(items...)
	}
	var sum int64
	for _, v := range items {
		sum += number(v)
	}
	return history.Input{F: history.Read}, history.Int(sum)
}

func number(v history.Value) int64 {
	n, err := strconv.ParseInt(string(v), 10, 64)
	if err != nil {
		panic(err)
	}
	return n
}

func has(read history.Op, v history.Value) bool {
	return slices.Contains(slices.Collect(read.Out.Value.Elements()), v)
}

func newSetStore(rng *rand.Rand) store { return &addStore{rng: rng} }

func TestSetAgreesWithBruteForce(t *testing.T) {
	requireAgreement(t, Set(testOptions), newSetStore, func(s sample) checker.Status {
		explains := func(world []history.Op, read history.Op) bool {
			items := slices.Sorted(read.Out.Value.Elements())
			return len(slices.Compact(slices.Clone(items))) == len(items) && every(items, func(v history.Value) bool {
				return slices.ContainsFunc(world, func(add history.Op) bool {
					return add.In.Value == v && add.Invoke < read.Complete
				})
			})
		}
		shows := func(world []history.Op, read history.Op) bool {
			return every(world, func(add history.Op) bool { return has(read, add.In.Value) })
		}
		var allowed, reached bool
		for _, early := range worlds(s.updates, true) { // the adds that took effect in the main phase
			allowed = allowed || every(s.reads, func(read history.Op) bool {
				if !s.isFinal(read) {
					return explains(early, read)
				}
				return shows(early, read) && slices.ContainsFunc(worlds(s.updates, true), func(late []history.Op) bool {
					return explains(late, read)
				})
			})
			reached = reached || every(s.reads, func(read history.Op) bool { return explains(early, read) }) &&
				s.onEveryNode(func(reads []history.Op) bool { return len(reads) > 0 && shows(early, reads[len(reads)-1]) })
		}
		return s.status(allowed, reached)
	})
}

func TestSetStatisticsAgreeWithBruteForce(t *testing.T) {
	for seed := range uint64(3000) {
		rng := rand.New(rand.NewPCG(seed, 1))
		s := drawSample(rng, newSetStore(rng))
		var want SetStats
		var stable, lost []int64
		seen := map[history.Value]bool{}
		for _, add := range s.updates {
			seen[add.In.Value] = true
			want.Attempts++
			known, with, without := history.Op{Complete: history.Never}, history.Op{Invoke: -1}, history.Op{Invoke: -1}
			if add.Outcome == acked {
				known = add
			}
			for _, read := range s.reads {
				switch {
				case read.Complete < add.Invoke:
				case !has(read, add.In.Value):
					without = read
				case read.Complete < known.Complete:
					known, with = read, read
				default:
					with = read
				}
			}
			switch {
			case with.Invoke > without.Invoke:
				stable = append(stable, int64(max(0, without.Start-known.End)/time.Millisecond))
				if stable[len(stable)-1] > 0 {
					want.Stale = append(want.Stale, add.In.Value)
				}
			case known.Complete < without.Invoke:
				lost = append(lost, int64(max(0, with.Start-known.End)/time.Millisecond))
				want.Lost = append(want.Lost, add.In.Value)
			default:
				want.NeverRead = append(want.NeverRead, add.In.Value)
			}
		}
		if len(seen) < len(s.updates) { // Maelstrom adds each element once
			continue
		}
		want.Stable, want.StableLatencies, want.LostLatencies = len(stable), quantiles(stable), quantiles(lost)
		require.Equal(t, want, SetStatistics(s.History), "seed %d", seed)
		if len(want.Lost) > 0 {
			require.NotEqual(t, valid, check(t, Set(testOptions), s.History).Status, "seed %d", seed)
		}
	}
}

func TestCounterAgreesWithBruteForce(t *testing.T) {
	newStore := func(rng *rand.Rand) store { return &addStore{rng: rng, sums: true} }
	sums := func(adds []history.Op, strict bool) (all []int64) {
		for _, world := range worlds(adds, strict) {
			var sum int64
			for _, add := range world {
				sum += number(add.In.Value)
			}
			all = append(all, sum)
		}
		return all
	}
	requireAgreement(t, Counter(testOptions), newStore, func(s sample) checker.Status {
		allowed := every(s.reads, func(read history.Op) bool {
			n := number(read.Out.Value)
			if s.isFinal(read) {
				return slices.Contains(sums(s.updates, true), n)
			}
			isLater := func(add history.Op) bool { return add.Invoke > read.Complete }
			partial := sums(slices.DeleteFunc(slices.Clone(s.updates), isLater), false)
			return slices.Contains(partial, n)
		})
		followsAdds := func(read history.Op) bool {
			return every(s.updates, func(add history.Op) bool {
				return add.Outcome == failed || add.Outcome == unsure && add.Invoke < read.Invoke || add.Complete < read.Invoke
			})
		}
		reached := slices.ContainsFunc(sums(s.updates, true), func(sum int64) bool {
			return s.onEveryNode(func(reads []history.Op) bool {
				return len(reads) > 0 && followsAdds(reads[len(reads)-1]) && number(reads[len(reads)-1].Out.Value) == sum
			})
		})
		return s.status(allowed, reached)
	})
}

// logStore is a log with gaps.
type logStore struct {
	rng     *rand.Rand
	next    int64
	applied []entry
}

func (s *logStore) update() (history.Input, history.Value) {
	s.next += 1 + s.rng.Int64N(2)
	offset := s.next
	if s.rng.IntN(15) == 0 {
		offset = s.rng.Int64N(s.next)
	}
	return history.Input{F: history.Append, Key: "7", Value: history.Int(s.rng.Int64N(12))}, history.Int(offset)
}

func (s *logStore) apply(in history.Input, offset history.Value) {
	s.applied = append(s.applied, entry{number(offset), in.Value})
}

func (s *logStore) read(complete bool) (history.Input, history.Value) {
	from, end := int64(0), len(s.applied)
	if !complete {
		from, end = s.rng.Int64N(s.next+1), s.rng.IntN(end+1)
	}
	var items []history.Value
	for _, e := range s.applied[:end] {
		if s.rng.IntN(40) == 0 {
			e.offset++
		}
		if isRight := s.rng.IntN(20) > 0; (e.offset >= from) == isRight {
			items = append(items, history.List(history.Int(e.offset), e.value))
		}
	}
	return history.Input{F: history.Poll, Value: `{"7":` + history.Int(from) + "}"}, `{"7":` + history.List(items...) + "}"
}

// placement is an append that took effect at an offset.
type placement struct {
	offset int64
	append history.Op
}

// logs returns each way to place the appends, ordered by offset. An append of unknown outcome gets one of the given
// offsets, or none.
func logs(appends []history.Op, offsets []int64) [][]placement {
	all := [][]placement{nil}
	for _, op := range appends {
		var next [][]placement
		var choices []int64
		switch op.Outcome {
		case acked:
			choices = []int64{number(op.Out.Value)}
		case unsure:
			choices, next = offsets, slices.Clone(all)
		default:
			continue
		}
		for _, log := range all {
			for _, offset := range choices {
				if every(log, func(p placement) bool {
					isOrdered := p.append.Process == op.Process && op.Outcome == acked
					return p.offset < offset || p.offset > offset && !isOrdered
				}) {
					next = append(next, append(slices.Clone(log), placement{offset, op}))
				}
			}
		}
		all = next
	}
	for _, log := range all {
		slices.SortFunc(log, func(a, b placement) int { return cmp.Compare(a.offset, b.offset) })
	}
	return all
}

func TestLogAgreesWithBruteForce(t *testing.T) {
	newStore := func(rng *rand.Rand) store { return &logStore{rng: rng} }
	entriesOf := func(poll history.Op) (entries []entry) {
		for item := range onlyValue(poll.Out.Value).Elements() {
			pair := slices.Collect(item.Elements())
			entries = append(entries, entry{number(pair[0]), pair[1]})
		}
		return entries
	}
	ahead := func(log []placement, poll history.Op) []placement {
		from := number(onlyValue(poll.In.Value))
		return slices.DeleteFunc(slices.Clone(log), func(p placement) bool { return p.offset < from })
	}
	anyReturned := func(polls []history.Op, p placement) bool {
		return slices.ContainsFunc(polls, func(poll history.Op) bool {
			return slices.Contains(entriesOf(poll), entry{p.offset, p.append.In.Value})
		})
	}
	requireAgreement(t, Log(testOptions), newStore, func(s sample) checker.Status {
		var offsets []int64
		for _, poll := range s.reads {
			for _, e := range entriesOf(poll) {
				offsets = append(offsets, e.offset)
			}
		}
		slices.Sort(offsets)
		mainPolls := slices.DeleteFunc(slices.Clone(s.reads), s.isFinal)
		var allowed, reached bool
		for _, log := range logs(s.updates, slices.Compact(offsets)) {
			if !every(s.reads, func(poll history.Op) bool {
				entries, rest := entriesOf(poll), ahead(log, poll)
				for i, e := range entries {
					if i == len(rest) || e != (entry{rest[i].offset, rest[i].append.In.Value}) ||
						poll.Complete < rest[i].append.Invoke {
						return false
					}
				}
				mayBeLate := func(p placement) bool { return p.append.Outcome == unsure && !anyReturned(mainPolls, p) }
				return len(entries) > 0 || !s.isFinal(poll) || every(rest, mayBeLate)
			}) {
				continue
			}
			allowed = true
			reached = reached || len(log) > 0 && every(log, func(p placement) bool { return anyReturned(s.reads, p) }) &&
				s.onEveryNode(func(polls []history.Op) bool {
					if !anyReturned(polls, log[len(log)-1]) {
						return false
					}
					last := polls[len(polls)-1]
					return len(entriesOf(last)) == len(ahead(log, last))
				})
		}
		return s.status(allowed, reached)
	})
}
