package facts

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster/diskloss"
	"senkei/history"
	"senkei/internal/base/exchange"
)

func opAt(second int, f history.Func) history.Op {
	at := time.Duration(second) * time.Second
	return history.Op{ID: second, Node: "n1", In: history.Input{F: f}, Outcome: history.OK, Invoke: second, Complete: second, Start: at, End: at}
}

func poll(second time.Duration, n history.NodeID, term uint64, leads bool) Poll {
	at := second * time.Second
	return Poll{SentAt: at, ReceivedAt: at, Node: n, Term: term, IsLeader: leads}
}

func TestNothingAfterTheLossIsMentioned(t *testing.T) {
	write, final := opAt(2, history.Write), opAt(9, history.Read)
	core := &checker.Core{
		Key: "k1", Culprit: final, Ops: []history.Op{final},
		Loss: &checker.Loss{Write: write, Seen: write, Missed: opAt(4, history.Read)},
	}
	losses := []diskloss.Loss{
		{Kind: diskloss.Data, Path: "LOG", Bytes: 1}, {Kind: diskloss.Data, Path: "state.json", Bytes: 4096, NeverSynced: true},
	}
	f := OfCore(core)
	f.Describe(Run{
		Verdict: checker.Verdict{Status: checker.Invalid, Evidence: core}, KeyPrefix: "p_",
		Faults: []history.FaultInterval{
			{ID: 1, Text: "pause n3", Start: time.Second}, {ID: 2, Text: "cut n2", Start: 3 * time.Second},
			{ID: 3, Text: "cut n1", Start: 6 * time.Second},
		},
		Plays:     []Play{{"power-cut-majority", 1, 2}, {"kill-all-twice", 3, 3}},
		PowerCuts: []diskloss.Cut{{At: 3 * time.Second, Node: "n2", Losses: losses}, {At: 6 * time.Second, Node: "n1", Losses: losses}},
		Polls:     []Poll{poll(1, "n1", 1, true), poll(5, "n2", 1, false), poll(7, "n2", 1, true)},
	})
	require.Equal(t, []string{
		"Power cut at 3.000 s: n2 lost 4 KiB of `state.json`, which it never synced. It also lost changes to `LOG`.",
		`The last attack before the failure was the scene "power-cut-majority". Latest faults first: cut n2 at 3.000 s; pause n3 at 1.000 s.`,
		"The write went missing between 2.000 s and 4.000 s.",
		"The key was sent as `p_k1`.",
	}, f.Sentences)
}

func TestAFileWithoutDataExplainsNoLostWrite(t *testing.T) {
	write, read := opAt(2, history.Write), opAt(9, history.Read)
	core := &checker.Core{Culprit: read, Ops: []history.Op{read}, Loss: &checker.Loss{Write: write, Seen: write, Missed: read}}
	empty := diskloss.Loss{Kind: diskloss.Creation, Path: "log"}
	reserved := diskloss.Loss{Kind: diskloss.Creation, Path: "spare", Bytes: 64 << 20, Blank: true}
	rename := diskloss.Loss{Kind: diskloss.Rename, Path: "db", OldPath: "db.new", Bytes: 10}
	describe := func(core *checker.Core, losses ...diskloss.Loss) string {
		v := checker.Verdict{Status: checker.Invalid}
		if core != nil {
			v.Evidence = core
		}
		f := OfCore(core)
		f.Describe(Run{Verdict: v, PowerCuts: []diskloss.Cut{{At: 3 * time.Second, Node: "n2", Losses: losses}}})
		return f.Sentences[0]
	}

	require.Contains(t, describe(core, reserved, empty, rename), "n2 lost the rename of")
	require.NotContains(t, describe(core, reserved, empty), "Power cut")
	require.Contains(t, describe(nil, empty), "n2 lost the empty file `log`", "it may explain a failed start")
}

func TestACrashIsDatedByItsDiskCall(t *testing.T) {
	crash := history.FaultInterval{Kind: "crash", Text: "kill n1 before syncing log", Start: time.Second, SeenAt: 3 * time.Second}
	require.Equal(t, "kill n1 before syncing log at 3.000 s", Fault{Span: crash}.String())
}

func TestTwoLeadersNeedOneTermOfTheStore(t *testing.T) {
	polls := []Poll{poll(1, "n1", 1, true), poll(2, "n2", 2, true), poll(3, "n3", 1, true)}
	require.Equal(t, "Two nodes reported that they led term 1: n1 at 1.000 s, and n3 at 3.000 s.", new(Facts).describeSharedTerm(polls))
	polls[2].Term = 0
	require.Empty(t, new(Facts).describeSharedTerm(polls))
}

func TestANewLeadersStaleTermIsNotShared(t *testing.T) {
	polls := []Poll{poll(1, "n1", 1, true), poll(2, "n2", 1, true), poll(3, "n1", 2, false), poll(3, "n2", 2, true)}
	require.Empty(t, new(Facts).describeSharedTerm(polls))
	polls[3].IsLeader = false
	require.Contains(t, new(Facts).describeSharedTerm(polls), "led term 1")
}

func TestBeliefNeedsAPollOnEachSide(t *testing.T) {
	read := opAt(3, history.Read)
	polls := []Poll{poll(1, "n1", 2, true), poll(2, "n2", 3, true), poll(4, "n1", 2, true)}
	require.Equal(t, "n1 still believed that it led in term 2 when it answered the read at 3.000 s. "+
		"n2 had become leader in term 3 by 2.000 s.", Run{Polls: polls}.describeDeposed(&read))
	polls[2].IsLeader = false
	require.Contains(t, Run{Polls: polls}.describeDeposed(&read), "had last reported at 1.000 s that it led")
	killed := Run{Polls: polls, Faults: []history.FaultInterval{{End: 2 * time.Second}}, IsCrash: func(string) bool { return true }}
	require.Empty(t, killed.describeDeposed(&read))
	polls[1].Term = 1
	require.Empty(t, Run{Polls: polls}.describeDeposed(&read))
}

func TestAnOutageIsExplainedByTheFaultsAtItsBeginning(t *testing.T) {
	ops := []history.Op{opAt(1, history.Write), opAt(2, history.Write), opAt(4, history.Write), opAt(5, history.Read), opAt(60, history.Write)}
	ops[0].Outcome, ops[2].Outcome, ops[4].Outcome = history.Failed, history.Unknown, history.Failed

	var f Facts
	f.DateOutage(history.History{Ops: ops}.ByKey(), nil)
	f.Describe(Run{Faults: []history.FaultInterval{
		{Text: "kill n1", Start: 3 * time.Second, SeenAt: 4 * time.Second}, {Text: "pause n2", Start: 50 * time.Second},
	}})
	require.Equal(t, []string{
		"The outage began between the last success at 2.000 s and a failure at 4.000 s.",
		"Faults before the failure, latest first: kill n1 began between 3.000 s and 4.000 s.",
	}, f.Sentences)
	require.Len(t, f.Faults, 2, "the later one may have made it last")
}

func TestARenameThatWasLostBeforeTheWriteIsNamed(t *testing.T) {
	write, read := opAt(5, history.Write), opAt(9, history.Read)
	core := &checker.Core{Culprit: read, Ops: []history.Op{write, read}}
	losses := []diskloss.Loss{
		{Kind: diskloss.Data, Path: "wal", Bytes: 4096}, {Kind: diskloss.Rename, Path: "vote", OldPath: "vote.new", Bytes: 10},
	}

	f := OfCore(core)
	f.Describe(Run{Verdict: checker.Verdict{Evidence: core}, PowerCuts: []diskloss.Cut{{At: time.Second, Node: "n2", Losses: losses}}})
	require.Contains(t, f.Brief[0], "n2 lost the rename of")

	f = OfCore(core)
	f.Deaths = []Death{{Node: "n2", Line: "panic: out of range", Previous: "opened wal"}}
	f.Describe(Run{Verdict: checker.Verdict{Evidence: core}, PowerCuts: []diskloss.Cut{{At: time.Second, Node: "n2", Losses: losses}}})
	require.Contains(t, strings.Join(f.Sentences, "\n"), "It also lost changes to `vote`")
}

func TestTheLossThatADyingNodeNamesComesFirst(t *testing.T) {
	firstLoss := func(previous, line string) string {
		losses := []diskloss.Loss{
			{Kind: diskloss.Rename, Path: "db/clean", OldPath: "db/clean.tmp", Bytes: 10},
			{Kind: diskloss.Data, Path: "db/wal", Bytes: 4096},
			{Kind: diskloss.Removal, Path: "db/PLAN", Bytes: 10},
		}
		f := OfCore(nil)
		f.Deaths = []Death{{Node: "n2", Line: line, Previous: previous}}
		f.Describe(Run{
			Verdict:   checker.Verdict{Status: checker.Invalid},
			PowerCuts: []diskloss.Cut{{At: time.Second, Node: "n2", Losses: losses}},
		})
		return strings.Join(f.Sentences, "\n")
	}

	require.Contains(t, firstLoss("resuming /data/db/PLAN", "cannot read /data/db/wal"), "n2 lost 4 KiB of `db/wal`")
	require.Contains(t, firstLoss("resuming /data/db/PLAN", "cannot start"), "n2 lost the removal of `db/PLAN`")
	require.Contains(t, firstLoss("starting", "cannot start"), "n2 lost the rename of")
}

func TestARefusedWriteThatWasReadHasItsRequests(t *testing.T) {
	write, read := opAt(1, history.Write), opAt(2, history.Read)
	write.Outcome, write.In.Value, read.Out.Value = history.Failed, "7", "7"
	proof := []history.Op{read}

	f := OfCore(&checker.Core{Culprit: read, Ops: proof, Picture: &checker.Picture{Culprit: read, Ops: proof, Origins: []history.Op{write}}})
	require.Equal(t, write, f.Operations[0].Op)
	require.Empty(t, f.describeResent())
	f.Operations[0].Exchanges = make([]exchange.Exchange, 2)
	require.Contains(t, f.describeResent(), "a node that it tried earlier")
}

func TestAnOutageOfLaterPagesIgnoresAppendsAndTheFirstPage(t *testing.T) {
	ops := []history.Op{opAt(1, history.Poll), opAt(2, history.Poll), opAt(3, history.Append), opAt(4, history.Poll), opAt(5, history.Poll)}
	for i, value := range []history.Value{"3", "3", "7", "0", "3"} {
		ops[i].In.Value = value
	}
	ops[1].Outcome, ops[4].Outcome = history.Failed, history.Failed

	var f Facts
	f.DateOutage(history.History{Ops: ops}.ByKey(), &checker.RecoveryGap{Keys: []string{ops[0].In.Key}})
	require.Equal(t, &Window{time.Second, 2 * time.Second}, f.Outage)
}

func TestALateLossPointsToTheFirstViolation(t *testing.T) {
	stale, write, read := opAt(1, history.Read), opAt(5, history.Write), opAt(6, history.Read)
	first := checker.Verdict{Status: checker.Invalid, Evidence: &checker.Core{Culprit: stale, Ops: []history.Op{stale}}}
	core := &checker.Core{Culprit: read, Ops: []history.Op{write, read}, Loss: &checker.Loss{Write: write, Seen: write, Missed: read}}

	f := OfCore(core)
	f.Describe(Run{Verdict: checker.Verdict{Status: checker.Invalid, Evidence: core, Parts: []checker.Verdict{first}}})
	require.Contains(t, f.Brief[0], "a violation by 1.000 s already")
}
