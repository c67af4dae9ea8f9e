// Package chosen records which deliberate bug is active, in a program that was built with all of Senkei's deliberate
// bugs compiled in.
//
// The function Is has no callers in the source tree. It is called only from the patched copies of source
// files that bugs.Overlay generates.
package chosen

var (
	number  int // the active bug's bugs.Number, or 0 for none
	reached bool
)

// Put activates the bug with the given number (see bugs.Number). Put(0) deactivates all bugs. Put must not be
// called while another goroutine runs patched code.
func Put(bug int) { number, reached = bug, false }

// Is reports whether the bug with this number is the active one. If so, it records that the bug's code was reached.
func Is(bug int) bool {
	if number != bug {
		return false
	}
	reached = true
	return true
}

// Reached reports whether the program has run into the deliberate bug that is switched on. Each call of [Put],
// which switches a bug on, resets the answer to false.
func Reached() bool { return reached }
