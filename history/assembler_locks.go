package history

import (
	"regexp"
	"strings"
)

// lockOutcome matches a value that may say how a release went, such as "not held", or the count that Redis returns.
var lockOutcome = regexp.MustCompile(
	`(?i)^(0|-?1|(not|already)[-_ ].*|(not)?(released|unlocked|held|owned)|freed?|deleted|expired|lost|failed|error)$`)

// lockGrants holds the result of each client's latest acquire, until that client releases the lock.
type lockGrants map[lockClient]Value

// lockClient identifies one client of one lock.
type lockClient struct{ name, key string }

// completeLock gives a release that began with null the owner or token that its ok event e names, as Knossos does.
// An acquire keeps such a value as its result, because only the model can tell an owner from a token.
//
// The value may instead say that nothing was released. In doubt, the request stays null, so that the history is refused.
func (a *Assembler) completeLock(e *Event, in *Input) {
	isLocking := in.F == Acquire || in.F == Release
	if !isLocking || a.grants == nil { // an operation that is decoded by itself has no earlier events
		return
	}

	client, value := lockClient{a.displayName(e), in.Key}, orAbsent(e.Value)
	if in.F == Acquire {
		a.grants[client] = value
		return
	}

	granted, hasAcquired := a.grants[client]
	delete(a.grants, client)
	if in.Value != Absent || value.isStatusWord() {
		return
	}

	isGrantAnonymous := hasAcquired && (granted == Absent || granted.isStatusWord())
	mayBeOutcome := isGrantAnonymous || lockOutcome.MatchString(strings.Trim(string(value), `":`))
	if value == granted || !mayBeOutcome {
		in.Value = value
	}
}
