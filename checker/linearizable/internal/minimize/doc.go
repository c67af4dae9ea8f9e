// Package minimize shrinks non-linearizable histories.
//
// [FirstBad] and [Prefix] find the shortest prefix that is not linearizable. A [Minimizer] then removes the
// operations and parts that the violation does not need. Both stages test their candidates through a
// callback, so the package depends on no particular engine.
//
// For example, let these operations on a register run one after the other:
//
//	write(1), read = 1, write(2), read = 2, read = 1, write(3)
//
// The shortest bad prefix ends with the second read of 1, which is called the culprit. That drops write(3).
// The other reads are removable, and what remains is still illegal:
//
//	write(1), write(2), read = 1
//
// Both writes must stay. Dropping write(2) would hide the violation. Dropping write(1) would invent a
// different one, a read of a value that nobody wrote. So the model does not mark write(1) as removable.
//
// Minimization keeps two invariants. First, the current candidate is known to be illegal, so it is safe to
// stop whenever a budget runs out. Second, no removal can create a violation, so the result proves the whole
// history illegal. The method is delta debugging (Zeller and Hildebrandt, "Simplifying and isolating
// failure-inducing input", 2002).
package minimize
