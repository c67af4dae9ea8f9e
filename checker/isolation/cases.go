package isolation

import (
	"context"
	"slices"
)

// This file explains a violation that no single cycle shows, because the reads do not determine the order of
// some writes. The explanation is a case analysis: "If T1 wrote x before T2, there is this cycle. If T2 wrote x
// before T1, there is that cycle."
//
// The verdict is already known, so a mistake here can only spoil the explanation. Trying every pair of writes
// is expensive, so the history is first shrunk to a few transactions.
//
// When you change this file, keep these rules:
//
//   - Whenever the explanation considers one order of two writes, it must refute the opposite order too.
//   - If a cycle relies on an assumed order of two writes, the explanation must state that assumption, unless
//     the opposite order is obviously impossible.
//   - If the cases show different anomalies, report the mildest.

// forbiddenCycle returns a refutation that consists of one cycle that the isolation level l forbids, or nil if
// it finds no such cycle. The cycle may rely on the write orders in r.assumed.
func (r *record) forbiddenCycle(ctx context.Context, l Level) *Refutation {
	// At snapshot isolation and above, no other write can fall between a transaction's read of a key and its
	// write of that key. Assuming this reveals more cycles, but a faulty store may have broken that very rule,
	// which makes it harder to name the anomaly. So search without the assumption first, and then with it.
	for n, r := range []*record{r.withoutAtomicUpdates(), r} {
		found, _ := r.findCycles(ctx)
		for _, c := range found {
			if !l.forbidsCycle(c) {
				continue
			}
			// If only the second search found the cycle, the cycle assumes that no write slipped in between
			// some transaction's read and its write. But perhaps one did. The store would then have lost an
			// update, which is the milder anomaly G-single. We cannot tell, so report G-single instead of G0 or
			// G1c.
			kind, by := c.Anomaly.split()
			isG0OrG1c := cycleClasses[kind].name == G0 || cycleClasses[kind].name == G1c
			if n == 1 && isG0OrG1c {
				c.Anomaly = GSingle + suffixes[by]
			}
			f := &Refutation{Cycle: &c}
			for _, s := range c.Steps {
				f.writeOrders = append(f.writeOrders, [2]keyVersion{s.version, s.next})
			}
			return f
		}
	}
	return nil
}

// refuteByCases explains why the history violates the isolation level l. It returns a cycle that l forbids, or
// else a case analysis on the order of writes, in which every case ends in such a cycle. It returns nil if it
// finds neither, which does not mean that the level holds.
//
// Deducing the order of some writes may allow further deductions, so refuteByCases calls itself, at most
// `depth` levels deep. It never guesses an order, so it never backtracks.
func (r *record) refuteByCases(ctx context.Context, l Level, depth int) *Refutation {
	const (
		writesMax = 400     // limits the quadratic work of trying every pair
		effortMax = 100_000 // limits pairs times transactions in one round
	)
	if f := r.forbiddenCycle(ctx, l); f != nil || depth == 0 || len(r.writer)-r.firstUnordered > writesMax {
		return f
	}
	type forcedPair struct {
		impossible [2]writeRun
		then       *Refutation
	}
	var forced []forcedPair
	open := r.unorderedRuns()
	if len(open)*len(r.h.Txns) > effortMax {
		return nil
	}
	// For each pair of writes whose order is unknown, try both orders. If both lead to a cycle, the refutation
	// is complete. If only one does, the opposite order is forced, and is noted in `forced`.
	for _, p := range open {
		if ctx.Err() != nil {
			return nil
		}
		back := [2]writeRun{p[1], p[0]}
		one := r.assume(p[0], p[1], open).forbiddenCycle(ctx, l)
		other := r.assume(p[1], p[0], open).forbiddenCycle(ctx, l)
		switch {
		case one != nil && other != nil:
			return r.newCaseSplit(p, one, other)
		case one != nil:
			forced = append(forced, forcedPair{p, one})
		case other != nil:
			forced = append(forced, forcedPair{back, other})
		}
	}
	if forced == nil {
		return nil
	}
	// For some pairs of writes, the loop above found that one order leads to a cycle. Assume the opposite order
	// for each of those pairs, and try again with this extra knowledge.
	with := *r
	with.assumed = slices.Clone(r.assumed)
	for _, f := range forced {
		with.assumed = append(with.assumed, [2]keyVersion{f.impossible[1].last, f.impossible[0].first})
	}
	rest := with.refuteByCases(ctx, l, depth-1)
	// The refutation `rest` may rely on one of the new assumptions, say "A before B". The explanation must then
	// cover the alternative too. So turn `rest` into two cases: "if B came before A", with the cycle that was
	// found earlier, and "if A came before B", with `rest`.
	for _, f := range slices.Backward(forced) {
		if rest != nil && rest.dependsOn(f.impossible[1].last, f.impossible[0].first) {
			rest = r.newCaseSplit(f.impossible, f.then, rest)
		}
	}
	return rest
}

// dependsOn reports whether the refutation f, or any case nested in it, relies on version s of a key being
// older than version `next`.
func (f *Refutation) dependsOn(s, next keyVersion) bool {
	if f.Cycle != nil {
		return slices.Contains(f.writeOrders, [2]keyVersion{s, next})
	}
	return slices.Contains(f.writeOrders, [2]keyVersion{s, next}) || f.Either[0].Then.dependsOn(s, next) ||
		f.Either[1].Then.dependsOn(s, next)
}

// newCaseSplit combines two refutations into one that reads "if p[0] was written first, then `one`; if p[1] was
// written first, then `other`". It may modify both refutations.
//
// If one of the two cases is too obvious to mention, newCaseSplit returns just the other case.
func (r *record) newCaseSplit(p [2]writeRun, one, other *Refutation) *Refutation {
	both := &Refutation{Either: []Case{
		{r.writer[p[0].last], r.writer[p[1].first], *one}, {r.writer[p[1].last], r.writer[p[0].first], *other}}}
	if other.Cycle != nil && other.Cycle.isTrivial() {
		one, other = other, one
	}
	if one.Cycle == nil || !one.Cycle.isTrivial() {
		return both
	}
	if other.Cycle != nil {
		other.Cycle.Anomaly = both.mildestCycle().Anomaly
	}
	// The obvious case is dropped from the explanation, but the caller must still justify the write orders that
	// it relied on.
	other.writeOrders = append(other.writeOrders, one.writeOrders...)
	return other
}

// isTrivial reports whether c is too obvious to mention in a case analysis. That is so if c has just two
// steps: an assumed write order, and a plain fact that contradicts it. The fact may be a read, session order
// or real-time order.
//
// For example, if T2 read from T1, then the case "T2 wrote before T1" is obviously impossible.
func (c *Cycle) isTrivial() bool {
	if len(c.Steps) != 2 {
		return false
	}
	a, b := c.Steps[0].Kind, c.Steps[1].Kind
	isFact := func(k Kind) bool { return k != WriteWrite && k != ReadWrite }
	if a == WriteWrite {
		return isFact(b)
	}
	return b == WriteWrite && isFact(a)
}

// mildestCycle chooses the cycle by which to name the violation that f shows. f may consist of several cases,
// one for each possible order of some writes, each with its own cycle. We cannot tell which order really
// happened, so mildestCycle returns the cycle with the least severe anomaly.
//
// If any of the cycles relies on session order or real-time order, the anomaly's name gets the suffix
// "-process" or "-realtime".
func (f *Refutation) mildestCycle() Cycle {
	if f.Either == nil {
		return *f.Cycle
	}
	a, b := f.Either[0].Then.mildestCycle(), f.Either[1].Then.mildestCycle()
	kind, by := a.Anomaly.split()
	otherKind, otherBy := b.Anomaly.split()
	if otherKind > kind {
		a, kind = b, otherKind
	}
	a.Anomaly = cycleClasses[kind].name + suffixes[max(by, otherBy)]
	return a
}

// unorderedRuns returns the questions about write order that are still open. Each is a pair of runs of
// consecutive writes to the same key, where either run might come first: the reads do not tell, and r.assumed
// does not say.
func (r *record) unorderedRuns() (pairs [][2]writeRun) {
	// Versions below r.firstUnordered already have a known order, so skip them. Among the rest, a run begins at
	// each version that does not directly follow another.
	for a := r.firstUnordered; a < len(r.writer); a++ {
		for b := a + 1; b < len(r.writer); b++ {
			if r.key[a] != r.key[b] || r.hasPredecessor[a] || r.hasPredecessor[b] {
				continue
			}
			x := writeRun{keyVersion(a), r.endOfRun(keyVersion(a))}
			y := writeRun{keyVersion(b), r.endOfRun(keyVersion(b))}
			if !slices.Contains(r.assumed, [2]keyVersion{x.last, y.first}) &&
				!slices.Contains(r.assumed, [2]keyVersion{y.last, x.first}) {
				pairs = append(pairs, [2]writeRun{x, y})
			}
		}
	}
	return pairs
}

// assume returns a copy of r with the added assumption that the writes in `before` precede the writes in
// `after`. `open` must be the result of r.unorderedRuns.
func (r *record) assume(before, after writeRun, open [][2]writeRun) *record {
	with := *r
	with.assumed = slices.Clone(r.assumed)
	// The assumption carries over to other keys: if T1 wrote x before T2 did, then T1 also wrote y before T2
	// did. So settle every open pair that is a choice between the same two transactions.
	for _, p := range open {
		for _, p := range [][2]writeRun{p, {p[1], p[0]}} {
			if r.writer[p[0].last] == r.writer[before.last] && r.writer[p[1].first] == r.writer[after.first] {
				with.assumed = append(with.assumed, [2]keyVersion{p[0].last, p[1].first})
			}
		}
	}
	return &with
}
