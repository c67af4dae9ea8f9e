package models

import (
	"fmt"
	"math"

	"senkei/history"
)

// This file puts violations of locks, leases and semaphores into words. The argument essential holds a few
// operations, earliest first, whose results contradict each other whatever the other operations did. Each
// function returns nil if those operations fit none of its patterns, and the checker then uses a generic
// message.

// narrate puts a violation into words. It points out the clients that held the mutex at the same time, or a
// client that released the mutex while it was free.
func (Mutex) narrate(_, essential []history.Op, _ history.Op) *narrative {
	return explainLockImbalance(essential)
}

// explainLockImbalance describes a lock that was acquired while it was held, or released while it was free.
// essential holds the operations that contradict each other. The result is nil unless they are all acquires
// or all releases.
func explainLockImbalance(essential []history.Op) *narrative {
	last := essential[len(essential)-1]
	lock := objectName("lock", last)
	switch {
	case allHaveFunc(essential, history.Acquire) && len(essential) == 1:
		return tell(fmt.Sprintf("%s acquired %s, which was held from the beginning", clientName(last), lock))
	case allHaveFunc(essential, history.Acquire) && len(essential) == 2 && precedes(essential[0], last):
		return tell(
			fmt.Sprintf("%s was held twice: %s still held it when %s",
				lock, clientName(essential[0]), describeAcquire(essential[0], last)),
			fmt.Sprintf("%s's acquire%s had ended %s, and nobody can have released it in between",
				clientName(essential[0]), essential[0].On(), describeGap(essential[0], last)),
		)
	case allHaveFunc(essential, history.Acquire) && len(essential) == 2:
		return tell(fmt.Sprintf(
			"%s was held twice: %s acquired it at the same time, and nobody can have released it in between",
			lock, listClients(essential)))
	case allHaveFunc(essential, history.Acquire):
		return tell(fmt.Sprintf(
			"%s was held twice: %s acquired it, and fewer than %d releases can have taken effect in between",
			lock, listClients(essential), len(essential)-1))
	case allHaveFunc(essential, history.Release) && len(essential) == 1:
		return tell(fmt.Sprintf("%s released %s, which nobody held", clientName(last), lock))
	case allHaveFunc(essential, history.Release) && len(essential) == 2:
		return tell(fmt.Sprintf(
			"%s was released twice: %s released it, and nobody can have acquired it in between",
			lock, listClients(essential)))
	case allHaveFunc(essential, history.Release):
		return tell(fmt.Sprintf(
			"%s was released too often: %s released it, and fewer than %d acquires can have taken effect in between",
			lock, listClients(essential), len(essential)-1))
	default:
		return nil
	}
}

// describeAcquire returns a clause for acquire b, which followed acquire a:
//
//	"process 2 acquired it"   if the clients differ
//	"it acquired it again"    if the client is the same
func describeAcquire(a, b history.Op) string {
	if clientName(a) == clientName(b) {
		return "it acquired it again"
	}
	return clientName(b) + " acquired it"
}

// narrate puts a violation into words. It points out the clients that held the mutex at the same time, or a
// client that released the mutex while another owner held it.
func (OwnedMutex) narrate(_, essential []history.Op, _ history.Op) *narrative {
	last := essential[len(essential)-1]
	lock := objectName("lock", last)
	switch {
	case len(essential) == 2 && allHaveFunc(essential, history.Acquire):
		return explainLockImbalance(essential)
	case len(essential) == 2 && allHaveFunc(essential, history.Release) && essential[0].In.Value == last.In.Value:
		return explainLockImbalance(essential)
	case len(essential) == 1 && last.In.F == history.Release:
		return tell(fmt.Sprintf("%s released %s as %s, which did not hold it",
			clientName(last), lock, last.In.Value))
	case len(essential) == 2 && releasesForeignLock(essential[0], last):
		return tell(fmt.Sprintf("%s released %s as %s, which did not hold it: %s had acquired it as %s",
			clientName(last), lock, last.In.Value, clientName(essential[0]), ownerOf(essential[0])))
	default:
		return nil
	}
}

// releasesForeignLock reports whether the two operations are an acquire and a later release in the name of a
// different owner.
func releasesForeignLock(first, last history.Op) bool {
	acquireThenRelease := first.In.F == history.Acquire && last.In.F == history.Release && precedes(first, last)
	return acquireThenRelease && ownerOf(first) != ownerOf(last)
}

// narrate says that too many permits were taken, or that too many were given back.
func (Semaphore) narrate(_, essential []history.Op, _ history.Op) *narrative {
	semaphore := objectName("semaphore", essential[0])
	switch {
	case allHaveFunc(essential, history.Acquire):
		return tell(fmt.Sprintf(
			"%s has too few permits for %s to have got one each: too few can have been released in between",
			semaphore, listClients(essential)))
	case allHaveFunc(essential, history.Release):
		return tell(fmt.Sprintf("%s got back more permits than were taken: from %s",
			semaphore, listClients(essential)))
	default:
		return nil
	}
}

// narrate first looks for a problem with the tokens, such as a token that did not increase. If there is none,
// it names the clients that held the lock at the same time.
func (FencedLock) narrate(_, essential []history.Op, _ history.Op) *narrative {
	if told := explainTokens("lock", essential); told != nil {
		return told
	}
	return explainLockImbalance(essential)
}

// narrate puts a violation into words. It recognizes fencing tokens that did not increase, and a release of a
// free lease. Overlapping holders are not a violation, because the first lease may have expired.
func (Lease) narrate(_, essential []history.Op, _ history.Op) *narrative {
	told := explainTokens("lease", essential)
	if told == nil && allHaveFunc(essential, history.Release) {
		return explainLockImbalance(essential)
	}
	return told
}

// explainTokens describes two tokens that contradict each other, or a value that is not a valid token. kind
// is the word to use for the object: "lock" or "lease".
func explainTokens(kind string, essential []history.Op) *narrative {
	token := func(op history.Op) (n int64, known bool) {
		if op.In.F == history.Release {
			return parseInt(op.In.Value, math.MaxInt64)
		}
		return parseInt(op.Out.Value, math.MaxInt64)
	}
	last := essential[len(essential)-1]
	lock := objectName(kind, last)
	late, known := token(last)
	isToken := known && late >= 1
	if len(essential) == 1 {
		switch {
		case last.In.F == history.Acquire && last.Out.Value != history.Absent && !isToken:
			return tell(fmt.Sprintf("%s gave %s the token %s, but a token is a whole number above 0",
				lock, clientName(last), last.Out.Value))
		case last.In.F == history.Release && known:
			return tell(fmt.Sprintf("%s released %s with token %d, which nobody held",
				clientName(last), lock, late))
		}
		return nil
	}
	if len(essential) == 3 && known && releasesEndedHold(essential[0], essential[1], last) {
		did := map[history.Func]string{history.Acquire: "acquired", history.Release: "released"}[essential[1].In.F]
		return tell(fmt.Sprintf("%s released %s with token %d, which was out of date: %s had %s it after %s got that token",
			clientName(last), lock, late, clientName(essential[1]), did, clientName(essential[0])))
	}
	early, knownToo := token(essential[0])
	if len(essential) > 2 || !known || !knownToo {
		return explainSmallToken(lock, essential)
	}
	did := map[history.Func]string{history.Acquire: "got", history.Release: "released it with"}[essential[0].In.F]
	switch x, y := essential[0].In.F, last.In.F; {
	case x == history.Acquire && y == history.Acquire && early == late:
		return tell(fmt.Sprintf("%s gave token %d twice: to %s", lock, late, listClients(essential)))
	case y == history.Acquire && precedes(essential[0], last) && late <= early:
		return tell(fmt.Sprintf(
			"%s gave %s token %d after %s had %s token %d: each token has to be greater than all before",
			lock, clientName(last), late, clientName(essential[0]), did, early))
	case x == history.Release && y == history.Release && early == late:
		return tell(fmt.Sprintf("%s was released twice with token %d: by %s",
			lock, late, listClients(essential)))
	case y == history.Release && precedes(essential[0], last) && late < early:
		return tell(fmt.Sprintf("%s released %s with token %d, which was out of date: %s had %s token %d before",
			clientName(last), lock, late, clientName(essential[0]), did, early))
	case x == history.Acquire && y == history.Release && precedes(essential[0], last):
		return tell(fmt.Sprintf("%s released %s with token %d, which nobody can have got: %s had got token %d",
			clientName(last), lock, late, clientName(essential[0]), early))
	case x != y && late != early:
		got, gave := essential[0], last
		if x == history.Release {
			got, gave = last, essential[0]
		}
		return tell(fmt.Sprintf("%s released %s with token %s, which nobody can have held then: %s got token %s",
			clientName(gave), lock, gave.In.Value, clientName(got), got.Out.Value))
	default:
		return explainSmallToken(lock, essential)
	}
}

// releasesEndedHold reports whether release names the token that acquire got, although another acquire or release came
// between the two.
func releasesEndedHold(acquire, between, release history.Op) bool {
	isPair := acquire.In.F == history.Acquire && release.In.F == history.Release && acquire.Out.Value == release.In.Value
	return isPair && precedes(acquire, between) && precedes(between, release)
}

// explainSmallToken describes an acquire whose token is too small for the number of acquires before it. Tokens
// start at 1 and increase. So the third acquire cannot get token 2, even if we do not know which tokens the first
// two got.
func explainSmallToken(lock string, essential []history.Op) *narrative {
	last, others := essential[len(essential)-1], essential[:len(essential)-1]
	token, isKnown := parseInt(last.Out.Value, math.MaxInt64)
	if last.In.F != history.Acquire || !isKnown || !allBefore(others, last) {
		return nil
	}

	// An acquire and its release have the same token.
	acquires := len(filterByFunc(others, history.Acquire))
	if token > int64(max(acquires, len(others)-acquires)) {
		return nil
	}
	return tell(fmt.Sprintf(
		"%s gave %s token %s, which is too small: %s had acquired or released it with tokens of their own before",
		lock, clientName(last), last.Out.Value, listClients(others)))
}
