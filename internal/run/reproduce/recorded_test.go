package reproduce

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestReplayIsJudgedByTheSamePromise(t *testing.T) {
	promise := harness.Test{
		PromisedModel: "sequential", Crash: "keeps-nothing", StaleReads: true,
		Isolation: "repeatable-read", Level: "snapshot-isolation",
	}
	run := record.Record{Test: promise}
	run.Problems = []string{"n1 crashed"}
	promise.Verbatim = true
	require.Equal(t, promise, verbatimSettings(run.Test))
}

// stoppedRun returns a run of a hunt that stopped at a violation after 3 s, long before its planned end.
func stoppedRun(in history.Input, expected ...nemesis.StepExpectation) Recorded {
	step := kill(1400*time.Millisecond, "", "n1")
	step.Begun = time.Second
	h := history.History{
		Ops:    []history.Op{{In: in, Start: 3 * time.Second}},
		Faults: []history.FaultInterval{{ID: 4, Start: step.At, End: step.At + step.For}},
	}
	test := harness.Test{Clients: 1, Time: harness.Duration(time.Hour), Expect: expected}
	return newRecorded(record.Record{Test: test}, h, nemesis.Schedule{step}, nil)
}

func TestReplayKeepsTheRecordedTimes(t *testing.T) {
	r := stoppedRun(history.Input{F: history.Read, Key: "k7"})
	want := kill(time.Second, "", "n1")
	want.Onset = 400 * time.Millisecond
	require.Equal(t, nemesis.Schedule{want}, r.Faults)
	require.Equal(t, harness.Duration(3*time.Second+coolDown), r.Test.Time)
}

func TestReplayKeepsTheExpectationsOfItsFaults(t *testing.T) {
	wanted := nemesis.Expectation{Of: nemesis.ExpectCommits}
	r := stoppedRun(history.Input{}, nemesis.StepExpectation{Step: 4, Fault: true, Expectation: wanted})
	_, faults := r.Again(workloads.Register())
	require.Equal(t, nemesis.Expectations{wanted}, faults[0].Expect)
}

func TestReplayOfAStoppedRunHasFinalReadsThatBackOff(t *testing.T) {
	for _, w := range workloads.All() {
		if slices.Contains(w.Functions, history.Acquire) {
			continue // a lock cannot be read
		}
		in := history.Input{F: w.Functions[0], Key: "k7"}
		if in.F == history.Txn {
			in = history.Input{F: history.Txn, Value: history.Transaction(history.Micro{F: history.Read, Key: "k7"})}
		}
		again, _ := stoppedRun(in).Again(w)
		final := again.Phases(workloads.Options{Clients: 1, Nodes: 1, Keys: 1, OpsPerKey: 1}).Final()
		view := workloads.View{Free: []workloads.Client{{}}, Rand: rand.New(rand.NewPCG(1, 1))}
		read := final.Next(view).Input
		require.Contains(t, read.Key+string(read.Value), "k7", w.Name)
		final.Done(history.Op{In: read, Outcome: history.Failed})
		require.Equal(t, workloads.Pending, final.Next(view).Status, w.Name)
	}
}

func TestReplayOfAStoppedRunOmitsFaultsAfterItsViolation(t *testing.T) {
	before, after := kill(time.Second, "", "n1"), kill(4*time.Second, "", "n1")
	core := &checker.Core{Culprit: history.Op{End: 3 * time.Second}}
	r := newRecorded(record.Record{Test: harness.Test{Clients: 1, FailFast: true}}, history.History{}, nemesis.Schedule{before, after}, core)
	require.Equal(t, nemesis.Schedule{before}, r.Faults)
}

func TestReplaySkipsARecordedStepWithoutAFault(t *testing.T) {
	fault := kill(2*time.Second, "", "n1")
	watch := nemesis.Step{For: time.Second, Expect: nemesis.Expectations{{Of: nemesis.ExpectLeader, Is: "one"}}}
	r := newRecorded(record.Record{Test: harness.Test{Clients: 1}}, history.History{}, nemesis.Schedule{watch, fault}, nil)
	require.Equal(t, nemesis.Schedule{fault}, r.Faults)
}

func TestFaultsThatBeganTogetherReplayInTheOrderOfTheirInjection(t *testing.T) {
	quick := kill(1100*time.Millisecond, "", "n1")
	quick.Begun = time.Second
	slow := kill(1400*time.Millisecond, "", "n2")
	slow.Begun = time.Second
	h := history.History{Faults: []history.FaultInterval{
		{Kind: "kill", From: 2, Start: time.Second, Seen: 3, SeenAt: quick.At, To: history.Never},
		{Kind: "kill", From: 1, Start: time.Second, Seen: 4, SeenAt: slow.At, To: history.Never},
	}}
	r := newRecorded(record.Record{Test: harness.Test{Clients: 1}}, h, nemesis.Schedule{quick, slow}, nil)
	require.Equal(t, slow.Fault, r.Faults[0].Fault)
}
