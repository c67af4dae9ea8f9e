package workloads

import (
	"math/rand/v2"

	"senkei/checker/specs"
	"senkei/history"
)

// VersionedRegister is like Register, but also checks the revisions that the store reports.
func VersionedRegister() Workload {
	w := Register()
	w.Name = "versioned-register"
	w.Summary = "the same, with the revisions that the store reports: checked as a linearizable versioned register"
	w.Property = specs.VersionedRegister.Property
	w.Timeline = nil
	return w
}

// Watch returns a workload, modeled on the watch workload of Jepsen's etcd test, in which some clients watch registers
// that other clients update. A watcher usually resumes after the last revision that it received. Occasionally it
// restarts from a random revision.
func Watch() Workload {
	return Workload{
		Name:      "watch",
		Summary:   "writes, reads and watches of registers, which must report every change once and in order",
		Object:    history.OnRegister,
		Functions: []history.Func{history.Read, history.Write, history.Watch},
		Property:  specs.WatchedRegister.Property,
		Phases: func(o Options) Phases {
			last := int64(0)
			k := newKeyed(o, func() keyGenerator {
				return &watchedRegister{options: o, last: &last, resumeAfter: map[history.Process]uint64{}}
			})
			return k.withFinalPhase(o, history.Input{F: history.Read})
		},
	}
}

// watchedRegister generates the operations on one watched register.
type watchedRegister struct {
	options Options
	last    *int64 // last value generated, shared by all registers
	// first and latest are the lowest and highest revisions seen by any client; 0 if none yet.
	first, latest uint64
	resumeAfter   map[history.Process]uint64 // revision after which each process resumes watching
}

func (w *watchedRegister) next(rng *rand.Rand, c Client, readShare readFraction) history.Input {
	after := max(w.first, w.resumeAfter[c.Process])
	switch {
	case !readShare.drawRead(rng):
		*w.last++
		return history.Input{F: history.Write, Value: w.options.value(*w.last)}
	case w.latest == 0 || rng.IntN(4) == 0:
		return history.Input{F: history.Read}
	case rng.IntN(8) == 0:
		after = w.first + rng.Uint64N(w.latest-w.first+1)
	}
	return history.Input{F: history.Watch, Value: history.Int(int64(after))}
}

func (w *watchedRegister) done(op history.Op) {
	if r := op.Out.Revision; r > 0 {
		w.latest = max(w.latest, r)
		if w.first == 0 || r < w.first {
			w.first = r
		}
	}
	switch {
	case op.In.F != history.Watch:
	case op.Outcome != history.OK:
		w.resumeAfter[op.Process] = w.latest // the store may have compacted earlier revisions
	default:
		for v := range op.Out.Value.Versions() {
			w.resumeAfter[op.Process] = v.Revision
		}
	}
}
