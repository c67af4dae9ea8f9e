package workloads

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestARateIsReachedWithRandomGapsAndBursts(t *testing.T) {
	o := usual
	o.Rate = 200
	s := simulate(o, 1).spend(5 * time.Second).run(Register().Phases(o).Main)
	require.InDelta(t, 200*5, len(s.ops), maxBurst)
	gaps := map[time.Duration]int{}
	for i := range s.ops[1:] {
		gaps[s.ops[i+1].Start-s.ops[i].Start]++
	}
	require.Greater(t, gaps[0], len(s.ops)/2)
	require.Greater(t, len(gaps), 100)
}

func TestARateIsReachedByACallerThatWakesLate(t *testing.T) {
	o := usual
	o.Rate = 1000
	g := Timed(newRegister(o), o)
	v := View{Free: simulate(usual, 1).clients, Rand: rand.New(rand.NewPCG(1, 0))}
	asked := 0
	for ; v.Now < time.Second; v.Now += 1700 * time.Microsecond {
		for g.Next(v).Status == Ready {
			asked++
		}
	}
	require.InDelta(t, 1000, asked, maxBurst+2)
}

func TestZeroRateIsClosedLoop(t *testing.T) {
	s := simulate(usual, 1).spend(time.Second).run(Register().Phases(usual).Main)
	require.Greater(t, len(s.ops), 4000, "ten clients that wait 2 ms each time")
}

func TestInvalidOptionsAreRejected(t *testing.T) {
	require.NoError(t, usual.Validate())
	var said golden.Sentences
	for i, spoil := range []func(*Options){
		func(o *Options) { o.Clients = 0 },
		func(o *Options) { o.Nodes = 0 },
		func(o *Options) { o.Keys = -1 },
		func(o *Options) { o.Keys = 11 },
		func(o *Options) { o.OpsPerKey = 0 },
		func(o *Options) { o.Rate = -1 },
		func(o *Options) { o.Rate = math.NaN() },
		func(o *Options) { o.Skew = -1 },
		func(o *Options) { o.Reads = 1 },
		func(o *Options) { o.ValueBytes = ValueBytesMax + 1 },
		func(o *Options) { o.Rate = math.Inf(1) },
	} {
		o := usual
		spoil(&o)
		err := o.Validate()
		require.Error(t, err)
		said.Add(fmt.Sprint("options ", i+1), err)
	}
	said.Equal(t, "options")
}

func TestSkewWeightsKeys(t *testing.T) {
	o := Options{Clients: 100, Nodes: 5, Keys: 10, OpsPerKey: 100, Skew: 1}
	require.Equal(t, []int{36, 18, 11, 8, 7, 5, 5, 4, 3, 3}, o.groupSizes(), "about 100 / 2.93 / n")
	o.Skew = 5
	require.Equal(t, []int{90, 2, 1, 1, 1, 1, 1, 1, 1, 1}, o.groupSizes(), "everybody else works on the first")
}

func TestReadShareAndValueSize(t *testing.T) {
	for _, w := range []Workload{Register(), Watch(), Set(), Log(), Append()} {
		o := Options{Clients: 30, Nodes: 5, Keys: 2, OpsPerKey: 1000, Reads: 0.9, ValueBytes: 50}
		phases, readShare := w.Phases(o), 0
		v := View{Free: simulate(o, 1).clients, Rand: rand.New(rand.NewPCG(1, 0))}
		for range 10_000 {
			switch in := phases.Main.Next(v).Input; in.F {
			case history.Read, history.Poll, history.Watch:
				readShare++
			default:
				require.Len(t, in.Value, len(`""`)+o.ValueBytes, "%s: %s", w.Name, in)
			}
		}
		require.InDelta(t, 9000, readShare, 200, w.Name)
	}
}

func TestNoValueIsASuffixOfAnother(t *testing.T) {
	for _, bytes := range []int{0, 4} {
		o := Options{ValueBytes: bytes}
		for n := range int64(120) {
			for other := range n {
				long, _ := o.text(n).Text()
				short, _ := o.text(other).Text()
				require.False(t, strings.HasSuffix(long, short), "%q ends with %q", long, short)
			}
		}
	}
}
