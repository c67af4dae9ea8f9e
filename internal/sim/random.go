package sim

import "time"

// This file is the simulator's only source of randomness. Every random number, called a draw, is a pure
// function of a key. The key consists of the seed, a purpose such as "the duration of a sync", the servers
// concerned, and a counter.
//
// There is no shared generator, so a change in one place does not disturb the draws elsewhere. For example,
// removing a fault from a plan, or sending one more message on a link, leaves all unrelated draws as they
// were.
//
// All draws are integers, because floating-point results differ between machines.
//
// Do not change the results of any function here, or saved failing runs will replay differently. A test
// checks that a failure saved by an earlier release still repeats exactly.

// drawPurpose says what a random number is used for, such as the duration of a sync. It is one of the inputs
// of the draw function, so the numbers for different purposes are independent.
//
// Add new purposes at the end. Changing a constant's value would change the random numbers, and stored
// failures would replay differently.
type drawPurpose uint64

const (
	drawReplica    drawPurpose = iota + 1 // the seed of a server's incarnation
	drawLink                              // a link's fixed delay
	drawPacket                            // the fate of one message
	drawSync                              // how long one sync takes
	drawCrash                             // which writes survive a crash
	drawWork                              // how long a server is busy after a step
	drawClient                            // the loss and delay of a request or reply
	drawCorruption                        // which log entry is corrupted
	drawOperator                          // whether a leader transfers leadership before its removal
	drawTick                              // the phase of a server's ticks
	drawResume                            // when a resumed server receives a peer's queued messages
	drawWriteCrash                        // whether a server dies while it writes, and how
	drawFuzzClient                        // a visitor's request and its target
	drawCareless                          // the careless operator's actions
	drawReplay                            // which old messages are replayed
	drawDiskError                         // whether a write fails on a disk that fails only some
)

// draw returns 64 random bits that depend only on its arguments. "a" and b say what the draw is about, such
// as the two ends of a link. n is a counter that distinguishes successive draws about the same thing.
func draw(seed uint64, p drawPurpose, a, b, n uint64) uint64 {
	return mix(drawPrefix(seed, p, a, b), n)
}

// drawPrefix hashes all the arguments of the draw function except the counter n. Hot paths cache this hash,
// and then need only mix in the counter.
func drawPrefix(seed uint64, p drawPurpose, a, b uint64) uint64 {
	return mix(mix(mix(seed, uint64(p)), a), b)
}

// mix hashes two numbers with the finalizer of SplitMix64 (Steele, Lea and Flood, "Fast splittable
// pseudorandom number generators", 2014). It is not commutative.
func mix(h, x uint64) uint64 {
	h = (h ^ x*0xd1342543de82ef95) + 0x9e3779b97f4a7c15
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// rng is a small pseudorandom generator. The draw function yields only one number for each event. Code that
// needs more, say to decide both whether and when to crash, seeds an rng with that number.
type rng uint64

// below returns a random number in [0, n). n must be at least 1.
func (r *rng) below(n int) int { return int(r.next() % uint64(n)) }

// between returns a random duration in [least, most]. The range must not be empty.
func (r *rng) between(least, most time.Duration) time.Duration {
	return least + time.Duration(r.next()%uint64(most-least+1))
}

// chance returns true with the given probability, in parts of 10,000.
func (r *rng) chance(probability int) bool { return r.below(10_000) < probability }

func (r *rng) next() uint64 {
	*r = rng(mix(uint64(*r), 1))
	return uint64(*r)
}
