package workloads

import (
	"math/rand/v2"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
)

// Lock returns a workload, modeled on Jepsen's lock tests, in which clients acquire and release locks.
//
// A lock can get stuck: if an acquire succeeds but its reply is lost, the holder does not know that it must
// release the lock. The workload suspects this when many acquires in a row have failed although no client is
// known to hold the lock. It then has an arbitrary client release the lock.
func Lock() Workload {
	return lockWorkload("lock", "acquisitions and releases of locks, checked as a linearizable mutex",
		history.OnLock, specs.Mutex.Property)
}

// FencedLock is like Lock, but each acquire returns a fencing token, which the holder passes to
// the release.
func FencedLock() Workload {
	return lockWorkload("fenced-lock",
		"acquisitions of locks that give growing tokens, and releases, checked as a linearizable fenced lock",
		history.OnFencedLock, specs.FencedLock.Property)
}

// Lease is like FencedLock, but locks expire. Half of the time, a holder lets its lock expire
// instead of releasing it.
func Lease() Workload {
	return lockWorkload("lease",
		"acquisitions of locks that expire, with growing tokens, and releases, checked as a linearizable lease",
		history.OnLease, specs.Lease.Property)
}

func lockWorkload(name, summary string, o history.Object, p checker.Property) Workload {
	return Workload{
		Name: name, Summary: summary, Object: o, Functions: []history.Func{
			history.Acquire, history.Release,
		}, Property: p,
		Phases: func(options Options) Phases {
			k := newKeyed(options, func() keyGenerator {
				return &lock{held: map[history.Process]history.Value{}, expires: o == history.OnLease}
			})
			return Phases{
				Main:       Timed(k, options),
				Final:      func() Generator { return finalInputs(nil) },
				FinalAfter: func([]history.Input) Generator { return finalInputs(nil) },
				Retired:    k.isRetired,
			}
		},
	}
}

// lock generates the operations on one lock.
type lock struct {
	held    map[history.Process]history.Value // tokens of the processes whose acquire succeeded
	refused int                               // consecutive unsuccessful acquires
	expires bool
}

// stuckAfter is the number of failed acquires in a row after which the workload suspects that a lock is stuck.
// A lock gets stuck when a client acquires it but misses the reply, and so never releases it. To free the lock,
// the workload then makes one client send a release, even though that client is not the holder.
const stuckAfter = 8

func (l *lock) next(r *rand.Rand, c Client, _ readFraction) history.Input {
	token, holds := l.held[c.Process]
	switch {
	case holds:
		delete(l.held, c.Process)
		if l.expires && r.IntN(2) == 0 {
			return history.Input{F: history.Acquire}
		}
		return history.Input{F: history.Release, Value: token}
	case !l.expires && len(l.held) == 0 && l.refused >= stuckAfter:
		// Acquires keep failing, although no client has been told that it holds the lock. Probably an acquire
		// succeeded and its reply was lost. That holder will never release the lock, and the lock does not
		// expire, so force a release.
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
