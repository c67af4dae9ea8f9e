package simulation

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/systems/reference"
	"senkei/history"
	"senkei/node/kv"
	"senkei/workloads"
)

// forgetfulStore applies operations sequentially to a store of its own. It acknowledges a given
// percentage of the commands with the right result, but does not apply them.
type forgetfulStore struct {
	store   *kv.Store
	rng     *rand.Rand
	forgets int
	record  *history.Builder
	now     time.Duration
}

func (f *forgetfulStore) execute(s reference.Step) kv.Result {
	if s.Query != nil {
		return f.store.Read(*s.Query)
	}
	if s.Watch != nil {
		return f.store.Changes(*s.Watch)
	}
	store := f.store
	if f.rng.IntN(100) < f.forgets {
		store = kv.Restore(store.State(), 1)
	}
	result, _ := store.Apply(store.Applied()+1, &s.Command)
	return result
}

func (f *forgetfulStore) do(o history.Object, p history.Process, n history.NodeID, in history.Input) history.Op {
	f.record.Invoke(p, n, in, f.now)
	if in.F == history.Acquire && f.rng.IntN(2) == 0 {
		expire(f.store, in.Key)
	}
	f.now += time.Millisecond
	step, err := reference.Begin(o, in)
	for next := &step; err == nil && next != nil; {
		var out history.Output
		if next, out, err = step.After(f.execute(step)); err == nil && next == nil {
			return f.record.Complete(p, out, history.OK, "", f.now)
		}
		if next != nil {
			step = *next
		}
	}
	return f.record.Complete(p, history.Output{}, history.Failed, err.Error(), f.now)
}

// drive issues a generator's operations, up to the given number.
func (f *forgetfulStore) drive(o history.Object, g workloads.Generator, clients []workloads.Client, most int) {
	for range most {
		next := g.Next(workloads.View{Now: f.now, Free: clients, Rand: f.rng})
		switch next.Status {
		case workloads.Exhausted:
			return
		case workloads.Pending:
			f.now = max(next.At, f.now+time.Millisecond)
		case workloads.Ready:
			g.Done(f.do(o, next.Client.Process, next.Client.Node, next.Input))
		}
	}
}

// checkForgetfulStore returns a workload's verdict on a store that forgets commands.
func checkForgetfulStore(t *testing.T, w workloads.Workload, seed uint64, forgets int) checker.Verdict {
	o := workloads.Options{Clients: 6, Nodes: 3, Keys: 2, OpsPerKey: 30}
	var clients []workloads.Client
	for i := range o.Clients {
		clients = append(clients, workloads.Client{
			Slot: i, Process: history.Process(i), Node: history.NodeID(fmt.Sprintf("n%d", i%o.Nodes+1)),
		})
	}
	c := &forgetfulStore{
		store: kv.New(1), rng: rand.New(rand.NewPCG(seed, 0)), forgets: forgets, record: history.NewBuilder(),
	}
	phases := w.Phases(o)
	c.drive(w.Object, phases.Main, clients, 150)
	c.drive(w.Object, phases.Final(), clients, 1000)
	h := c.record.History(c.now)
	require.NotEmpty(t, h.Ops)
	return w.Property.Check(t.Context(), h, checker.Limits{})
}

func TestEveryWorkloadDetectsLostCommands(t *testing.T) {
	for _, w := range workloads.All() {
		t.Run(w.Name, func(t *testing.T) {
			found := 0
			for seed := range uint64(20) {
				require.Equal(t, checker.Valid, checkForgetfulStore(t, w, seed, 0).Status, "seed %d: nothing is forgotten", seed)
				if checkForgetfulStore(t, w, seed, 5).Status == checker.Invalid {
					found++
				}
			}
			require.GreaterOrEqual(t, found, 10, "of 20 seeds")
		})
	}
}

func TestEveryWorkloadPassesInSimulation(t *testing.T) {
	for _, w := range workloads.All() {
		t.Run(w.Name, func(t *testing.T) {
			profile, err := FindProfile("standard")
			require.NoError(t, err)
			done := map[history.Func]int{}
			for seed := range uint64(3) {
				p, err := MakePlan(seed, profile, w)
				require.NoError(t, err)
				o := Run(p, w, Options{})
				require.Empty(t, o.Class, "seed %d: %s", seed, o.Text())
				for _, op := range o.History.Ops {
					if checker.Succeeded(op) {
						done[op.In.F]++
					}
				}
			}
			for _, f := range w.Functions {
				require.Greater(t, done[f], 50, "%s", f)
			}
		})
	}
}
