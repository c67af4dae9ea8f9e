package invariants

import (
	"cmp"
	"slices"

	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file checks the steps that lead up to an election: when a server may campaign, and whom it may vote
// for. elections.go checks the leaders that result.

// I22, votes for good logs: a server votes only for a candidate whose log is at least as up-to-date as its
// own (paper §5.4.1). Leader completeness (I3) catches a wrong vote only if the candidate wins, which it
// usually does not. This rule catches the vote itself.
var upToDateVotes = rulebook.ByID("I22")

// D23, pre-votes: a server may enter a new term as a candidate in only two cases. Either a majority of the voters has
// granted its pre-vote (thesis §9.6), or the previous term's leader has sent it TimeoutNow (thesis §3.10).
var preVoteFirst = rulebook.ByID("D23")

// candidacy records a vote request. It holds the term, the candidate's ID, and the index and term of the
// candidate's last log entry.
type candidacy struct {
	term                uint64
	id                  raft.ID
	lastIndex, lastTerm uint64 // the index and the term of the last entry
}

// campaignPermit records a message that supports a server's campaign in a term. The message is either a
// granted pre-vote or, if isTransfer is set, a TimeoutNow.
type campaignPermit struct {
	ballot
	isTransfer bool
}

// recordCampaignMessage records vote requests, granted pre-votes and TimeoutNow messages.
func (ck *Checker) recordCampaignMessage(sv *server, m *raft.Message) {
	switch {
	case m.Type == raft.Vote:
		if c := (candidacy{m.Term, sv.id, m.Index, m.LogTerm}); !slices.Contains(ck.voteRequests, c) {
			ck.voteRequests = append(ck.voteRequests, c)
		}
	case m.Type == raft.PreVoteReply && !m.Refused:
		ck.permits = append(ck.permits, campaignPermit{ballot: ballot{m.Term, sv.id, m.To}})
	case m.Type == raft.TimeoutNow:
		sv.transferTerm = m.Term
		ck.permits = append(ck.permits, campaignPermit{ballot{m.Term + 1, sv.id, m.To}, true})
	}
}

// checkVote checks the new vote in the disk write p, if there is one. If the server votes for another server,
// that candidate's log must be up to date (I22). If the server votes for itself, it must have been allowed to
// campaign (D23).
//
// The vote is not checked if p also changes the log, because the Checker cannot tell whether the server voted
// before or after that change.
func (ck *Checker) checkVote(sv *server, p *replica.Persist) {
	if p.Hard == nil || p.Hard.Vote == raft.None || *p.Hard == sv.hard {
		return
	}
	sv.hard = *p.Hard
	if len(p.Entries) > 0 || p.Install != nil {
		return
	}
	term := p.Hard.Term
	if p.Hard.Vote == sv.id {
		ck.checkCampaign(sv, term)
		return
	}
	i := slices.IndexFunc(ck.voteRequests, func(c candidacy) bool { return c.term == term && c.id == p.Hard.Vote })
	if i < 0 {
		return
	}
	c := ck.voteRequests[i]
	if own := sv.log.lastTerm(); cmp.Or(cmp.Compare(c.lastTerm, own), cmp.Compare(c.lastIndex, sv.log.last())) < 0 {
		ck.warn(upToDateVotes, sv,
			"%s voted in term %d for %s, whose log ends at entry %d of term %d; its own ends at entry %d of term %d",
			sv.id, term, c.id, c.lastIndex, c.lastTerm, sv.log.last(), own)
	}
}

// checkCampaign checks that a candidate had a majority of pre-votes, or a TimeoutNow.
func (ck *Checker) checkCampaign(sv *server, term uint64) {
	votes, voters := 0, 0
	for _, s := range sv.log.latestConfig().configuration.Servers {
		if s.Learner {
			continue
		}
		voters++
		if s.ID == sv.id || slices.Contains(ck.permits, campaignPermit{ballot: ballot{term, s.ID, sv.id}}) {
			votes++
		}
	}
	askedTo := func(e campaignPermit) bool { return e.isTransfer && e.term == term && e.to == sv.id }
	if votes <= voters/2 && !slices.ContainsFunc(ck.permits, askedTo) {
		ck.recordDesignDifference(preVoteFirst, sv,
			"%s campaigned in term %d although only %d of %d voters had said that "+
				"it could win, and no leader had asked it to",
			sv.id, term, votes, voters)
	}
}
