package parallel

import (
	"context"
	"regexp"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/linearizable"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// leakyModel is a model whose steps either allocate ever more memory, or call begun and block.
type leakyModel struct {
	allocates bool
	begun     func()
	until     chan struct{}
}

type leakyState struct{ block *[1 << 20]byte }

func (leakyModel) ID() string                        { return "glutton" }
func (leakyModel) Name() string                      { return "glutton" }
func (leakyModel) Admit(history.Input) error         { return nil }
func (leakyModel) Init() leakyState                  { return leakyState{} }
func (leakyModel) Why(leakyState, history.Op) string { return "" }

func (m leakyModel) Step(leakyState, history.Op) (next leakyState, ok bool) {
	if !m.allocates {
		m.begun()
		<-m.until
		return leakyState{}, true
	}
	time.Sleep(time.Millisecond) // the guard polls the heap, so a faster search could finish unseen
	b := new([1 << 20]byte)
	b[0] = 1
	return leakyState{b}, true
}

func sequentialOps(key string) []history.Op {
	var ops []history.Op
	for i := range 10_000 {
		ops = append(ops, history.Op{ID: i, Process: history.Process(i), In: history.Input{F: "eat", Key: key}, Outcome: history.OK, Invoke: 2 * i, Complete: 2*i + 1})
	}
	return ops
}

func TestModelAllocationsCountAgainstBudget(t *testing.T) {
	lim := checker.Limits{MemoryBytes: 64 << 20}
	var v checker.Verdict
	synctest.Test(t, func(t *testing.T) { // on a real clock, a busy machine would make the search seem stuck
		v = Hold(history.History{Ops: sequentialOps("k")}).Check(t.Context(), linearizable.Of(leakyModel{allocates: true}), lim)
	})
	require.Equal(t, checker.Unknown, v.Status)
	// The count depends on when memory is sampled.
	golden.Says(t, pastTheEnds.ReplaceAllString(v.Reason, "past the ends of some"))
}

var pastTheEnds = regexp.MustCompile(`past the ends of \d+`)

func TestStuckModelIsUnknown(t *testing.T) {
	until := make(chan struct{})
	defer close(until)
	ctx, cancel := context.WithCancel(t.Context())
	v := Hold(history.History{Ops: sequentialOps("k")}).Check(ctx, linearizable.Of(leakyModel{begun: cancel, until: until}), checker.Limits{})
	require.Equal(t, checker.Unknown, v.Status)
	golden.Says(t, v.Reason)
}

// whole is a property that is not checked by key. It blocks on until.
type whole struct {
	begun func()
	until chan struct{}
}

func (whole) Name() string { return "whole" }

func (w whole) Check(context.Context, history.History, checker.Limits) checker.Verdict {
	w.begun()
	<-w.until
	return checker.Verdict{Property: "whole", Status: checker.Valid}
}

func TestStuckPropertyIsAbandoned(t *testing.T) {
	until := make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	v := Hold(history.History{}).Check(ctx, whole{begun: cancel, until: until}, checker.Limits{})
	require.Equal(t, checker.Unknown, v.Status)
	close(until)
	v = Hold(history.History{}).Check(t.Context(), whole{begun: func() {}, until: until}, checker.Limits{})
	require.Equal(t, checker.Valid, v.Status)
	require.Empty(t, v.Parts)
}

func TestPorcupinesHardKeysDoNotHoldUpAnEasyOne(t *testing.T) {
	ctx, timeUp := context.WithCancel(t.Context())
	defer timeUp()

	// A hard key uses up a little memory at once, but with more it uses up the time.
	hard := Task{Check: func(_ context.Context, lim checker.Limits) checker.Verdict {
		if lim.MemoryBytes > PorcupineBytesFirst {
			timeUp()
		}
		return checker.Verdict{}
	}}
	easy := Task{Check: func(ctx context.Context, _ checker.Limits) checker.Verdict {
		if ctx.Err() != nil {
			return checker.Verdict{}
		}
		return checker.Verdict{Status: checker.Valid}
	}}

	tasks := append(slices.Repeat([]Task{hard}, runtime.GOMAXPROCS(0)), easy)
	verdicts := Run(ctx, checker.Limits{Algorithm: checker.Porcupine, MemoryBytes: 1 << 40}, tasks)
	require.Equal(t, checker.Valid, verdicts[len(tasks)-1].Status)
}
