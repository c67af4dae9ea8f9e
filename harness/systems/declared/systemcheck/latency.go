package systemcheck

import (
	"cmp"
	"time"

	"senkei/history"
)

// This file warns the user if an operation is so slow that it would time out in a real test run.

// defaultOpTimeout is the default --op-timeout, used if neither the user nor the description sets one.
const defaultOpTimeout = 2 * time.Second

// operationKind identifies a kind of operation, such as a read of a register or an add to a set.
type operationKind struct {
	object history.Object
	f      history.Func
}

// recordLatency keeps the lowest latency seen for each kind of operation. It uses the minimum because the first
// operation of a kind can include start-up costs, such as waiting for a client program.
func (v *Validation) recordLatency(o history.Object, f history.Func, took time.Duration) {
	if before, known := v.minLatency[operationKind{o, f}]; !known || took < before {
		v.minLatency[operationKind{o, f}] = took
	}
}

// warnIfSlow logs a warning if some operation was so slow that clients would give up on it in a real run. The
// warning suggests a longer --op-timeout.
func (v *Validation) warnIfSlow() {
	given := cmp.Or(v.d.Times.OpTimeout.Duration, defaultOpTimeout)
	var slowest operationKind
	var needs time.Duration
	for what, took := range v.minLatency {
		n := requiredOpTimeout(what.f, took)
		winsTie := n == needs && what.f < slowest.f
		if n > needs || winsTie {
			slowest, needs = what, n
		}
	}
	if needs <= given {
		return
	}
	enough := (needs + needs/2).Truncate(time.Second) + time.Second // allow for the load and faults of a real run
	v.logHeading("SLOW: %s %s took %v. With --op-timeout %v some clients of a run give up earlier, and the outcome is "+
		"unknown then. Run with --op-timeout %v, or write times: {op-timeout: %v}",
		slowest.object, slowest.f, v.minLatency[slowest].Round(time.Millisecond), given, enough, enough)
}

// requiredOpTimeout returns the smallest --op-timeout at which no client gives up on an operation that lasts
// for took. The result is longer than took, because some clients give up before the full timeout.
func requiredOpTimeout(f history.Func, took time.Duration) time.Duration {
	// Some clients give up after only 3/4 of --op-timeout, so the timeout must be at least 4/3 of took. The
	// factors in this function must match operationTimeout in package live, which explains them.
	needs := took * 4 / 3
	if f.IsRead() {
		// For a read, some clients wait only a quarter of their usual time. So the timeout must be four times
		// as long.
		needs *= 4
	}
	return needs
}
