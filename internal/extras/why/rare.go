package why

import (
	"fmt"
	"time"

	"senkei/internal/check/facts"
	"senkei/internal/virtual/trace"
)

// This file shows the code that seldom runs, and that ran while the failure came about. Mistakes survive in such code:
// in the truncation of a log, or in the installation of a snapshot.

const (
	// rareMin is the least rarity of such code; see profile.rarity.
	rareMin = 0.4
	// rareMargin is how far from the decisive step it counts in full.
	rareMargin = 500 * time.Millisecond
)

// rareEvidence covers the time between the write that went missing and the read that missed it, or else the time before
// the decisive step. The nodes that served those operations count most.
func (in *investigation) rareEvidence(served ...*reply) *evidence {
	const otherNodeFactor, otherTimeFactor = 0.75, 0.75

	ev := newEvidence("Code that seldom ran, and did while the failure came about")
	if in.isAboutDeath() {
		return ev // precursorEvidence covers that
	}

	// The onset of a hang is only a guess at the moment.
	moment, whole := in.moment(), (weak+plausible)/2
	if in.isStuck() && !in.isSettled() {
		moment, whole = in.onset(), whole/2
	}
	near := trace.Window{From: moment - rareMargin, To: moment + rareMargin}
	period := trace.Window{From: max(0, moment-stallMargin), To: near.To}
	if in.write != nil {
		period.From = min(period.From, in.write.Start)
	}
	if in.read != nil {
		period.To = in.read.End
	}

	isInvolved := map[string]bool{}
	for _, r := range served {
		if r != nil {
			isInvolved[r.node()] = true
		}
	}

	for _, v := range in.visitsIn(period, func(v trace.Visit) bool { return v.Node != trace.ClientHost }) {
		stack := in.code.stacks[v.Stack]
		rarity := in.profile.rarity(stack)
		if rarity < rareMin {
			continue
		}

		weight := whole * rarity
		if len(isInvolved) > 0 && !isInvolved[v.Node] {
			weight *= otherNodeFactor
		}
		if shareWithin(v, near) == 0 {
			weight *= otherTimeFactor
		}
		text := fmt.Sprintf("%s ran this at %s, %s.", v.Node, facts.Seconds(max(v.From, period.From)), in.describeUse(stack))
		ev.add(clue{weight: weight, stack: stack, text: text})
	}

	in.listClues(ev, waitersShown)
	return ev
}
