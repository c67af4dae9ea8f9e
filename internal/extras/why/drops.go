package why

import (
	"fmt"
	"slices"

	"senkei/history"
	"senkei/internal/check/facts"
	"senkei/internal/virtual/trace"
)

// This file shows the senders of UDP datagrams that were lost. Nothing sends those again, unless the store does.

// dropEvidence shows the first lost datagram from each stack, since the failure began to come about. One that holds a
// write counts most, because a lost heartbeat rarely matters.
func (in *investigation) dropEvidence() *evidence {
	const laterFactor = 0.9

	ev := newEvidence("Datagrams that were lost")
	if in.isAboutDeath() {
		return ev
	}

	period := trace.Window{From: min(in.moment(), in.lastWrite()) - stallMargin, To: in.end()}
	if in.write != nil {
		period.From = in.write.Start
	}
	if in.read != nil {
		period.To = in.read.End
	}

	factor := 1.0
	type sender struct {
		stack    int
		hasWrite bool
	}
	seen := map[sender]bool{}
	for _, drop := range in.drops {
		if drop.At < period.From || drop.At > period.To || drop.Node == trace.ClientHost || drop.Peer == trace.ClientHost {
			continue
		}
		if seen[sender{drop.Stack, true}] {
			continue
		}
		write := in.findWriteIn(drop)
		if seen[sender{drop.Stack, write != nil}] {
			continue
		}
		seen[sender{drop.Stack, write != nil}] = true

		text := fmt.Sprintf("%s sent %s a datagram from here, which was lost at %s.", drop.Node, drop.Peer, facts.Seconds(drop.At))
		weight := weak
		if write != nil {
			text += fmt.Sprintf(" It held the key and the value of %s.", subject(write))
			weight = strong
		}
		ev.add(clue{weight: weight * factor, stack: in.code.stackOf(drop), text: text})
		factor *= laterFactor
	}

	in.listClues(ev, goroutinesShown)
	return ev
}

// findWriteIn returns the recent write whose key and value a message holds, or nil.
func (in *investigation) findWriteIn(message trace.Event) *history.Op {
	i := slices.IndexFunc(in.ops, func(op history.Op) bool {
		isRecent := op.Start <= message.At && message.At <= op.End+slowMin
		return isRecent && !op.Looked() && holds(message, op.In.Key) && holds(message, string(op.In.Value))
	})
	if i < 0 {
		return nil
	}
	return &in.ops[i]
}
