package search

import (
	"context"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/checkertest"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/enginetest"
	"senkei/checker/linearizable/internal/projection"
	"senkei/checker/model"
	"senkei/history"
)

// projectionModels returns the projection model with and without its Kind hint.
func projectionModels() map[string]model.Model[bool] {
	return map[string]model.Model[bool]{"knowing effects": projection.Model{}, "knowing none": struct{ model.Model[bool] }{projection.Model{}}}
}

// searches returns one search of each kind that is complete and can be paused.
func searches[S comparable](m model.Model[S], ops []history.Op) []measuredEngine {
	o := engine.ObjectOf(m)
	t := NewTimeline(ops, o.Kind)
	return []measuredEngine{NewDepth(o, t), NewFrontier(o, t)}
}

// measuredEngine is an engine that reports its memory use.
type measuredEngine interface {
	engine.Engine
	bytes() int64
}

// prefixBefore returns ops as of just before a position.
func prefixBefore(ops []history.Op, position int) []history.Op {
	var list []history.Op
	for _, op := range ops {
		if op.Complete >= position {
			op.Outcome, op.Complete = history.Unknown, history.Never
		}
		if op.Invoke < position {
			list = append(list, op)
		}
	}
	return list
}

func TestSearchesAgreeWithBruteForce(t *testing.T) {
	for name, m := range projectionModels() {
		t.Run(name, func(t *testing.T) {
			r, bad := rand.New(rand.NewPCG(1, 5)), 0
			histories := checkertest.Cases(4000)
			for range histories {
				ops := enginetest.SomeOps(r, 1+r.IntN(7), 1+r.IntN(4), 4)
				want := engine.Legal
				if !enginetest.AnyOrder(m, false, ops) {
					want = engine.Illegal
					bad++
				}
				line := NewTimeline(ops, model.KindOf(m))
				for _, s := range searches(m, ops) {
					require.Equal(t, want, s.Turn(t.Context(), engine.MaxSteps, engine.Beyond), s.Name())
					if want == engine.Legal {
						continue
					}
					e := line.Events[s.Reached()]
					require.True(t, e.Ends, s.Name())
					at := ops[e.Op].Complete
					require.True(t, enginetest.AnyOrder(m, false, prefixBefore(ops, at)), "%s: it went wrong before", s.Name())
					require.False(t, enginetest.AnyOrder(m, false, prefixBefore(ops, at+1)), "%s: it went wrong later", s.Name())
				}
			}
			require.Greater(t, bad, histories/8)
			require.Less(t, bad, histories*7/8)
		})
	}
}

func TestPausingKeepsAnswerAndProgress(t *testing.T) {
	for name, m := range projectionModels() {
		t.Run(name, func(t *testing.T) {
			r, pauses := rand.New(rand.NewPCG(2, 5)), 0
			for range 300 {
				ops := enginetest.SomeOps(r, 20+r.IntN(80), 3+r.IntN(6), 20)
				whole := searches(m, ops)
				for i, s := range searches(m, ops) {
					want := whole[i].Turn(t.Context(), engine.MaxSteps, engine.Beyond)
					got, reached := engine.Undecided, s.Reached()
					for got == engine.Undecided {
						got = s.Turn(t.Context(), 1, engine.Beyond)
						require.GreaterOrEqual(t, s.Reached(), reached, s.Name())
						reached = s.Reached()
						pauses++
					}
					require.Equal(t, want, got, s.Name())
					require.Equal(t, whole[i].Reached(), s.Reached(), s.Name())
					require.Equal(t, whole[i].bytes(), s.bytes(), s.Name())
				}
			}
			require.Greater(t, pauses, 1000)
		})
	}
}

func TestDepthAndFrontierFindSameCulprit(t *testing.T) {
	r, bad := rand.New(rand.NewPCG(3, 5)), 0
	histories := checkertest.Cases(500)
	for range histories {
		s := searches[bool](projection.Model{}, enginetest.SomeOps(r, 20+r.IntN(80), 3+r.IntN(6), 20))
		want := s[0].Turn(t.Context(), engine.MaxSteps, engine.Beyond)
		require.Equal(t, want, s[1].Turn(t.Context(), engine.MaxSteps, engine.Beyond))
		if want == engine.Illegal {
			require.Equal(t, s[0].Reached(), s[1].Reached())
			bad++
		}
	}
	require.Greater(t, bad, histories/5)
}

// heapBytes returns how many bytes are in use.
func heapBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // objects in a pool survive the first collection
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestSearchMemoryEstimateIsAccurate(t *testing.T) {
	ops := enginetest.Powers(20)
	for i := range 2 {
		before := heapBytes()
		s := searches[uint64](enginetest.Sum{}, ops)[i]
		for _, steps := range []int{100_000, 300_000, 700_000} {
			require.Equal(t, engine.Undecided, s.Turn(t.Context(), steps, engine.Beyond))
			held := heapBytes() - before
			t.Logf("%s: it holds %d bytes and says %d", s.Name(), held, s.bytes())
			require.Less(t, held, 2*s.bytes(), s.Name())
			require.Greater(t, 2*held, s.bytes(), s.Name())
		}
		runtime.KeepAlive(s)
	}
	runtime.KeepAlive(ops)
}

func TestShrunkConfigSetReleasesMemory(t *testing.T) {
	before := heapBytes()
	s := newConfigSet(timelineWithLayout(64, nil).layout())
	c := make(configuration, s.words())
	for i := range 1 << 18 {
		c[0] = uint64(i)
		s.add(c)
	}
	s.clear()
	s.add(c)
	s.clear() // shrinks the set to fit one configuration
	require.Less(t, heapBytes()-before, s.bytes()+1<<16)
	runtime.KeepAlive(s)
}

func TestSearchReportsContextCause(t *testing.T) {
	for _, c := range []struct {
		cause error
		want  engine.Answer
	}{{checker.ErrMemory, engine.OutOfMemory}, {context.DeadlineExceeded, engine.OutOfTime}, {nil, engine.OutOfTime}} {
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(c.cause)
		for _, s := range searches[uint64](enginetest.Sum{}, enginetest.Powers(30)) {
			require.Equal(t, c.want, s.Turn(ctx, engine.MaxSteps, engine.Beyond), s.Name())
		}
	}
}

func TestSearchStopsNearMemoryLimit(t *testing.T) {
	const bytes = 1 << 20
	for _, s := range searches[uint64](enginetest.Sum{}, enginetest.Powers(30)) {
		require.Equal(t, engine.OutOfMemory, s.Turn(t.Context(), engine.MaxSteps, bytes), s.Name())
		require.Less(t, s.bytes(), int64(3*bytes), s.Name())
	}
}

func TestSearchStopsBeforeIndexOverflow(t *testing.T) {
	o := engine.ObjectOf(enginetest.Sum{})
	line := NewTimeline(enginetest.Powers(30), o.Kind)
	d := NewDepth(o, line)
	require.Equal(t, engine.Undecided, d.Turn(t.Context(), 1, engine.Beyond-1))
	d.seen.n += engine.CountMax + 1
	require.Equal(t, engine.OutOfMemory, engine.Spent(t.Context(), d.bytes(), engine.Beyond-1))
	f := NewFrontier(o, line)
	require.Equal(t, engine.Undecided, f.Turn(t.Context(), 1, engine.Beyond-1))
	f.intermediate.n += engine.CountMax + 1
	require.Equal(t, engine.OutOfMemory, engine.Spent(t.Context(), f.bytes(), engine.Beyond-1))
}
