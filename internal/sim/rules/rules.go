// Package rules checks Raft's rules against the status and the messages that nodes report. It reports a violation at
// the very step in which it happens. The rules are from Ongaro and Ousterhout, "In Search of an Understandable
// Consensus Algorithm", 2014, extended version, Figures 2 and 3. A rule is skipped if the nodes do not report the
// fields that it needs.
//
// Create one Checker per run. Call Checker.Started when a node starts, Checker.ObserveStatus with each status, and
// Checker.Sent with each message. Checker.Broken returns the first violation.
package rules

import (
	"fmt"
	"slices"

	"senkei/machine"
)

// Rule is a property that Raft guarantees. The field Name is its short name, and the field Must states the
// property in a sentence.
type Rule struct{ Name, Must string }

// The rules that a Checker checks. Each also has a row, under the same name, in the table of package rulebook.
var (
	DurableBeforeSent = Rule{
		"durable before sent", "a node has its term and its vote on disk before a message tells them (Figure 2)",
	}
	OneVote = Rule{
		"one vote a term", "a node votes for at most one candidate in a term, whatever happens to it (§5.2)",
	}
	TermsGrow        = Rule{"terms never fall", "the term of a node only grows (§5.1)"}
	LeaderAppendOnly = Rule{
		"leader append-only", "a leader never overwrites or deletes entries of its log, it only appends (§5.3)",
	}
	LogMatching = Rule{
		"log matching", "if two logs hold an entry with the same index and term, they are the same up to there (§5.3)",
	}
	ElectionSafety    = Rule{"election safety", "at most one node leads a term (§5.2)"}
	ElectedByMajority = Rule{
		"elected by a majority", "a candidate leads only with the votes of a majority, given in its own term (§5.2)",
	}
	LeaderCompleteness = Rule{
		"leader completeness", "who leads a term holds every entry that was committed in an earlier one (§5.4)",
	}
	StateMachineSafety = Rule{
		"state machine safety", "no two nodes commit different entries at the same index (§5.4.3)",
	}
	OneChange = Rule{
		"one change at a time",
		"a leader takes in or lets go one member at a time, and only after the change before and an entry of its own " +
			"term are committed (§4.1 of Ongaro's thesis, with his correction of 2015)",
	}
)

// Broken describes how a node violated a rule.
type Broken struct {
	Rule
	Node string
	Came string // the observed behaviour, in a sentence without its full stop
}

// String describes the violation and states the rule.
func (b Broken) String() string { return fmt.Sprintf("%s. The rule: %s", b.Came, b.Must) }

// A Checker accumulates the reports of all nodes in a run, and checks each new report.
type Checker struct {
	nodes   map[string]*node
	order   []*node                 // the nodes, in order of first appearance
	seen    map[entryID][]seenEntry // entries of all logs
	leaders []leader                // in order of first appearance
	chain   []committedEntry        // the committed entries; chain[i] has log index i+1
	broken  *Broken
	// reportsVotesPromptly is true once we know that the nodes report each vote as soon as they grant it. Until
	// then we may be missing votes, so we cannot accuse a leader of lacking a majority.
	reportsVotesPromptly bool
}

// node is the Checker's record of what one node has reported. The record outlives restarts of the node.
type node struct {
	id            string
	sentVotes     map[uint64]string // votes seen in its messages, by term
	reportedVotes map[uint64]string // votes seen in its status, by term
	// These fields cache what Checker.Sent has found on the node's disk:
	//   - durable is the highest term that is known to be on the disk.
	//   - durableVote[t] is true if the node's vote in term t is known to have reached the disk.
	durable     uint64
	durableVote map[uint64]bool
	// The following fields are reset each time the node starts.
	status     machine.Status // latest status, without its log
	log        []machine.Entry
	reportsLog bool // whether it has reported a log
	// lastChangeIndex is the node's last log index at the time of its latest membership change as leader. The
	// node must commit up to that index before it makes another change. It is 0 if the node has made no
	// change in its current term.
	lastChangeIndex uint64
}

type leader struct {
	node *node
	term uint64
	log  []uint64 // the terms of its entries when first seen as leader; nil if it reports no log
}

// New returns a Checker for a new run.
func New() *Checker { return &Checker{nodes: map[string]*node{}, seen: map[entryID][]seenEntry{}} }

// Broken returns the first violation, or nil. Once the Checker has found a violation, it stops checking.
func (ck *Checker) Broken() *Broken { return ck.broken }

// Log returns the log that a node has reported since it last started.
func (ck *Checker) Log(id string) []machine.Entry { return ck.node(id).log }

func (ck *Checker) node(id string) *node {
	n := ck.nodes[id]
	if n == nil {
		n = &node{
			id: id, reportedVotes: map[uint64]string{}, sentVotes: map[uint64]string{}, durableVote: map[uint64]bool{},
		}
		ck.nodes[id] = n
		ck.order = append(ck.order, n)
	}
	return n
}

// Started records that a node has started or restarted.
func (ck *Checker) Started(id string) {
	n := ck.node(id)
	n.status = machine.Status{}
	n.log = nil
	n.reportsLog = false
	n.lastChangeIndex = 0
}

func (ck *Checker) fail(r Rule, n *node, format string, args ...any) {
	if ck.broken == nil {
		ck.broken = &Broken{Rule: r, Node: n.id, Came: fmt.Sprintf(format, args...)}
	}
}

// Sent checks a message that the given node has sent. The node must not vote twice in a term, and the term
// and vote in the message must already be durable.
//
// To learn what is durable, Sent calls the callback recovered. It must return the status that the node
// would report if it restarted now, or nil if the node would report none.
func (ck *Checker) Sent(id string, m machine.Send, recovered func() *machine.Status) {
	n := ck.node(id)
	if ck.broken != nil || m.Term == 0 {
		return
	}
	if m.Vote != "" {
		if before := n.sentVotes[m.Term]; before != "" && before != m.Vote {
			ck.fail(OneVote, n, "%s voted for %s in term %d, and before for %s", id, m.Vote, m.Term, before)
			return
		}
		n.sentVotes[m.Term] = m.Vote
	}
	voteIsDurable := m.Vote == "" || n.durableVote[m.Term]
	if m.Term <= n.durable && voteIsDurable {
		return
	}
	found := recovered()
	switch {
	case found == nil:
	case found.Term < m.Term:
		ck.fail(DurableBeforeSent, n, "%s sent a message of term %d to %s, but a restart would find term %d on its disk",
			id, m.Term, m.To, found.Term)
	case m.Vote != "" && found.Term == m.Term && found.Vote != m.Vote:
		ck.fail(DurableBeforeSent, n, "%s sent its vote for %s in term %d, but a restart would find %s on its disk",
			id, m.Vote, m.Term, describeVote(found.Vote))
	default:
		n.durable = max(n.durable, m.Term)
		n.durableVote[m.Term] = n.durableVote[m.Term] || m.Vote != ""
	}
}

func describeVote(candidate string) string {
	if candidate == "" {
		return "no vote"
	}
	return "a vote for " + candidate
}

// ObserveStatus records and checks a status that the node with the given ID has reported.
func (ck *Checker) ObserveStatus(id string, s *machine.Status) {
	n := ck.node(id)
	if ck.broken != nil {
		return
	}
	before := n.status
	n.status = *s
	n.status.Log, n.status.Members = nil, slices.Clone(s.Members)
	if s.Term < before.Term {
		ck.fail(TermsGrow, n, "%s went from term %d back to term %d", id, before.Term, s.Term)
	}
	if s.Term == before.Term && before.Vote != "" && s.Vote != before.Vote {
		ck.fail(OneVote, n, "%s had voted for %s in term %d, and then reported %s",
			id, before.Vote, s.Term, describeVote(s.Vote))
	}
	if s.Vote != "" {
		n.reportedVotes[s.Term] = s.Vote
		// checkMajority counts the reported votes for each new leader. That is fair only if nodes report a vote
		// as soon as they grant it, so look for evidence that they do. A node that reports a vote for another
		// node, before it knows who won, is such evidence.
		if s.Vote != id && s.Leader == "" {
			ck.reportsVotesPromptly = true
		}
	}
	leads, checked := s.Leader == id, before.Commit // checked counts the entries that need no new check
	if s.Log != nil {
		checked = min(checked, max(s.First, 1)-1)
		ck.checkLog(n, s, leads && before.Leader == id && before.Term == s.Term)
	}
	if leads {
		ck.checkLeader(n, s.Term)
		if before.Leader != id || before.Term != s.Term {
			n.lastChangeIndex = 0
		} else if before.Members != nil && s.Members != nil {
			ck.checkMembers(n, before.Members)
		}
	}
	ck.checkCommit(n, checked)
}

// checkLeader checks a node that claims to lead the term.
func (ck *Checker) checkLeader(n *node, term uint64) {
	for _, l := range ck.leaders {
		if l.term != term {
			continue
		}
		if l.node != n {
			ck.fail(ElectionSafety, n, "%s leads term %d, which %s led before", n.id, term, l.node.id)
		}
		return
	}
	ck.checkMajority(n, term)
	l := leader{node: n, term: term}
	if n.reportsLog {
		l.log = make([]uint64, len(n.log))
		for i, e := range n.log {
			l.log[i] = e.Term
		}
	}
	ck.leaders = append(ck.leaders, l)
	for i := range ck.chain {
		ck.checkCompleteness(l, i)
	}
}

// checkMajority checks that a majority of the nodes have reported a vote for the new leader n.
//
// Some node implementations report their votes late or not at all, which would make a rightful leader fail this
// check. So the check applies only after we have seen a node report a vote promptly.
func (ck *Checker) checkMajority(n *node, term uint64) {
	members := len(n.status.Members)
	if members == 0 {
		members = len(ck.nodes)
	}
	votes := 1 // the leader's vote for itself
	for _, voter := range ck.order {
		if voter != n && voter.reportedVotes[term] == n.id {
			votes++
		}
	}
	if ck.reportsVotesPromptly && 2*votes <= members {
		ck.fail(ElectedByMajority, n,
			"%s leads term %d, but only %d of %d nodes have reported a vote for it in that term",
			n.id, term, votes, members)
	}
}
