package report

import (
	"slices"

	"senkei/harness/record"
	"senkei/history"
)

// The message diagram needs two facts from the history, and this file computes them: which process numbers
// each client used, and which messages to highlight as part of the violation.

// maxOwners bounds the number of processes that activeProcesses returns.
const maxOwners = 10_000

// activeProcesses finds the processes that ran an operation during [from, to], and groups them by client.
func activeProcesses(t *record.Trace, ops []history.Op, c clock, from, to int64) map[party][]int {
	processes := map[party][]int{}
	seen := map[history.Process]bool{}
	for i := len(ops) - 1; i >= 0 && len(seen) < maxOwners; i-- {
		begin, end := c.op(ops[i])
		if p := ops[i].Process; !seen[p] && begin <= to && end >= from {
			seen[p] = true
			client := partyOf(t, "", p)
			processes[client] = append(processes[client], int(p))
		}
	}
	return processes
}

// participants records when each client was running an operation that is part of the violation. The message
// diagram uses it to highlight the messages of those operations.
type participants map[party][]participation

type participation struct {
	from, to int64
	involved involvement
}

// newParticipants groups the highlighted operations by client.
func newParticipants(m *highlights, c clock, t *record.Trace) participants {
	if m == nil || !c.timed {
		return nil
	}
	all, involved := participants{}, m.involved()
	for _, op := range append(slices.Clone(m.ops), m.culprit) {
		from, to := c.op(op)
		client := partyOf(t, "", op.Process)
		all[client] = append(all[client], participation{from, to, involved[op.ID]})
	}
	return all
}

// messageInvolvement decides how to highlight a message in the diagram. A client's request or reply gets the
// same highlight as the operation that it belongs to, if that operation is part of the violation. Other messages
// are not highlighted.
func (p participants) messageInvolvement(from party, sent int64, to party, received int64) involvement {
	most := notInvolved
	// Find the message's operation by comparing times. There can be a tie, because a client often starts an
	// operation at the very moment that its previous one ends. A message sent at that moment is the new
	// operation's request, and a message received at that moment is the old operation's reply.
	for _, r := range p[from] {
		if sent >= r.from && sent < max(r.to, r.from+1) {
			most = max(most, r.involved)
		}
	}
	for _, r := range p[to] {
		if received > min(r.from, r.to-1) && received <= r.to {
			most = max(most, r.involved)
		}
	}
	return most
}
