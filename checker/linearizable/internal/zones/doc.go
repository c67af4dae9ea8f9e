// Package zones decides linearizability of a register with reads, writes and compare-and-sets in O(n log n), without a
// search. It applies if no value is written twice; [Zones.Decide] has the exact rule.
//
// With unique values, each read identifies its write. In any legal order, a write and its reads form one
// unbroken group, so only the order of these groups remains to be chosen. In this example, the group of 1
// must come both before and after the group of 2, so the history is not linearizable:
//
//	write(1)   |--|
//	write(2)          |--|
//	read = 1                 |--|
//
// To find such conflicts, each group is reduced to its zone: the interval between the earliest completion and
// the latest invocation of its operations. If the completion comes first, the zone is called forward, and the
// register must hold the value throughout it. Otherwise the zone is called backward, and the register must
// hold the value at some point in it. The example has one of each:
//
//	zone of 1     [==========]       forward
//	zone of 2         [--]           backward
//
// In a linearizable history no two forward zones overlap, and no backward zone lies inside a forward one
// (Gibbons and Korach, "Testing shared memories", 1997). [Zones] gives the full argument, and extends it to
// compare-and-sets and unknown outcomes.
//
// Call [New] and [Zones.Decide], then [Zones.Linearization] for a legal order or [Zones.Core] for a small
// proof of a violation.
package zones
