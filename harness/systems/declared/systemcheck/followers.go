package systemcheck

import (
	"context"
	"strings"

	"senkei/harness/systems/declared/description"
	"senkei/history"
)

// This file finds a follower that refuses requests, and proposes what the description should say about it.

// checkFollowers looks for a node that refuses what v.at accepts. If v.at happens to lead, the validation would otherwise
// never see the answer that most clients of a run get.
func (v *Validation) checkFollowers(ctx context.Context) {
	if !v.hasServed || v.reported["followers"] || v.d.AsksLeader() {
		return
	}

	for _, n := range v.otherNodes() {
		refusals := 0
		v.poll(ctx, briefTimeout, func() bool { // a node that has just joined may refuse for a moment
			if !v.isRefusal(v.tryChange(ctx, v.inner().Node(n))) {
				refusals = 0
				return true
			}
			refusals++
			return refusals == refusalsMax
		})
		if refusals == 0 {
			continue
		}

		// During an election, or if the write is described wrongly, v.at refuses as well.
		refusal := v.exchanges
		if v.tryChange(ctx, v.at) == nil {
			v.exchanges = refusal
			v.noteRefusal(n, v.at.ID)
		}
		return
	}
}

// noteRefusal logs that a follower has refused the latest operation, and the first time, what to do about it.
func (v *Validation) noteRefusal(follower, server history.NodeID) {
	v.logf("  NOTE: %s refuses changes that %s accepts%s.", follower, server, v.quoteFinalExchange())
	if !v.reported["followers"] {
		v.reported["followers"] = true
		v.proposeLeaderClients()
	}
}

// proposeLeaderClients logs advice for a store in which only some nodes serve. The latest exchange must be a refusal.
func (v *Validation) proposeLeaderClients() {
	refusal := v.finalExchange()
	switch {
	case v.d.Leader != nil:
		v.logf("  If only the leader serves, add:")
		v.logf("    clients: {of: leader}")
	case v.d.Program != nil:
		v.logf(`  If only the leader serves, let the client program follow it, or answer {"is": "%s"}.`, description.NotLeader)
	case refusal.Response != nil:
		place := "under clients.answers"
		if refusal.Rule != "" {
			place = "before the one in " + refusal.Rule + ", and before those like it"
		}
		conditions := description.RefusalConditions(*refusal.Response)
		v.logf("  If that answer means that %s, put this rule %s. Clients then try the next node:",
			description.NotLeaderMeaning, place)
		v.logf("    - {%s}", strings.Join(append(conditions, "is: "+description.NotLeader), ", "))
	}
}
