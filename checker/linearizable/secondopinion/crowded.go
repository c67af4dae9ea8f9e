package secondopinion

import (
	"slices"

	"senkei/history"
)

// This file shortens the history of a register that many clients use at once, as in a burst. Porcupine tries every
// subset of the concurrent reads before it gives up on an order of the writes, so twenty open operations take it
// seconds for each key.

// crowdMin is the number of open operations from which a key counts as crowded. Porcupine gets all reads of other keys.
const crowdMin = 8

// isCrowded reports whether crowdMin of the acknowledged operations overlap. ops must be sorted by Invoke.
func isCrowded(ops []history.Op) bool {
	var open []int // their completions
	for _, op := range ops {
		if op.Outcome != history.OK {
			continue
		}
		open = slices.DeleteFunc(open, func(complete int) bool { return complete < op.Invoke })
		open = append(open, op.Complete)
		if len(open) >= crowdMin {
			return true
		}
	}
	return false
}

// withoutImpliedReads returns ops without the reads that cannot change the verdict. A refused compare-and-set counts
// as a read of the value that it found.
//
// If only one operation can have stored a value, the register holds that value for one unbroken period. Of all reads
// of the value, keep the one that ends first and the one that begins last:
//
//	read A  |-----|               kept: the period begins before A ends
//	read B     |--------|         dropped
//	read C           |------|     kept: the period ends after C begins
//
// B ends no earlier than A, so the period has begun by then. B begins no later than C, so the period has not ended yet.
// B therefore overlaps the period, and fits into every order that is legal for A and C.
func withoutImpliedReads(ops []history.Op) []history.Op {
	stores := map[history.Value]int{history.Absent: 1} // the register starts empty, as if by a delete
	endsFirst, beginsLast := map[history.Value]int{}, map[history.Value]int{}
	for _, op := range ops {
		switch value := op.Out.Value; {
		case isPlainRead(op):
			if end, ok := endsFirst[value]; !ok || op.Complete < end {
				endsFirst[value] = op.Complete
			}
			if begin, ok := beginsLast[value]; !ok || op.Invoke > begin {
				beginsLast[value] = op.Invoke
			}
		case op.Outcome != history.Failed && !op.WasReadOnly():
			stores[op.In.Value]++
		}
	}

	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
		value := op.Out.Value
		return isPlainRead(op) && stores[value] == 1 && op.Complete != endsFirst[value] && op.Invoke != beginsLast[value]
	})
}

// isPlainRead reports whether op is legal exactly if the register holds op.Out.Value, and changes nothing. That leaves
// out a compare-and-set that was refused although it found the value that it expected, which is never legal.
func isPlainRead(op history.Op) bool {
	wasWronglyRefused := op.In.F == history.CAS && op.In.Expect == op.Out.Value
	return op.Outcome == history.OK && op.WasReadOnly() && !wasWronglyRefused
}
