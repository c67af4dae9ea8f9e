package signature

import (
	"slices"
	"strings"
)

// This file decides whether another run, such as a smaller one or a replay, has a recorded failure again.

// faultsByRank lists the faults by how much they ask of a store. A failure at a lower one is the graver bug.
var faultsByRank = []Fault{NoCrash, Kill, PowerCut, UnorderedPowerCut, DiskLoss}

// rank returns the position of f in faultsByRank, or -1 for the unknown fault.
func (f Fault) rank() int { return slices.Index(faultsByRank, f) }

func (f Fault) isPowerCut() bool { return f == PowerCut || f == UnorderedPowerCut }

// Recurrence returns the failure among all that repeats the one whose signature has the String recorded.
//
// A crash before the failure of a node need not be its cause. So the same failure after a milder crash counts too, or
// else shrinking could never drop that crash. But it does not if it is known, since the user has then told the two
// apart.
func (k Known) Recurrence(all Failures, recorded string) (Failure, bool) {
	for _, isRecurrence := range []func(Failure) bool{
		func(f Failure) bool { return f.Signature.String() == recorded || f.Signature.hadLine(recorded) },
		func(f Failure) bool { return f.Signature.needsLessThan(recorded) && !k.Covers(f) },
	} {
		if i := slices.IndexFunc(all, isRecurrence); i >= 0 {
			return all[i], true
		}
	}
	return Failure{}, false
}

// needsLessThan reports whether s is the failure of a line, but after a milder crash or without its lost rename.
func (s Signature) needsLessThan(line string) bool {
	var harsher []Fault
	switch {
	case s.IsOf(Node) && s.Fault.rank() >= 0:
		harsher = faultsByRank[s.Fault.rank():]
	case s.Fault == s.ordinaryFault(): // lost writes are dated well enough for a kill to be another bug
		harsher = []Fault{UnorderedPowerCut}
	}

	return slices.ContainsFunc(harsher, func(fault Fault) bool {
		s.Fault = fault
		return line == s.String() || s.Detail == "" && strings.HasPrefix(line, s.String()+", ")
	})
}

// Repeats reports whether all has the failure s of an earlier run, which had the failures original. If that run was
// stopped at a stale read, it could not yet show whether the write was lost.
func (all Failures) Repeats(s Signature, original Failures) bool {
	mayBeLoss := s.Symptom == StaleRead && original.Has(Unchecked)
	showsLoss := all.HasSymptom(s) || all.HasSymptom(Signature{Property: Durability, Symptom: MissingWrites})
	return all.Has(s) || mayBeLoss && showsLoss
}
