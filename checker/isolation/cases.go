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
	// Search twice. The first search makes no assumption about updates, so its cycles show exactly which
	// anomaly occurred. The second search assumes that updates are atomic: when a transaction reads a key and
	// then writes it, no other write falls in between. Snapshot isolation and stronger levels promise this, so
	// the second search can find more cycles.
	for n, r := range []*record{r.withoutAtomicUpdates(), r} {
		assumesAtomicUpdates := n == 1
		found, _ := r.findCycles(ctx)
		for _, c := range found {
			if !l.forbidsCycle(c) {
				continue
			}
			// A cycle that assumes atomic updates has two possible causes. Either the store really produced
			// this cycle, or one of the updates was not atomic. The latter is a lost update, which counts as
			// G-single and is milder than G0 or G1c. We cannot tell which happened, so report the milder
			// anomaly.
			kind, by := c.Anomaly.split()
			isG0OrG1c := cycleClasses[kind].name == G0 || cycleClasses[kind].name == G1c
			if assumesAtomicUpdates && isG0OrG1c {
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
		impossible [2]writeSequence
		then       *Refutation
	}
	var forced []forcedPair
	open := r.unorderedSequences()
	if len(open)*len(r.h.Txns) > effortMax {
		return nil
	}
	// Take each pair of writes A and B whose order is unknown, and try both orders. If both lead to a cycle,
	// those two cases explain the violation, and we are done. If only "A before B" leads to a cycle, then B
	// must come first, and we note that in `forced`.
	for _, p := range open {
		if ctx.Err() != nil {
			return nil
		}
		back := [2]writeSequence{p[1], p[0]}
		ifFirst := r.assume(p[0], p[1], open).forbiddenCycle(ctx, l)
		ifSecond := r.assume(p[1], p[0], open).forbiddenCycle(ctx, l)
		switch {
		case ifFirst != nil && ifSecond != nil:
			return r.newCaseSplit(p, ifFirst, ifSecond)
		case ifFirst != nil:
			forced = append(forced, forcedPair{p, ifFirst})
		case ifSecond != nil:
			forced = append(forced, forcedPair{back, ifSecond})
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
	explanation := with.refuteByCases(ctx, l, depth-1)
	// The recursive call took the forced orders for granted, but the user needs to be shown why they hold. So
	// for each forced order "B before A" that the explanation uses, put a case in front of the explanation: "if
	// A came before B, there is this cycle".
	for _, f := range slices.Backward(forced) {
		if explanation != nil && explanation.dependsOn(f.impossible[1].last, f.impossible[0].first) {
			explanation = r.newCaseSplit(f.impossible, f.then, explanation)
		}
	}
	return explanation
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

// newCaseSplit builds an explanation with two cases, one for each order of the writes p[0] and p[1]. ifFirst
// shows the violation that results if p[0] came first, and ifSecond shows the violation that results if p[1]
// did. newCaseSplit may modify both.
//
// A case that is obviously impossible (see Cycle.isTrivial) is not worth showing. The result is then the
// remaining case alone.
func (r *record) newCaseSplit(p [2]writeSequence, ifFirst, ifSecond *Refutation) *Refutation {
	both := &Refutation{Either: []Case{
		{r.writer[p[0].last], r.writer[p[1].first], *ifFirst},
		{r.writer[p[1].last], r.writer[p[0].first], *ifSecond},
	}}
	obvious, shown := ifFirst, ifSecond
	if ifSecond.Cycle != nil && ifSecond.Cycle.isTrivial() {
		obvious, shown = ifSecond, ifFirst
	}
	if obvious.Cycle == nil || !obvious.Cycle.isTrivial() {
		return both
	}
	if shown.Cycle != nil {
		shown.Cycle.Anomaly = both.mildestCycle().Anomaly
	}
	// We leave out the case that is obviously impossible. Its cycle may still rest on write orders that our
	// callers assumed, so pass those on. The callers then know that the explanation has to justify them.
	shown.writeOrders = append(shown.writeOrders, obvious.writeOrders...)
	return shown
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

// mildestCycle returns the least severe of the cycles in f, which gives the violation its name. There are
// several cycles if f is a case analysis, with one case for each possible order of some writes. We cannot tell
// which order really happened, so we accuse the store only of the mildest anomaly.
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
	// If either case relies on session order or real time, so does the violation as a whole. Its name then
	// needs the suffix "-process" or "-realtime".
	a.Anomaly = cycleClasses[kind].name + suffixes[max(by, otherBy)]
	return a
}

// unorderedSequences returns the pairs of writes to the same key whose order is unknown, because neither the
// reads nor r.assumed determine it. Writes that must directly follow each other are treated as one
// writeSequence.
func (r *record) unorderedSequences() (pairs [][2]writeSequence) {
	// Start at r.firstUnordered, because the writes with lower numbers already have a known order. A write that
	// is known to come right after another (hasPredecessor) is in the middle of a sequence, so skip it. Each of
	// the remaining writes begins a sequence.
	for a := r.firstUnordered; a < len(r.writer); a++ {
		for b := a + 1; b < len(r.writer); b++ {
			if r.key[a] != r.key[b] || r.hasPredecessor[a] || r.hasPredecessor[b] {
				continue
			}
			x := writeSequence{keyVersion(a), r.endOfSequence(keyVersion(a))}
			y := writeSequence{keyVersion(b), r.endOfSequence(keyVersion(b))}
			if !slices.Contains(r.assumed, [2]keyVersion{x.last, y.first}) &&
				!slices.Contains(r.assumed, [2]keyVersion{y.last, x.first}) {
				pairs = append(pairs, [2]writeSequence{x, y})
			}
		}
	}
	return pairs
}

// assume returns a copy of r with the added assumption that the writes in `before` precede the writes in
// `after`. `open` must be the result of r.unorderedSequences.
func (r *record) assume(before, after writeSequence, open [][2]writeSequence) *record {
	with := *r
	with.assumed = slices.Clone(r.assumed)
	// Ordering two writes also orders their transactions: if T1 wrote x before T2 did, then T1 also wrote y
	// before T2 did. So record the same order for every key that these two transactions both wrote.
	for _, p := range open {
		for _, p := range [][2]writeSequence{p, {p[1], p[0]}} {
			if r.writer[p[0].last] == r.writer[before.last] && r.writer[p[1].first] == r.writer[after.first] {
				with.assumed = append(with.assumed, [2]keyVersion{p[0].last, p[1].first})
			}
		}
	}
	return &with
}
