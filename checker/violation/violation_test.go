package violation_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/checker/specs"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestAFaultHitsTheNodesThatItsDescriptionTargets(t *testing.T) {
	const all = "n1 n2 n3 n4 n5"
	for text, want := range map[string]string{
		"kill n2, n4":                 "n2 n4",
		"kill n12":                    "",
		"delay: n1>n2 by 3ms":         "n1 n2",
		"clients cut off from n1, n2": "n1 n2",
		"partition: n3 cut off from n1, n2, n4, n5":                        "n3",
		"partition: n1, n2, n3 cut off from n4, n5":                        "n4 n5",
		"partition: n1, n2, n3, n5 no longer hear n4":                      "n4",
		"partition: n1 no longer hears n2; n3 no longer hears n4, n5":      "n1 n2 n3",
		"partition: n1, n2 cut off from n4, n5, but for a bridge":          "n1 n2 n4 n5",
		"partition: n1, n2 cut off from n3, n4, n5 (only vote, append, x)": "n1 n2",
		"partition: n1, n2 | n3, n4 | n5 cut off from each other":          all,
		`kill {"n5" :killed}`:                                              "n5",
		`kill {"n5" :killed, …`:                                            all,
		"transfer the leadership":                                          all,
		"":                                                                 all,
	} {
		kind, _, _ := strings.Cut(text, ":")
		var hit []string
		for node := range strings.FieldsSeq(all) {
			if violation.MayHit(history.FaultInterval{Kind: kind, Text: text}, history.NodeID(node)) {
				hit = append(hit, node)
			}
		}
		require.Equal(t, want, strings.Join(hit, " "), text)
	}
	require.True(t, violation.MayHit(history.FaultInterval{Text: "kill n1"}, ""), "an unknown node may be any node")
}

// staleRead checks a key that is written on n2 and then read as empty on node. Positions are milliseconds.
func staleRead(t *testing.T, key string, written, read int, node history.NodeID, faults []history.FaultInterval) checker.Verdict {
	op := func(id, at int, node history.NodeID, in history.Input, out history.Value) history.Op {
		start := time.Duration(at) * time.Millisecond
		return history.Op{
			ID: id, Process: history.Process(id), Node: node, In: in, Out: history.Output{Value: out}, Outcome: history.OK,
			Invoke: at, Complete: at + 1, Start: start, End: start + time.Millisecond,
		}
	}
	h := history.History{Faults: faults, Ops: []history.Op{
		op(0, written, "n2", history.Input{F: history.Write, Key: key, Value: "1"}, ""),
		op(1, read, node, history.Input{F: history.Read, Key: key}, history.Absent),
	}}
	v := linearizable.Of(models.Register{}).CheckKey(t.Context(), key, h, checker.Limits{})
	require.Equal(t, checker.Invalid, v.Status)
	return v
}

var faults = []history.FaultInterval{
	{ID: 1, Kind: "partition", Text: "partition: n1 cut off from n2, n3", From: 100, To: 200},
	{ID: 2, Kind: "pause", Text: "pause n2", From: 300, To: 400},
}

func TestViolationsAreSortedByHowMuchTheyReveal(t *testing.T) {
	want := []checker.Verdict{
		staleRead(t, "no fault, stale for long", 10, 90, "n3", faults),
		staleRead(t, "no fault", 2, 6, "n3", faults),
		staleRead(t, "on the isolated node, stale for long", 150, 190, "n1", faults),
		staleRead(t, "on the isolated node", 120, 125, "n1", faults),
		staleRead(t, "on the isolated node, later", 130, 135, "n1", faults),
		staleRead(t, "written on the paused node", 310, 390, "n3", faults),
		staleRead(t, "on a healthy node", 102, 198, "n3", faults),
		staleRead(t, "between faults", 210, 220, "n1", faults),
		{Key: "valid", Status: checker.Valid},
	}
	got := slices.Clone(want)
	slices.Reverse(got)
	violation.Sort(got, faults)
	for i := range want {
		require.Equal(t, want[i].Key, got[i].Key)
	}
}

func TestTheShortestProofIsOfferedFirst(t *testing.T) {
	withProof := func(key string, length, read int) checker.Verdict {
		v := staleRead(t, key, 10, read, "n3", faults)
		for core := checker.CoreOf(v.Evidence); len(core.Ops) < length; {
			core.Ops = append(core.Ops, history.Op{ID: len(core.Ops), In: history.Input{F: history.Write, Key: key}})
		}
		return v
	}
	keys := checker.MergeKeys("p", withProof("first", 4, 90), withProof("longer", 5, 80), withProof("shorter", 3, 70),
		withProof("shortest", 2, 60), withProof("after a fault", 2, 500))

	var got []string
	for _, v := range violation.Simpler(checker.Merge("run", keys), faults) {
		require.Len(t, v.Parts[0].Parts, 5)
		require.Equal(t, v.Parts[0].Parts[0].Reason, v.Reason)
		got = append(got, checker.CoreOf(v.Evidence).Key)
	}
	require.Equal(t, []string{"shortest", "shorter"}, got)
}

func TestRewordingFaultsChangesNoChoiceOfViolation(t *testing.T) {
	for _, text := range []string{"", "something happened to n3"} {
		reworded := slices.Clone(faults)
		reworded[0].Text, reworded[0].Targets = text, `["n1"]`
		reworded[1].Text, reworded[1].Targets = text, `["n2"]`
		got := []checker.Verdict{
			staleRead(t, "on a healthy node", 102, 198, "n3", reworded),
			staleRead(t, "written on the paused node", 310, 390, "n3", reworded),
			staleRead(t, "on the isolated node", 120, 125, "n1", reworded),
		}
		want := []string{got[2].Key, got[1].Key, got[0].Key}
		violation.Sort(got, reworded)
		require.Equal(t, want, []string{got[0].Key, got[1].Key, got[2].Key})
	}
}

func TestAnExplanationTellsFaultsOnItsNodesFromOthers(t *testing.T) {
	spared := checker.CoreOf(staleRead(t, "k", 110, 120, "n3", faults).Evidence)
	require.Empty(t, spared.Faults)
	golden.Says(t, spared.Sentences[len(spared.Sentences)-1])

	hit := checker.CoreOf(staleRead(t, "k", 110, 120, "n1", faults).Evidence)
	require.Equal(t, faults[:1], hit.Faults)
	golden.Says(t, hit.Sentences[len(hit.Sentences)-1])
}

func TestTheFirstElectionIsNoLeaderChange(t *testing.T) {
	require.Zero(t, violation.LeaderChanges(nil))
	require.Zero(t, violation.LeaderChanges([]history.LeaderChange{{Node: "n1"}}))
	require.Equal(t, 1, violation.LeaderChanges([]history.LeaderChange{{Node: "n1"}, {Node: "n2"}}))
}

func TestAWriteToAnotherKeyIsNamedEvenIfTheHeadlineHasNoValue(t *testing.T) {
	b := history.NewBuilder()
	b.Invoke(1, "n1", history.Input{F: history.Write, Key: "k1", Value: "3"}, 0)
	b.Complete(1, history.Output{Revision: 2}, history.OK, "", 0)
	b.Invoke(2, "n1", history.Input{F: history.Watch, Key: "k2", Value: "46"}, 0)
	b.Complete(2, history.Output{Value: "[[2,3]]"}, history.OK, "", 0)
	h := b.History(0)

	core := checker.CoreOf(specs.WatchedRegister.Property.Check(t.Context(), h, checker.Limits{}).Evidence)
	core.Picture = violation.Illustrate(core, []string{"k1", "k2"}, func(key string) ([]history.Op, error) {
		return slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return op.In.Key != key }), nil
	})

	sentences := violation.Annotate(core)
	require.Contains(t, sentences[0], "revision 2, which is not later")
	require.Equal(t, "The watch found a value that another key got, by process 1's write of 3 to k1 on n1.", sentences[1])
}
