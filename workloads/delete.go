package workloads

import (
	"strings"

	"senkei/checker/changes"
	"senkei/history"
)

// Delete is like [Register], but clients also delete their keys and create them again.
//
// From time to time they only read and delete, old keys too. The store's newest changes are then deletes, and stay so
// for a while, and the deletes cover values that have long been flushed or compacted.
func Delete() Workload {
	return Workload{
		Name:      "delete",
		Summary:   "reads, writes, compare-and-set and deletes of single keys: a deleted key must not come back",
		Object:    history.OnRegister,
		Functions: []history.Func{history.Read, history.Write, history.CAS, history.Delete},
		Spares:    []history.Func{history.CAS},
		Property:  changes.Registers{},
		Phases:    deletePhases,
	}
}

func deletePhases(o Options) Phases {
	r := newRegister(o)
	phases := r.withFinalPhase(o, history.Input{F: history.Read})
	phases.Main = Timed(&deleter{register: r}, o)
	return phases
}

// Of every purgeCycle updates, the last purgeLength are deletes. One in oldKeyInterval of those goes to any key.
const (
	purgeCycle     = 125
	purgeLength    = 35
	oldKeyInterval = 20
)

// deleter turns some updates of a register workload into deletes.
type deleter struct {
	*register
	updates int
}

func (d *deleter) Next(v View) Next {
	next := d.register.Next(v)
	if next.Status != Ready || next.Input.F == history.Read {
		return next
	}
	inPurge := d.updates%purgeCycle - (purgeCycle - purgeLength)
	d.updates++
	key := next.Input.Key
	switch {
	case inPurge >= 0 && inPurge%oldKeyInterval == oldKeyInterval/2:
		key = keyName(1 + v.Rand.IntN(d.keysUsed))
	case inPurge < 0 && (isSpared(key) || v.Rand.IntN(3) > 0):
		return next
	}
	next.Input = history.Input{F: history.Delete, Key: key}
	if isSpared(key) {
		next.Input.F = history.Read
	}
	return next
}

// isSpared reports whether key is one of the fifth that are never deleted. A delete can hide the loss of a write.
func isSpared(key string) bool { return strings.HasSuffix(key, "2") || strings.HasSuffix(key, "7") }
