package systemcheck

import (
	"context"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file checks that a compare-and-set of several steps is atomic. Such steps usually read a value with its version,
// and then write if the version is unchanged. That fails if a version can come back, as when a deleted key starts again
// at version 1: the ABA problem.
//
// A description does not say which of the values that it takes is a version. Nor is a repeated one always wrong: an ETag
// that hashes the value repeats harmlessly. So we compare no versions. We hold the compare-and-set between two steps, let
// another client change the key, and see whether that change is overwritten.

// The values of a race: the compare-and-set expects the first, and stores the second. The other client writes the third.
const (
	expectedValue history.Value = "1"
	swappedValue  history.Value = "2"
	rivalValue    history.Value = "3"
)

// raceTimeout is the timeout of a compare-and-set that waits for the three operations of another client.
const raceTimeout = 4 * healthyTimeout

// raceResult says what became of a change between the steps of a compare-and-set.
type raceResult int

const (
	raceUndecided raceResult = iota // an operation failed, or had to wait for a lock that the steps hold
	raceSurvived
	raceOverwritten
)

// checkSteps races a register's compare-and-set with a write, and with a delete and a write, after each of its steps.
func (v *Validation) checkSteps(ctx context.Context) {
	works := func(f history.Func) bool {
		isDescribed := slices.Contains(v.sys.Functions(history.OnRegister), f)
		return isDescribed && !v.reported[fmt.Sprint(history.OnRegister, " ", f)]
	}
	if v.d.UsesProgramFor(history.OnRegister) || !works(history.CAS) || !works(history.Write) || !works(history.Read) {
		return
	}
	register, _ := v.d.Objects.Get(string(history.OnRegister))
	cas, _ := register.Get(string(history.CAS))

	// Each race has a new key, and writes to it once before and once after the delete. So if the versions begin again,
	// both writes get the same one.
	write := history.Input{F: history.Write, Value: rivalValue}
	for step := 1; step < len(cas.Steps); step++ {
		result := v.race(ctx, fmt.Sprintf("race%dw", step), step, write)
		if result == raceOverwritten {
			v.reportSuspicion("register cas is not atomic: after its step %d, another client wrote %s, and the "+
				"compare-and-set from %s to %s overwrote that. Unless the next request, in %s, lacks a condition that "+
				"the store checks, such as the version that was read",
				step, rivalValue, expectedValue, swappedValue, cas.Steps[step].Where())
			return
		}

		if result == raceSurvived && works(history.Delete) {
			result = v.race(ctx, fmt.Sprintf("race%dd", step), step, history.Input{F: history.Delete}, write)
		}
		switch result {
		case raceOverwritten:
			v.reportProblem("register cas is not atomic, because a key's versions begin again after a delete: after its "+
				"step %d, another client deleted the key and wrote %s, and the compare-and-set from %s to %s overwrote "+
				"that. A run would report lost writes. In %s, compare something that never repeats; or describe a delete "+
				"that keeps the version, or leave delete out. If the store promises that versions never repeat, it has a bug",
				step, rivalValue, expectedValue, swappedValue, cas.Steps[step].Where())
			return
		case raceUndecided:
			v.logRemark("NOTE: the check could not change the key after step %d of cas, so it does not know whether the "+
				"steps are atomic. That is to be expected if they hold a lock", step)
			return
		}
	}
}

// race writes to a new key, and begins a compare-and-set of it. After the given step of that, another client makes the
// changes, the last of which must write rivalValue.
func (v *Validation) race(ctx context.Context, key string, step int, changes ...history.Input) raceResult {
	rival := v.sys.Open(v.at, history.OnRegister)
	defer rival.Close()

	first := history.Input{F: history.Write, Key: key, Value: expectedValue}
	if _, err := v.invoke(ctx, rival, history.OnRegister, first, healthyTimeout); err != nil {
		return raceUndecided
	}

	// Ask the node that took the write. A follower might serve the first step and refuse the last, and the steps would
	// then begin anew elsewhere, after the change.
	client := v.sys.Open(v.inner().Node(v.finalExchange().Node), history.OnRegister)
	defer client.Close()

	isChanged := false
	v.afterStep = func(op *operation) {
		if step--; step == 0 {
			v.afterStep = nil // the other client's operations may have steps too
			isChanged = change(op.collect(ctx), rival, key, changes)
		}
	}
	cas := history.Input{F: history.CAS, Key: key, Expect: expectedValue, Value: swappedValue}
	_, _ = v.invoke(ctx, client, history.OnRegister, cas, raceTimeout) // the read shows what it did, whatever it reports
	v.afterStep = nil
	if step > 0 {
		return raceSurvived // it ended before that step, so nothing can come between
	}
	if !isChanged {
		return raceUndecided
	}

	// The compare-and-set may have taken effect before the changes, or not at all. Either way, their value must remain.
	out, err := v.invoke(ctx, rival, history.OnRegister, history.Input{F: history.Read, Key: key}, healthyTimeout)
	switch {
	case err != nil:
		return raceUndecided
	case out.Value == swappedValue:
		return raceOverwritten
	default:
		return raceSurvived
	}
}

// change makes the changes to key, and reports whether a read then finds rivalValue. Without that read, a stale one
// could later pass for an overwrite.
func change(ctx context.Context, client cluster.Client, key string, changes []history.Input) bool {
	var out history.Output
	for _, in := range slices.Concat(changes, []history.Input{{F: history.Read}}) {
		in.Key = key
		one, cancel := context.WithTimeout(ctx, healthyTimeout)
		var err error
		out, err = client.Invoke(one, in)
		cancel()
		if err != nil {
			return false
		}
	}
	return out.Value == rivalValue
}
