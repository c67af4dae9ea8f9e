package steps

import (
	"slices"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file checks that a server takes part in elections exactly as designed. Each time the server handles a
// single input, such as a message or a tick, the Checker predicts the server's new role, term, vote and election
// timer, and compares them with the actual values. "Figure 2" refers to the Raft paper.

const (
	// A server neither campaigns nor supports a candidate for one election timeout after hearing from its
	// leader, except in a leadership transfer.
	//
	// If read leases are enabled, a server also supports no candidate for one election timeout after it
	// starts. It may have acknowledged a leader just before the restart, and that leader's lease may still be
	// running (thesis §4.2.3, §6.4.1, §9.6).
	ruleLeaderStickiness = "D25"
	// Each election timer is randomized between one and two election timeouts. Only a leader's message, a granted vote
	// or a role change resets the timer early. A voter campaigns when its timer has expired, and an election
	// timeout has passed on its own clock (paper §5.2).
	ruleElectionTimers = "D41"
	// Terms, votes and roles change only as Figure 2 specifies. A candidate asks all other voters for their
	// votes. It wins as soon as a majority has granted them, and becomes a follower as soon as a majority has
	// refused.
	ruleRoleTransitions = "D42"
)

// voterState is the part of a server's election state that the server does not expose, so the Checker must track it.
type voterState struct {
	// heardUntil is the time, on Raft's clock, until which the leader counts as alive.
	heardUntil time.Duration
	// refusesVotesUntil is the time, on the server's clock, until which the server must not help to elect a new
	// leader if read leases are enabled. The old leader's lease may still be running until then.
	refusesVotesUntil span[time.Duration]

	votes        map[raft.ID]bool // replies to the latest campaign (true if granted); nil if unknown
	lastTimeouts [2]time.Duration // the last two randomized timeouts
}

func newVoter(cfg *replica.Config, now time.Duration) voterState {
	return voterState{refusesVotesUntil: exactly(now + cfg.ElectionTimeout)}
}

// prediction is the election state that the server should have after a step with one input. The predict
// methods start from the state before the step, and modify it.
type prediction struct {
	electionState
	resetsTimer bool
	inDoubt     bool
	rule        string // the rule broken if the server ends in another state
}

// becomeFollower makes the server a follower in a term.
func (p *prediction) becomeFollower(term uint64) {
	if term > p.term || p.role == raft.Leader {
		p.leader = raft.None
	}
	if term > p.term {
		p.term, p.vote = term, raft.None
	}
	p.resetsTimer = p.resetsTimer || p.role != raft.Follower
	p.role = raft.Follower
}

// checkElections checks that the server's role, term and vote changed as Figure 2 of the Raft paper
// specifies. It can do so only for a step with a single input. For any other step, it just updates the
// Checker's state for later checks.
func (ck *Checker) checkElections() {
	defer ck.recordLeaderContact()
	if ck.batched {
		ck.updateTally()
		return
	}
	in, b, a := &ck.inputs[0], ck.before, ck.after
	o := prediction{electionState: b.electionState(), rule: ruleRoleTransitions}
	wait := max(0, b.Wait-ck.elapsed)
	switch in.Input.(type) {
	case replica.Received:
		if in.Message != nil {
			ck.predictMessage(&o, in.Message)
		}
	case replica.Tick:
		ck.predictTick(&o, wait)
	case replica.Persisted:
		ck.tallyVotes(&o)
	case replica.TimeOut:
		if bound := ck.voter.refusesVotesUntil; ck.cfg.Lease == 0 || ck.clock >= bound.most {
			wait = 0
		} else {
			o.inDoubt = ck.clock >= bound.least
		}
	}
	switch {
	case o.inDoubt:
		ck.step.batched = true // make the later checks allow for the uncertainty
		ck.updateTally()
	case a.electionState() != o.electionState && o.rule == ruleLeaderStickiness && in.Message != nil:
		ck.fail(o.rule, "heeded the candidate %s, although it had to assume that a leader was alive: it became %s instead of %s",
			in.Message.From, a.electionState(), o.electionState)
	case a.electionState() != o.electionState:
		ck.fail(o.rule, "reacted wrongly to %s: it became %s instead of %s", ck.describeInput(), a.electionState(), o.electionState)
	case a.Role == raft.Leader:
	case o.resetsTimer:
		ck.checkNewWait()
	case a.Wait > wait:
		ck.fail(ruleElectionTimers, "put off its election timeout for no reason: after %s, it has %v left instead of %v",
			ck.describeInput(), a.Wait, wait)
	case a.Wait < wait:
		ck.fail(ruleElectionTimers, "counted too much time towards its election timeout: after %s, it has %v left instead of %v. "+
			"Only ticks count, and each for at most a heartbeat interval, even after a pause", ck.describeInput(), a.Wait, wait)
	}
}

// describeInput describes the single input of the step.
func (ck *Checker) describeInput() string {
	switch in := &ck.inputs[0]; {
	case in.Message != nil:
		return describe(in.Message) + " from " + string(in.Message.From)
	case ck.ticked:
		return "a tick"
	default:
		if _, is := in.Input.(replica.Persisted); is {
			return "the end of a write"
		}
		return "a request"
	}
}

// checkNewWait checks an election timer that was just reset. The new timeout must be at least one election
// timeout, and less than two. It must also be random: a server that picks the same timeout three times in a
// row breaks the rule.
func (ck *Checker) checkNewWait() {
	v, wait, timeout := &ck.voter, ck.after.Wait, ck.cfg.ElectionTimeout
	if wait < timeout || wait >= 2*timeout {
		cause := "its start"
		if len(ck.inputs) > 0 {
			cause = ck.describeInput()
		}
		ck.fail(ruleElectionTimers, "did not reset its election timer correctly: after %s, it has %s left instead of %v to %v",
			cause, textfmt.Duration(wait), timeout, 2*timeout)
	}
	if v.lastTimeouts == [2]time.Duration{wait, wait} {
		ck.fail(ruleElectionTimers, "began a wait of %v for a leader three times in a row", wait)
	}
	v.lastTimeouts = [2]time.Duration{v.lastTimeouts[1], wait}
}

// predictTick predicts the outcome of a tick, given that wait is the time left on the election timer.
func (ck *Checker) predictTick(o *prediction, wait time.Duration) {
	switch {
	case o.role == raft.Leader:
		if ck.after.Role != raft.Leader { // checkStepDown checks the reason
			o.becomeFollower(o.term)
		}
	case wait > 0:
		o.rule = ruleLeaderStickiness
	case ck.mayTrustLeader() && ck.after.Wait == 0: // the timer has expired early, and the server waits on
	default:
		o.leader = raft.None
		o.resetsTimer = true
		o.rule = ruleElectionTimers
		if ck.before.mayCampaign() {
			o.role = raft.PreCandidate
			ck.expectVoteRequests(raft.Message{Type: raft.PreVote, Term: o.term + 1})
			ck.tallyVotes(o)
		}
	}
}

// mayTrustLeader reports whether less than an election timeout may have passed, on the server's own clock, since it
// heard a leader or started. The node's timers can expire before then, because they count from the previous tick. But
// no rule may demand that the server acts on them (thesis §3.4, §4.2.3), and with leases, I25 forbids it.
func (ck *Checker) mayTrustLeader() bool { return ck.clock < ck.voter.refusesVotesUntil.most }

// predictMessage predicts the outcome of a Raft message, and records the reply that the server owes.
func (ck *Checker) predictMessage(o *prediction, m *raft.Message) {
	isOrdinaryVote := m.Type == raft.Vote && !m.Transfer
	if m.Type == raft.PreVote || isOrdinaryVote {
		if ck.predictStickyRejection(o, m) {
			return
		}
	}
	// A higher term normally makes the receiver a follower in that term. Pre-vote requests and granted
	// pre-votes are exceptions, because they carry a term that the candidate has not started yet.
	grantsPreVote := m.Type == raft.PreVoteReply && !m.Refused
	if m.Term > o.term && m.Type != raft.PreVote && !grantsPreVote {
		o.becomeFollower(m.Term)
	}
	switch m.Type {
	case raft.PreVote:
		reply := raft.Message{Type: raft.PreVoteReply, To: m.From, Term: m.Term}
		if m.Term <= o.term || ck.before.isAheadOf(m.Index, m.LogTerm) {
			reply.Term, reply.Refused = o.term, true
		}
		ck.expectMessage(ruleRoleTransitions, reply)
	case raft.Vote:
		mayVote := o.vote == raft.None || o.vote == m.From
		grants := m.Term == o.term && mayVote && !ck.before.isAheadOf(m.Index, m.LogTerm)
		if grants {
			o.vote, o.resetsTimer = m.From, true
		}
		ck.expectMessage(ruleRoleTransitions, raft.Message{
			Type: raft.VoteReply, To: m.From, Term: o.term, Refused: !grants,
		})
	case raft.PreVoteReply:
		counts := m.Refused || m.Term == o.term+1
		if o.role == raft.PreCandidate && counts {
			ck.recordVote(o, m)
		}
	case raft.VoteReply:
		if o.role == raft.Candidate && m.Term == o.term {
			ck.recordVote(o, m)
		}
	case raft.TimeoutNow:
		o.rule = ruleTransfer
		if m.Term == o.term && o.role != raft.Leader && ck.before.mayCampaign() {
			ck.becomeCandidate(o, true)
		}
	case raft.Append, raft.Snapshot:
		ck.handleLeaderMessage(o, m)
	}
}

// predictStickyRejection applies the rule of leader stickiness to m, a vote or pre-vote request: a server must
// turn a candidate down while the current leader may still be alive. It returns true if the server must turn m
// down. In that case, the Checker expects the server to refuse a pre-vote request, but to ignore a vote request.
//
// o is the Checker's prediction of the server's state after this step. If the Checker cannot tell whether the rule
// applies, it marks o as uncertain, and the result is true as well.
func (ck *Checker) predictStickyRejection(o *prediction, m *raft.Message) bool {
	v, leases := &ck.voter, ck.cfg.Lease > 0
	heardLeader := o.leader != raft.None && ck.raftClock < v.heardUntil
	leaderAlive := o.role == raft.Leader || heardLeader
	wouldDepose := leaderAlive && m.Term > o.term
	boundByLease := leases && ck.clock < v.refusesVotesUntil.least
	if wouldDepose || boundByLease {
		o.rule = ruleLeaderStickiness
		if m.Type == raft.PreVote {
			ck.expectMessage(ruleLeaderStickiness, raft.Message{
				Type: raft.PreVoteReply, To: m.From, Term: o.term, Refused: true,
			})
		}
		return true
	}
	challengesLeader := o.leader != raft.None && m.Term > o.term
	o.inDoubt = (leases || challengesLeader) && ck.mayTrustLeader()
	return o.inDoubt
}

// expectVoteRequests records that the server should now start a campaign, and so must send the vote request m
// to every other voter. It also forgets the replies to any earlier campaign.
func (ck *Checker) expectVoteRequests(m raft.Message) {
	b := ck.before
	m.Index, m.LogTerm = b.LastIndex, b.termAt(b.LastIndex)
	for _, s := range b.Configuration.Servers {
		if s.ID != b.ID && !s.Learner {
			m.To = s.ID
			ck.expectMessage(ruleRoleTransitions, m)
		}
	}
	ck.voter.votes = map[raft.ID]bool{}
}

func (ck *Checker) becomeCandidate(o *prediction, transfer bool) {
	o.electionState, o.resetsTimer = electionState{role: raft.Candidate, term: o.term + 1, vote: ck.cfg.ID}, true
	ck.expectVoteRequests(raft.Message{Type: raft.Vote, Term: o.term, Transfer: transfer})
}

// recordVote records a reply to a vote request, and counts the votes again. Only the first reply from each server
// counts.
func (ck *Checker) recordVote(o *prediction, m *raft.Message) {
	if _, again := ck.voter.votes[m.From]; !again && ck.voter.votes != nil {
		ck.voter.votes[m.From] = !m.Refused
	}
	ck.tallyVotes(o)
}

// tallyVotes predicts the result of the server's campaign from the replies so far. If a majority says yes, a
// pre-candidate becomes a candidate, and a candidate becomes the leader. If a majority says no, the server
// becomes a follower. A candidate's own vote counts only once it is durable.
func (ck *Checker) tallyVotes(o *prediction) {
	if o.role != raft.PreCandidate && o.role != raft.Candidate {
		return
	}
	said := func(grants bool) bool {
		return hasMajorityOf(&ck.before.Configuration, func(id raft.ID) bool {
			if id == ck.cfg.ID {
				ownVoteCounts := o.role == raft.PreCandidate || ck.disk.durable == raft.HardState{Term: o.term, Vote: id}
				return grants && ownVoteCounts
			}
			answer, answered := ck.voter.votes[id]
			return answered && answer == grants
		})
	}
	switch {
	case ck.voter.votes == nil:
		o.inDoubt = true
	case said(true) && o.role == raft.PreCandidate:
		ck.becomeCandidate(o, false)
	case said(true):
		o.role, o.leader = raft.Leader, ck.cfg.ID
	case said(false):
		o.becomeFollower(o.term)
	}
}

// updateTally updates the Checker's record of the votes that the server has received, after a step with several
// inputs. The Checker does not follow such a step input by input, so it cannot tell whether the server counted a
// vote or pre-vote reply among them. If there was such a reply, the tally becomes unknown (nil).
func (ck *Checker) updateTally() {
	asks := func(m *raft.Message) bool { return m.Type == raft.PreVote }
	answers := func(in Input) bool {
		return hasType(in.Message, raft.PreVoteReply, raft.VoteReply)
	}
	switch {
	case slices.ContainsFunc(ck.inputs, answers):
		ck.voter.votes = nil
	case ck.after.Term != ck.before.Term || slices.ContainsFunc(ck.sent, asks):
		ck.voter.votes = map[raft.ID]bool{}
	}
}

// recordLeaderContact records when the server last heard from a leader. If read leases are enabled, the server
// must grant no votes for one election timeout after that moment, except in a leadership transfer, because the
// leader's lease relies on it.
func (ck *Checker) recordLeaderContact() {
	v, timeout := &ck.voter, ck.cfg.ElectionTimeout
	for i := range ck.inputs {
		switch m := ck.inputs[i].Message; {
		case !hasType(m, raft.Append, raft.Snapshot):
		case m.Term == ck.after.Term:
			v.heardUntil, v.refusesVotesUntil = ck.inputs[i].raftClock+timeout, exactly(ck.clock+timeout)
		case m.Term >= ck.before.Term:
			// The term changed in this step, and m is from the old leader. If m arrived before the term
			// changed, the server accepted m, and must refuse votes for another election timeout. If m arrived
			// afterwards, the server rejected it. We cannot tell which happened, so raise only the upper bound
			// of refusesVotesUntil.
			v.refusesVotesUntil.most = ck.clock + timeout
		}
	}
}
