// Package election checks the nodes' answers to status polls for two leaders of one term.
package election

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
)

// Poll is a node's answer to a request for its status.
type Poll struct {
	Node               history.NodeID
	SentAt, ReceivedAt time.Duration
	IsLeader           bool
	Follows            history.NodeID // the other node that it names as the leader, if any
	Term               uint64         // 0 if the store reports none
}

// SharedTermKind is the kind of the verdict on a [SharedTerm].
const SharedTermKind checker.Kind = "shared-term"

// SharedTerm is a term with two leaders, which Raft forbids (§5.2).
type SharedTerm struct {
	First, Second Poll // the first answer that shows each leader
}

// String describes the two answers in a sentence.
func (s SharedTerm) String() string {
	a, b := s.First, s.Second
	if a.IsLeader && b.IsLeader {
		return fmt.Sprintf("Two nodes reported that they led term %d: %s at %.3f s, and %s at %.3f s.",
			a.Term, a.Node, a.ReceivedAt.Seconds(), b.Node, b.ReceivedAt.Seconds())
	}
	return fmt.Sprintf("The nodes reported two leaders of term %d: %s named %s at %.3f s, and %s named %s at %.3f s.",
		a.Term, a.Node, a.leader(), a.ReceivedAt.Seconds(), b.Node, b.leader(), b.ReceivedAt.Seconds())
}

type nodeTerm struct {
	node history.NodeID
	term uint64
}

// FindSharedTerm returns the first term for which the answers show two leaders, each in at least pollsMin polls.
//
// The leaders that followers name count too, because two leaders may depose each other before either is asked.
//
// A pollsMin above 1 is for stores that may read their leader and their term at different moments.
func FindSharedTerm(answers []Poll, pollsMin int) (_ SharedTerm, found bool) {
	type sighting struct {
		first  Poll
		polls  int
		latest time.Duration // the start of the latest of them
	}
	sightings := map[nodeTerm]sighting{}
	leaders := map[uint64]Poll{}

	var isLagging map[nodeTerm]bool
	if pollsMin > 1 {
		isLagging = laggingLeaders(answers)
	}

	for _, o := range reliableAnswers(answers, isLagging) {
		key := nodeTerm{o.leader(), o.Term}
		s, isKnown := sightings[key]
		if !isKnown {
			s = sighting{first: o, polls: 1}
		} else if o.SentAt != s.latest {
			s.polls++
		}
		s.latest = o.SentAt
		sightings[key] = s
		if s.polls < pollsMin {
			continue
		}

		if other, isTaken := leaders[o.Term]; isTaken && other.leader() != o.leader() {
			return SharedTerm{other, s.first}, true
		}
		leaders[o.Term] = s.first
	}
	return SharedTerm{}, false
}

// WithoutLaggingTerms returns the answers apart from those in which a new leader was named in its predecessor's term, by a node
// that corrected the term afterwards, however late.
func WithoutLaggingTerms(answers []Poll) (current []Poll) {
	isStale, firstLeader := staleTerms(answers), firstLeaders(answers)
	for i, o := range answers {
		if !isStale[i] || o.leader() == firstLeader[o.Term] {
			current = append(current, o)
		}
	}
	return current
}

// firstLeaders returns the first node that the answers name as the leader of each term.
func firstLeaders(answers []Poll) map[uint64]history.NodeID {
	first := map[uint64]history.NodeID{}
	for _, o := range answers {
		first[o.Term] = cmp.Or(first[o.Term], o.leader())
	}
	return first
}

// staleTerms marks the answers after which their node went on to name the same leader in a higher term. Some stores, such as
// etcd, report the term of the last applied entry, which lags after an election.
func staleTerms(answers []Poll) []bool {
	isStale := make([]bool, len(answers))
	last := map[history.NodeID]Poll{} // by node: the last of its successive answers with the same leader
	for i, o := range slices.Backward(answers) {
		if last[o.Node].leader() != o.leader() {
			last[o.Node] = o
		}
		isStale[i] = o.Term < last[o.Node].Term
	}
	return isStale
}

// reliableAnswers returns the answers that name a leader and a term, unless the two may not belong together.
// They do not for the pairs in isLagging.
func reliableAnswers(answers []Poll, isLagging map[nodeTerm]bool) (reliable []Poll) {
	first, latest := map[history.NodeID]Poll{}, map[history.NodeID]Poll{}
	firstNamed := map[nodeTerm]history.NodeID{}
	isStale, isMutual, isContested := staleTerms(answers), mutualAnswers(answers), contestedClaims(answers)
	for i, o := range answers {
		if first[o.Node].leader() != o.leader() {
			first[o.Node] = o
		}
		latest[o.Node] = o
		if o.leader() == "" || o.Term == 0 {
			continue
		}

		// A follower may lose its new leader before its term has caught up. It has then named two in the old term.
		key := nodeTerm{o.Node, o.Term}
		firstNamed[key] = cmp.Or(firstNamed[key], o.leader())
		hasSwitched := firstNamed[key] != o.leader()

		// In other stores, a node that has moved to a higher term still names its old leader.
		hasStaleLeader := o.Term > first[o.Node].Term
		leader := latest[o.leader()]
		isContradicted := leader.IsLeader && leader.Term > o.Term
		isHearsay := !o.IsLeader && (hasSwitched || hasStaleLeader || isContradicted)

		hasStaleTerm := isStale[i] || isLagging[nodeTerm{o.leader(), o.Term}]
		if isMutual[i] || isContested[i] || !hasStaleTerm && !isHearsay {
			reliable = append(reliable, o)
		}
	}
	return reliable
}

// mutualAnswers marks the answers in which two nodes follow each other in one term and poll. Two leaders that have
// deposed each other answer like that, and no lagging term explains it.
func mutualAnswers(answers []Poll) []bool {
	following := map[Poll]bool{}
	for _, o := range answers {
		following[Poll{Node: o.Node, Follows: o.Follows, Term: o.Term, SentAt: o.SentAt}] = !o.IsLeader
	}

	isMutual := make([]bool, len(answers))
	for i, o := range answers {
		isMutual[i] = !o.IsLeader && following[Poll{Node: o.Follows, Follows: o.Node, Term: o.Term, SentAt: o.SentAt}]
	}
	return isMutual
}

// termLagMax is how long a lagging term explains that a new leader claims the term which its predecessor still claims.
const termLagMax = time.Second

// laggingLeaders returns the new leaders that some node named in their predecessor's term for a short time, and then in a
// higher one. That also explains the answers of a leader that crashed before its own term had caught up.
func laggingLeaders(answers []Poll) map[nodeTerm]bool {
	const lagMax = 2 * termLagMax // a poll may be late

	claims := map[nodeTerm]history.Period{} // from the node's first claim of the term to its last
	for _, o := range answers {
		if !o.IsLeader {
			continue
		}

		claim, hasClaimed := claims[nodeTerm{o.Node, o.Term}]
		if !hasClaimed {
			claim.From = o.SentAt
		}
		claims[nodeTerm{o.Node, o.Term}] = history.Period{From: claim.From, To: o.SentAt}
	}

	firstLeader, current := firstLeaders(answers), WithoutLaggingTerms(answers)
	isLagging := map[nodeTerm]bool{}
	first := map[history.NodeID]Poll{} // by node: the first of its successive answers with the same leader
	for _, o := range answers {
		since := first[o.Node]
		if since.leader() != o.leader() {
			first[o.Node] = o
			continue
		}
		if o.Term <= since.Term || o.SentAt-since.SentAt > lagMax {
			continue
		}

		// A candidate that still names its old leader answers in the same way. Only the leader's record tells them apart.
		key := nodeTerm{o.leader(), since.Term}
		isSuccessor := firstLeader[since.Term] != o.leader()
		isBrief := claims[key].To-claims[key].From <= lagMax
		isRival := func(other Poll) bool { return other.IsLeader && other.Term == o.Term && other.Node != o.leader() }
		if isSuccessor && isBrief && !slices.ContainsFunc(current, isRival) {
			isLagging[key] = true
		}
	}
	return isLagging
}

// contestedClaims marks the answers in which two nodes claim one term in the same polls, for longer than termLagMax.
func contestedClaims(answers []Poll) []bool {
	type termPoll struct {
		term  uint64
		asked time.Duration
	}
	claims := map[termPoll]int{}
	contests := map[uint64]history.Period{} // by term: from the first poll with two claims to the last
	for _, o := range answers {
		if !o.IsLeader {
			continue
		}

		claims[termPoll{o.Term, o.SentAt}]++
		if claims[termPoll{o.Term, o.SentAt}] == 2 {
			contest, hasBegun := contests[o.Term]
			if !hasBegun {
				contest.From = o.SentAt
			}
			contests[o.Term] = history.Period{From: contest.From, To: o.SentAt}
		}
	}

	isContested := make([]bool, len(answers))
	for i, o := range answers {
		contest := contests[o.Term]
		isContested[i] = o.IsLeader && claims[termPoll{o.Term, o.SentAt}] > 1 && contest.To-contest.From > termLagMax
	}
	return isContested
}

// leader returns the node that leads according to this answer, or "".
func (o Poll) leader() history.NodeID {
	if o.IsLeader {
		return o.Node
	}
	return o.Follows
}
