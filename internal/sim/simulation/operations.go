package simulation

import (
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/systems/reference"
	"senkei/history"
	"senkei/node/kv"
	"senkei/workloads"
)

// drawOperations generates a plan's operations and its final reads. It generates about count operations, all
// of which start before end.
//
// A plan fixes its operations before the run, but a workload's generator needs the results of earlier
// operations to choose the next one. So drawOperations runs the generator against an inMemoryStore, and records
// what the generator issues.
func drawOperations(
	rng *rand.Rand, w workloads.Workload, o workloads.Options, nodes []history.NodeID, end time.Duration, count int,
) ([]Operation, []history.Input) {
	store := inMemoryStore{kv.New(1), w.Object}
	phases := w.Phases(o)
	main := phases.Main
	clients := make([]workloads.Client, o.Clients)
	free := make([]time.Duration, o.Clients)
	pause := max(end*time.Duration(o.Clients)/time.Duration(count), time.Millisecond) // mean pause per client
	for i := range clients {
		clients[i] = workloads.Client{Slot: i, Process: history.Process(i), Node: nodes[i%len(nodes)]}
		free[i] = time.Duration(rng.Int64N(int64(pause)))
	}
	var ops []Operation
	for {
		slot := slices.Index(free, slices.Min(free))
		now := free[slot]
		if now >= end || len(ops) >= operationsMax {
			break
		}
		free[slot] += time.Millisecond + time.Duration(rng.Int64N(int64(2*pause)))
		next := main.Next(workloads.View{Now: now, Free: clients[slot : slot+1], Rand: rng})
		switch next.Status {
		case workloads.Ready:
			op := Operation{At: now, Client: slot, Input: next.Input}
			if next.Client.Node != clients[slot].Node {
				op.Node = next.Client.Node
			}
			ops = append(ops, op)
			main.Done(store.answer(clients[slot], next.Input, now))
		case workloads.Pending:
			free[slot] = max(next.At, now+time.Millisecond)
		case workloads.Exhausted:
			free[slot] = end
		}
	}
	var final []history.Input
	for reads := phases.Final(); ; {
		next := reads.Next(workloads.View{Now: end, Free: clients[:1], Rand: rng})
		if next.Status != workloads.Ready {
			return ops, final
		}
		final = append(final, next.Input)
		reads.Done(store.answer(clients[0], next.Input, end))
	}
}

// inMemoryStore is a store that answers every operation at once. It is the key-value state machine of
// Senkei's own Raft node, without replication, latency or faults.
type inMemoryStore struct {
	*kv.Store
	object history.Object
}

// answer executes an operation directly on the in-memory store, and returns the completed operation.
//
// The store has no clock, so its leases never expire by themselves. Instead, whenever a client tries to acquire
// a lease on a key, this method first expires the key's current lease.
func (i inMemoryStore) answer(c workloads.Client, in history.Input, now time.Duration) history.Op {
	op := history.Op{Process: c.Process, Node: c.Node, In: in, Outcome: history.Failed, Start: now, End: now}
	step, err := reference.Begin(i.object, in)
	if err != nil {
		return op // the operation is invalid, and will fail in the simulated run too
	}
	if i.object == history.OnLease && in.F == history.Acquire {
		expire(i.Store, in.Key)
	}
	for {
		next, out, err := step.After(i.execute(step))
		if next != nil {
			step = *next
			continue
		}
		if err == nil {
			op.Out, op.Outcome = out, history.OK
		}
		return op
	}
}

// expire ends the key's lease, if the key has one, as if the lease had run out.
func expire(s *kv.Store, key string) {
	for leased, item := range s.Leased() {
		if leased == key {
			s.Apply(s.Applied()+1, &kv.Command{Op: kv.Expire, Key: key, Revision: item.Since()})
			return
		}
	}
}

func (i inMemoryStore) execute(s reference.Step) kv.Result {
	if s.Query != nil {
		return i.Read(*s.Query)
	}
	if s.Watch != nil {
		return i.Changes(*s.Watch)
	}
	result, _ := i.Apply(i.Applied()+1, &s.Command)
	return result
}
