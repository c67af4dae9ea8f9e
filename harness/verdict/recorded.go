package verdict

import (
	"slices"
	"sync"
	"time"

	"senkei/harness/record"
	"senkei/harness/record/polling"
	"senkei/harness/verdict/internal/liveness"
	"senkei/nemesis"
	"senkei/workloads"
)

// Recorded gives access to the files of a finished run, such as its fault schedule and its logs. A [RunProperty]
// uses it to set up a check. The history of operations is not included, because the check receives the history
// when it runs.
type Recorded struct {
	Dir      record.Dir
	Test     record.Record
	Workload workloads.Workload

	cache *recordedFiles // nil disables caching
}

// recordedFiles reads the files that several properties need, each on first use, and caches their contents. The cache
// has no lock, because properties are built one at a time. A property must not modify the cached values.
type recordedFiles struct {
	observations func() ([]polling.Observation, error)
	deaths       func() []liveness.Death
	schedules    map[*nemesis.Kind]func() (nemesis.Schedule, error) // keyed by the fault table used for parsing
}

// newRecorded returns a Recorded for the run in d. The result caches the files that it reads.
func newRecorded(d record.Dir, t record.Record, w workloads.Workload) Recorded {
	cache := &recordedFiles{
		observations: sync.OnceValues(d.Files().ReadObservations),
		deaths:       sync.OnceValue(func() []liveness.Death { return findDeaths(d, t) }),
		schedules:    map[*nemesis.Kind]func() (nemesis.Schedule, error){},
	}
	return Recorded{Dir: d, Test: t, Workload: w, cache: cache}
}

// observations returns the nodes' answers to the status polls of the run.
func (r Recorded) observations() ([]polling.Observation, error) {
	if r.cache == nil {
		return r.Dir.Files().ReadObservations()
	}
	return r.cache.observations()
}

// deaths returns the exits that the machine caused.
func (r Recorded) deaths() []liveness.Death {
	if r.cache == nil {
		return findDeaths(r.Dir, r.Test)
	}
	return r.cache.deaths()
}

// pollsShowingStalls returns the polls whose gaps show when Senkei itself was stalled. On virtual time it never is.
func (r Recorded) pollsShowingStalls() ([]polling.Observation, error) {
	if r.Test.Traits().SimulatesPrograms() {
		return nil, nil
	}
	seen, err := r.observations()
	return splitLongPolls(r.Test, seen), err
}

// splitLongPolls replaces each poll that waited long for a silent node by several of the usual length. Otherwise a store
// that hangs would pass for a stall of Senkei, and so exempt itself. Time beyond the poll's timeout remains a gap.
func splitLongPolls(t record.Record, seen []polling.Observation) (split []polling.Observation) {
	if t.Healed == 0 {
		return seen
	}

	for len(seen) > 0 {
		size := 1
		for size < len(seen) && seen[size].SentAt == seen[0].SentAt {
			size++
		}
		poll := seen[:size]
		split, seen = append(split, poll...), seen[size:]

		i := slices.IndexFunc(poll, func(o polling.Observation) bool { return o.Unresponsive })
		if i < 0 {
			continue
		}
		o := poll[i]
		waitedUntil := min(o.ReceivedAt, o.SentAt+t.PollTimeoutAfterHealing(o.SentAt-time.Duration(t.Healed)))
		for o.SentAt += polling.Timeout; o.SentAt < waitedUntil; o.SentAt += polling.Timeout {
			split = append(split, o)
		}
	}
	return split
}

// applied returns the faults that the run actually applied. It parses them with the given fault kinds.
func (r Recorded) applied(kinds nemesis.Table) (nemesis.Schedule, error) {
	read := func() (nemesis.Schedule, error) { return r.Dir.AppliedFaults(kinds) }
	if r.cache == nil {
		return read()
	}
	table := &kinds[0]
	if r.cache.schedules[table] == nil {
		r.cache.schedules[table] = sync.OnceValues(read)
	}
	return r.cache.schedules[table]()
}
