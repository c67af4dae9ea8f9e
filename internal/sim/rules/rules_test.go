package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/machine"
)

// log returns entries with these terms. The data of each is a letter that depends on its position.
func log(terms ...uint64) []machine.Entry {
	all := make([]machine.Entry, len(terms))
	for i, term := range terms {
		all[i] = machine.Entry{Term: term, Data: []byte{byte('a' + i)}}
	}
	return all
}

func leads(id string, term uint64, l []machine.Entry) func(*Checker) {
	return func(ck *Checker) { ck.ObserveStatus(id, &machine.Status{Leader: id, Term: term, Log: l}) }
}

func follows(id string, term, commit uint64, l []machine.Entry) func(*Checker) {
	return func(ck *Checker) { ck.ObserveStatus(id, &machine.Status{Term: term, Commit: commit, Log: l}) }
}

// compacted reports the status of a node that has compacted its whole log, which ended at the index commit.
func compacted(id string, term, commit uint64) func(*Checker) {
	return func(ck *Checker) {
		ck.ObserveStatus(id, &machine.Status{Term: term, Commit: commit, First: commit + 1, Log: log()})
	}
}

// sends reports a message from a node whose disk holds the given term and vote.
func sends(id string, m machine.Send, term uint64, vote string) func(*Checker) {
	return func(ck *Checker) {
		ck.Sent(id, m, func() *machine.Status { return &machine.Status{Term: term, Vote: vote} })
	}
}

// members reports the status of the leader of term 2, with the given members.
func members(commit uint64, l []machine.Entry, all ...string) func(*Checker) {
	return func(ck *Checker) {
		ck.ObserveStatus("n1", &machine.Status{Leader: "n1", Term: 2, Commit: commit, Log: l, Members: all})
	}
}

func restarts(id string) func(*Checker) { return func(ck *Checker) { ck.Started(id) } }

func TestEachViolationNamesItsRule(t *testing.T) {
	for name, c := range map[string]struct {
		rule  Rule
		steps []func(*Checker)
	}{
		"a term that is not on disk": {DurableBeforeSent, []func(*Checker){
			sends("n1", machine.Send{To: "n2", Term: 2}, 2, ""), sends("n1", machine.Send{To: "n2", Term: 3}, 2, ""),
		}},
		"a vote that is not on disk": {DurableBeforeSent,
			[]func(*Checker){sends("n1", machine.Send{Term: 3, Vote: "n2"}, 3, "")}},
		"two votes, and a restart between": {OneVote,
			[]func(*Checker){
				sends("n1", machine.Send{Term: 3, Vote: "n2"}, 3, "n2"), restarts("n1"),
				sends("n1", machine.Send{Term: 3, Vote: "n3"}, 3, "n3"),
			}},
		"a vote that is taken back": {OneVote, []func(*Checker){
			func(ck *Checker) {
				ck.ObserveStatus("n1", &machine.Status{Term: 3, Vote: "n2"})
			}, func(ck *Checker) { ck.ObserveStatus("n1", &machine.Status{Term: 3}) },
		}},
		"a lower term": {TermsGrow,
			[]func(*Checker){follows("n1", 4, 0, nil), follows("n1", 3, 0, nil)}},
		"two leaders": {ElectionSafety,
			[]func(*Checker){leads("n1", 2, nil), leads("n2", 2, nil)}},
		"a leader deletes": {LeaderAppendOnly,
			[]func(*Checker){leads("n1", 2, log(1, 2)), leads("n1", 2, log(1))}},
		"a leader overwrites": {LeaderAppendOnly,
			[]func(*Checker){leads("n1", 2, log(1, 1)), leads("n1", 2, log(1, 2))}},
		"other content": {LogMatching,
			[]func(*Checker){
				follows("n1", 2, 0, log(1, 2)), follows("n2", 2, 0, []machine.Entry{{Term: 1, Data: []byte("x")}}),
			}},
		"another entry before": {LogMatching,
			[]func(*Checker){follows("n1", 3, 0, log(1, 1, 3)), follows("n2", 3, 0, log(1, 2, 3))}},
		"a term that falls": {LogMatching, []func(*Checker){follows("n1", 3, 0, log(2, 1))}},
		"a leader that lacks what is committed": {LeaderCompleteness,
			[]func(*Checker){follows("n1", 2, 2, log(1, 2)), leads("n2", 3, log(1))}},
		"a leader before others tell of it": {LeaderCompleteness,
			[]func(*Checker){leads("n2", 3, log(1)), follows("n1", 2, 2, log(1, 2))}},
		"a leader that lacks what was first committed in a snapshot": {LeaderCompleteness, []func(*Checker){
			compacted("n1", 2, 2), leads("n2", 3, log(1)), follows("n3", 2, 2, log(1, 2)),
		}},
		"a leader that differs from what was first committed in a snapshot": {LeaderCompleteness, []func(*Checker){
			compacted("n1", 2, 2), leads("n2", 4, log(1, 3)), follows("n3", 2, 2, log(1, 2)),
		}},
		"a leader that has something else there": {LeaderCompleteness,
			[]func(*Checker){follows("n1", 2, 2, log(1, 2)), leads("n2", 4, log(1, 3))}},
		"different entries committed": {StateMachineSafety,
			[]func(*Checker){follows("n1", 3, 2, log(1, 2)), follows("n2", 3, 2, log(1, 3))}},
		"more committed than there is in the log": {StateMachineSafety,
			[]func(*Checker){follows("n1", 3, 3, log(1, 2))}},
		"a commit that is told before the own log": {StateMachineSafety,
			[]func(*Checker){follows("n1", 3, 2, nil), follows("n2", 3, 2, log(1, 2)), follows("n1", 3, 2, log(1, 3))}},
		"two members at once": {OneChange,
			[]func(*Checker){members(1, log(2), "n1", "n2", "n3"), members(1, nil, "n1")}},
		"a change after one that is not committed": {OneChange, []func(*Checker){
			members(1, log(2), "n1", "n2", "n3"), members(1, log(2, 2), "n1", "n2"), members(1, log(2, 2, 2), "n1",
				"n2", "n3"),
		}},
		"a change by a leader that has committed nothing": {OneChange,
			[]func(*Checker){members(1, log(1), "n1", "n2"), members(1, log(1, 2), "n1")}},
	} {
		t.Run(name, func(t *testing.T) {
			j := New()
			for i, step := range c.steps {
				require.Nil(t, j.Broken(), "step %d", i)
				step(j)
			}
			require.NotNil(t, j.Broken())
			require.Equal(t, c.rule, j.Broken().Rule, j.Broken().String())
		})
	}
}

func TestLegalReportsPass(t *testing.T) {
	j := New()
	for _, step := range []func(*Checker){
		leads("n1", 2, log(1, 2)), follows("n2", 2, 0, log(1, 2)), follows("n1", 2, 1, nil),
		leads("n3", 3, log(1, 3)), // without entry 2 of term 2, which was never committed
		follows("n1", 3, 2, log(1, 3)),
		func(ck *Checker) {
			ck.ObserveStatus("n2", &machine.Status{Term: 3, Commit: 2, First: 2, Log: log(1, 3)[1:]})
		},
		restarts("n2"), // it forgets its commit index and returns in an older term
		follows("n2", 2, 0, log(1, 2)),
		follows("n4", 0, 0, nil), leads("n4", 5, nil), // it reports no log
		sends("n1", machine.Send{}, 0, ""), // this message reveals no term
		sends("n1", machine.Send{Term: 3, Vote: "n3"}, 4, ""),
		// the rest is compacted
		func(ck *Checker) { ck.ObserveStatus("n5", &machine.Status{Term: 3, Commit: 5, First: 5, Log: log(3)}) },
	} {
		step(j)
		require.Nil(t, j.Broken())
	}
}

func TestCorrectLeadersPassWhenCompactedEntriesAppear(t *testing.T) {
	j := New()
	for _, step := range []func(*Checker){
		leads("n1", 2, log(1)),                     // elected before entry 2 existed
		compacted("n2", 2, 2), leads("n2", 3, nil), // it holds both entries in its snapshot
		leads("n3", 4, log(1, 2)),
		follows("n1", 2, 2, log(1, 2)),
	} {
		step(j)
		require.Nil(t, j.Broken())
	}
}

func TestMembersMayChangeOneAfterTheOther(t *testing.T) {
	j := New()
	for _, step := range []func(*Checker){
		members(2, log(1, 2), "n1", "n2"), members(2, log(1, 2, 2), "n1"), members(3, nil, "n1"), members(3,
			log(1, 2, 2, 2), "n1", "n2"),
		follows("n1", 3, 3, log(1, 2, 2)), // it has dropped the latest change
	} {
		step(j)
		require.Nil(t, j.Broken())
	}
}

func TestALeaderNeedsAMajorityOfItsOwnTerm(t *testing.T) {
	for _, term := range []uint64{1, 2} {
		j := New()
		j.Started("n3")
		j.ObserveStatus("n2", &machine.Status{Term: 1, Vote: "n1"})
		j.ObserveStatus("n1", &machine.Status{Term: term, Vote: "n1", Leader: "n1"})
		require.Equal(t, term == 2, j.Broken() != nil)
	}
}
