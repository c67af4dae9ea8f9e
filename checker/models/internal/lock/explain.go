package lock

import (
	"fmt"
	"math"

	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
)

// This file puts violations of locks, leases and semaphores into words. The argument essential holds a few
// operations, earliest first, whose results contradict each other whatever the other operations did. Each
// function returns nil if those operations fit none of its patterns, and the checker then uses a generic
// message.

// ExplainMutex puts a violation into words. It points out the clients that held the mutex at the same time, or a
// client that released the mutex while it was free.
func ExplainMutex(essential []history.Op) *prose.Narrative {
	return explainLockImbalance(essential)
}

// explainLockImbalance describes a lock that was acquired while it was held, or released while it was free.
// essential holds the operations that contradict each other. The result is nil unless they are all acquires
// or all releases.
func explainLockImbalance(essential []history.Op) *prose.Narrative {
	last := essential[len(essential)-1]
	lock := prose.ObjectName("lock", last)
	switch {
	case inspect.AllHaveFunc(essential, history.Acquire) && len(essential) == 1:
		return prose.Tell(fmt.Sprintf("%s acquired %s, which was held from the beginning", last.ClientName(), lock))
	case inspect.AllHaveFunc(essential, history.Acquire) && len(essential) == 2 && inspect.Precedes(essential[0], last):
		return prose.Tell(
			fmt.Sprintf("%s was held twice: %s still held it when %s",
				lock, essential[0].ClientName(), describeAcquire(essential[0], last)),
			fmt.Sprintf("%s's acquire%s had ended %s, and nobody can have released it in between",
				essential[0].ClientName(), essential[0].On(), prose.DescribeGap(essential[0], last)),
		)
	case inspect.AllHaveFunc(essential, history.Acquire) && len(essential) == 2:
		return prose.Tell(fmt.Sprintf(
			"%s was held twice: %s acquired it at the same time, and nobody can have released it in between",
			lock, prose.ListClients(essential)))
	case inspect.AllHaveFunc(essential, history.Acquire):
		return prose.Tell(fmt.Sprintf(
			"%s was held twice: %s acquired it, and fewer than %d releases can have taken effect in between",
			lock, prose.ListClients(essential), len(essential)-1))
	case inspect.AllHaveFunc(essential, history.Release) && len(essential) == 1:
		return prose.Tell(fmt.Sprintf("%s released %s, which nobody held", last.ClientName(), lock))
	case inspect.AllHaveFunc(essential, history.Release) && len(essential) == 2:
		return prose.Tell(fmt.Sprintf(
			"%s was released twice: %s released it, and nobody can have acquired it in between",
			lock, prose.ListClients(essential)))
	case inspect.AllHaveFunc(essential, history.Release):
		return prose.Tell(fmt.Sprintf(
			"%s was released too often: %s released it, and fewer than %d acquires can have taken effect in between",
			lock, prose.ListClients(essential), len(essential)-1))
	default:
		return nil
	}
}

// describeAcquire returns a clause for acquire b, which followed acquire a:
//
//	"process 2 acquired it"   if the clients differ
//	"it acquired it again"    if the client is the same
func describeAcquire(a, b history.Op) string {
	if a.ClientName() == b.ClientName() {
		return "it acquired it again"
	}
	return b.ClientName() + " acquired it"
}

// ExplainOwnedMutex puts a violation into words. It points out the clients that held the mutex at the same time, or a
// client that released the mutex while another owner held it. ownerOf returns the owner in whose name an operation
// acts.
func ExplainOwnedMutex(essential []history.Op, ownerOf func(history.Op) history.Value) *prose.Narrative {
	last := essential[len(essential)-1]
	lock := prose.ObjectName("lock", last)
	switch {
	case len(essential) == 2 && inspect.AllHaveFunc(essential, history.Acquire):
		return explainLockImbalance(essential)
	case len(essential) == 2 && inspect.AllHaveFunc(essential, history.Release) && essential[0].In.Value == last.In.Value:
		return explainLockImbalance(essential)
	case len(essential) == 1 && last.In.F == history.Release:
		return prose.Tell(fmt.Sprintf("%s released %s as %s, which did not hold it",
			last.ClientName(), lock, last.In.Value))
	case len(essential) == 2 && releasesForeignLock(essential[0], last, ownerOf):
		return prose.Tell(fmt.Sprintf("%s released %s as %s, which did not hold it: %s had acquired it as %s",
			last.ClientName(), lock, last.In.Value, essential[0].ClientName(), ownerOf(essential[0])))
	default:
		return nil
	}
}

// releasesForeignLock reports whether the two operations are an acquire and a later release in the name of a
// different owner.
func releasesForeignLock(first, last history.Op, ownerOf func(history.Op) history.Value) bool {
	acquireThenRelease := first.In.F == history.Acquire && last.In.F == history.Release && inspect.Precedes(first, last)
	return acquireThenRelease && ownerOf(first) != ownerOf(last)
}

// ExplainSemaphore says that too many permits were taken, or that too many were given back.
func ExplainSemaphore(essential []history.Op) *prose.Narrative {
	semaphore := prose.ObjectName("semaphore", essential[0])
	switch {
	case inspect.AllHaveFunc(essential, history.Acquire):
		return prose.Tell(fmt.Sprintf(
			"%s has too few permits for %s to have got one each: too few can have been released in between",
			semaphore, prose.ListClients(essential)))
	case inspect.AllHaveFunc(essential, history.Release):
		return prose.Tell(fmt.Sprintf("%s got back more permits than were taken: from %s",
			semaphore, prose.ListClients(essential)))
	default:
		return nil
	}
}

// ExplainFencedLock puts a violation into words. It first looks for a problem with the tokens, such as a token that did
// not increase. If there is none, it names the clients that held the lock at the same time.
func ExplainFencedLock(essential []history.Op) *prose.Narrative {
	if told := explainTokens("lock", essential); told != nil {
		return told
	}
	return explainLockImbalance(essential)
}

// ExplainLease puts a violation into words. It recognizes fencing tokens that did not increase, and a release of a
// free lease. Overlapping holders are not a violation, because the first lease may have expired.
func ExplainLease(essential []history.Op) *prose.Narrative {
	told := explainTokens("lease", essential)
	if told == nil && inspect.AllHaveFunc(essential, history.Release) {
		return explainLockImbalance(essential)
	}
	return told
}

// explainTokens describes two tokens that contradict each other, or a value that is not a valid token. kind
// is the word to use for the object: "lock" or "lease".
func explainTokens(kind string, essential []history.Op) *prose.Narrative {
	token := func(op history.Op) (n int64, known bool) {
		if op.In.F == history.Release {
			return inspect.ParseInt(op.In.Value, math.MaxInt64)
		}
		return inspect.ParseInt(op.Out.Value, math.MaxInt64)
	}
	last := essential[len(essential)-1]
	lock := prose.ObjectName(kind, last)
	late, known := token(last)
	isToken := known && late >= 1
	if len(essential) == 1 {
		switch {
		case last.In.F == history.Acquire && last.Out.Value != history.Absent && !isToken:
			return prose.Tell(fmt.Sprintf("%s gave %s the token %s, but a token is a whole number above 0",
				lock, last.ClientName(), last.Out.Value))
		case last.In.F == history.Release && known:
			return prose.Tell(fmt.Sprintf("%s released %s with token %d, which nobody held",
				last.ClientName(), lock, late))
		}
		return nil
	}
	if len(essential) == 3 && known && releasesEndedHold(essential[0], essential[1], last) {
		did := map[history.Func]string{history.Acquire: "acquired", history.Release: "released"}[essential[1].In.F]
		return prose.Tell(fmt.Sprintf(
			"%s released %s with token %d, which was out of date: %s had %s it after %s got that token",
			last.ClientName(), lock, late, essential[1].ClientName(), did, essential[0].ClientName()))
	}
	early, knownToo := token(essential[0])
	if len(essential) > 2 || !known || !knownToo {
		return explainSmallToken(lock, essential)
	}
	did := map[history.Func]string{history.Acquire: "got", history.Release: "released it with"}[essential[0].In.F]
	switch x, y := essential[0].In.F, last.In.F; {
	case x == history.Acquire && y == history.Acquire && early == late:
		return prose.Tell(fmt.Sprintf("%s gave token %d twice: to %s", lock, late, prose.ListClients(essential)))
	case y == history.Acquire && inspect.Precedes(essential[0], last) && late <= early:
		return prose.Tell(fmt.Sprintf(
			"%s gave %s token %d after %s had %s token %d: each token has to be greater than all before",
			lock, last.ClientName(), late, essential[0].ClientName(), did, early))
	case x == history.Release && y == history.Release && early == late:
		return prose.Tell(fmt.Sprintf("%s was released twice with token %d: by %s",
			lock, late, prose.ListClients(essential)))
	case y == history.Release && inspect.Precedes(essential[0], last) && late < early:
		return prose.Tell(fmt.Sprintf("%s released %s with token %d, which was out of date: %s had %s token %d before",
			last.ClientName(), lock, late, essential[0].ClientName(), did, early))
	case x == history.Acquire && y == history.Release && inspect.Precedes(essential[0], last):
		return prose.Tell(fmt.Sprintf("%s released %s with token %d, which nobody can have got: %s had got token %d",
			last.ClientName(), lock, late, essential[0].ClientName(), early))
	case x != y && late != early:
		got, gave := essential[0], last
		if x == history.Release {
			got, gave = last, essential[0]
		}
		return prose.Tell(fmt.Sprintf("%s released %s with token %s, which nobody can have held then: %s got token %s",
			gave.ClientName(), lock, gave.In.Value, got.ClientName(), got.Out.Value))
	default:
		return explainSmallToken(lock, essential)
	}
}

// releasesEndedHold reports whether release names the token that acquire got, although another acquire or release came
// between the two.
func releasesEndedHold(acquire, between, release history.Op) bool {
	isPair := acquire.In.F == history.Acquire && release.In.F == history.Release && acquire.Out.Value == release.In.Value
	return isPair && inspect.Precedes(acquire, between) && inspect.Precedes(between, release)
}

// explainSmallToken describes an acquire whose token is too small for the number of acquires before it. Tokens
// start at 1 and increase. So the third acquire cannot get token 2, even if we do not know which tokens the first
// two got.
func explainSmallToken(lock string, essential []history.Op) *prose.Narrative {
	last, others := essential[len(essential)-1], essential[:len(essential)-1]
	token, isKnown := inspect.ParseInt(last.Out.Value, math.MaxInt64)
	if last.In.F != history.Acquire || !isKnown || !inspect.AllBefore(others, last) {
		return nil
	}

	// An acquire and its release have the same token.
	acquires := len(inspect.FilterByFunc(others, history.Acquire))
	if token > int64(max(acquires, len(others)-acquires)) {
		return nil
	}
	return prose.Tell(fmt.Sprintf(
		"%s gave %s token %s, which is too small: %s had acquired or released it with tokens of their own before",
		lock, last.ClientName(), last.Out.Value, prose.ListClients(others)))
}
