package record

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/recovery"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/history"
)

// storedSignatures returns the signatures of a run that an earlier release has stored with these verdicts.
func storedSignatures(t *testing.T, record recovery.Record, log string, parts ...checker.Verdict) (all []string) {
	v := checker.Merge("run", parts...)
	d := Dir(t.TempDir())
	require.NoError(t, d.WriteTest(Record{Test: Test{Nodes: []history.NodeID{"n1"}}, Outcome: Outcome{Recovery: record}}))
	require.NoError(t, os.MkdirAll(d.NodeLogs(), 0o755))
	require.NoError(t, os.WriteFile(d.Files().NodeLog("n1"), []byte(log), 0o644))
	require.NoError(t, rundir.WriteJSON(d.Files().Result(), Result{Verdict: v.Status.String(), Checks: v}))
	r, err := d.ReadResult()
	require.NoError(t, err)
	require.Equal(t, r.Failures.First(), r.Signature)
	for _, f := range r.Failures {
		all = append(all, f.Signature.String())
	}
	return all
}

func TestEachPanicIsSignedByItsFunction(t *testing.T) {
	traceback := func(function string) string {
		return "panic: no\n\ngoroutine 7 [running]:\nmain.must(...)\n\ta.go:1\n" + function + "(0x1)\n\ta.go:9 +0x1d\n"
	}
	log := traceback("main.load.func1") + traceback("main.load.func2") + traceback("a.org/b.(*Log).at")
	require.Equal(t, []string{"node: panic: main.load", "node: panic: b.(*Log).at"},
		storedSignatures(t, recovery.Record{}, log, checker.Verdict{Status: checker.Invalid, Kind: recovery.Crashed}))
}

// The verdicts on a node that has exited, and on one that does not start again.
var (
	exited    = checker.Verdict{Kind: recovery.Exited}
	noRestart = checker.Verdict{Status: checker.Invalid, Kind: recovery.NoRestart}
)

func TestAnExitIsSignedByItsLine(t *testing.T) {
	record := recovery.Record{Faults: 1, Exits: []cluster.ExitError{
		{Node: "n1", Text: "n1 exited on its own: exit status 1; its last line: 12:00:01 entry 7 is torn"},
	}}
	require.Equal(t, []string{"node: exit: entry N is torn"}, storedSignatures(t, record, "", exited))
	record.Down = []recovery.DownNode{{Node: "n1", Start: recovery.KeepsExiting}}
	require.Equal(t, []string{"node: does not start: entry N is torn"}, storedSignatures(t, record, "", noRestart))
	require.Empty(t, storedSignatures(t, recovery.Record{}, "", checker.Verdict{Kind: checker.InsufficientCoverage}))
}

func TestAnExitIsSignedWithoutReadingItsText(t *testing.T) {
	record := recovery.Record{Faults: 1, Exits: []cluster.ExitError{{Node: "n1", Text: "reworded", Line: "entry 7 is torn"}}}
	require.Equal(t, []string{"node: exit: entry N is torn"}, storedSignatures(t, record, "", exited))
}

func TestAFailureOfANodeIsDatedByItsLine(t *testing.T) {
	d := Dir(t.TempDir())
	require.NoError(t, os.MkdirAll(d.NodeLogs(), 0o755))
	log := "1.000000s n1  starting\n2.000000s n1  panic: no\n6.000000s n1  starting\n7.000000s n1  panic: no\n"
	require.NoError(t, os.WriteFile(d.MergedLog(), []byte(log), 0o644))
	test := Record{Test: Test{Nodes: []history.NodeID{"n1"}}}
	run := signature.Run{Nodes: 1, Crashes: []signature.Crash{
		{Fault: signature.Kill, From: 5 * time.Second, To: 6 * time.Second, Nodes: test.Nodes},
	}}
	crashBefore := func(symptom, line string) signature.Fault {
		f := signature.NodeFailure{Node: "n1", Line: line}
		f.Signature = signature.Signature{Property: signature.Node, Symptom: symptom}
		return d.withNodeFailures(test, run, nil, []signature.NodeFailure{f}).First().Fault
	}

	require.Equal(t, signature.NoCrash, crashBefore(signature.Panic, "panic: no"))
	require.Equal(t, signature.Kill, crashBefore(signature.NoStart, "starting"), "the line was harmless at first")
	require.Equal(t, signature.Kill, crashBefore(signature.Panic, "not in the log"))
}

func TestAFailureHidesNoUndecidedCheck(t *testing.T) {
	line := checker.Verdict{Status: checker.Invalid, Property: "node logs"}
	crash := checker.Verdict{Status: checker.Invalid, Kind: recovery.Crashed}
	doubt := checker.Verdict{Property: "service"}
	thin := checker.Verdict{Property: "coverage", Kind: checker.InsufficientCoverage}
	require.Equal(t, []string{"node: forbidden line", "service: undecided"}, storedSignatures(t, recovery.Record{}, "", line, doubt, thin))
	require.Equal(t, []string{"node: panic"}, storedSignatures(t, recovery.Record{}, "", crash, doubt), "a crash explains it")
}

func TestAMissedRecoveryExplainsItsOutage(t *testing.T) {
	outage := checker.Verdict{Property: "availability", Evidence: &checker.Availability{}}
	for subject, want := range map[string]int{"recovers-within: 5s (kill)": 1, "leader: new (kill)": 2} {
		missed := checker.Verdict{Status: checker.Invalid, Kind: "missed-expectation", Subject: subject}
		require.Len(t, storedSignatures(t, recovery.Record{}, "", checker.Merge("expectations", missed), outage), want)
	}
}
