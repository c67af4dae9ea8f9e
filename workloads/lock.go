package workloads

import (
	"math/rand/v2"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
)

// Lock is the workload in which clients acquire and release locks, after Jepsen's lock tests. A
// client that holds a lock releases it. A lock can get stuck when its holder never heard that it
// had acquired it. Any client that notices a stuck lock without a known holder releases it.
func Lock() Workload {
	return locks("lock", "acquisitions and releases of locks, judged as a linearizable mutex",
		history.OnLock, specs.Mutex.Property)
}

// FencedLock is the workload Lock with locks that give a token to each holder, who names it in
// the release.
func FencedLock() Workload {
	return locks("fenced-lock", "acquisitions of locks that give growing tokens, and releases, judged as a linearizable fenced lock",
		history.OnFencedLock, specs.FencedLock.Property)
}

// Lease is the workload FencedLock with locks that become free by themselves: half of those who hold
// one let it run out.
func Lease() Workload {
	return locks("lease", "acquisitions of locks that run out, with growing tokens, and releases, judged as a linearizable lease",
		history.OnLease, specs.Lease.Property)
}

func locks(name, summary string, o history.Object, p checker.Property) Workload {
	return Workload{
		Name: name, Summary: summary, Object: o, Functions: []history.Func{history.Acquire, history.Release}, Property: p,
		Phases: func(options Options) Phases {
			k := newKeyed(options, func() object { return &lock{held: map[history.Process]history.Value{}, expires: o == history.OnLease} })
			return Phases{Main: Timed(k, options), Final: func() Generator { return finally(nil, history.Input{}) }, Retired: k.retired}
		},
	}
}

// lock is one of them.
type lock struct {
	held    map[history.Process]history.Value // who was told that it holds it, with the token
	refused int                               // acquisitions since the last that was not
	expires bool
}

// stuckAfter is how often a lock that nobody is known to hold is refused before it is released.
const stuckAfter = 8

func (l *lock) next(r *rand.Rand, c Client, _ share) history.Input {
	token, holds := l.held[c.Process]
	switch {
	case holds:
		delete(l.held, c.Process)
		if l.expires && r.IntN(2) == 0 {
			return history.Input{F: history.Acquire}
		}
		return history.Input{F: history.Release, Value: token}
	case !l.expires && len(l.held) == 0 && l.refused >= stuckAfter:
		l.refused = 0
		return history.Input{F: history.Release}
	default:
		return history.Input{F: history.Acquire}
	}
}

func (l *lock) done(op history.Op) {
	switch {
	case op.In.F != history.Acquire:
	case op.Outcome == history.OK:
		l.held[op.Process], l.refused = op.Out.Value, 0
	default:
		l.refused++
	}
}
