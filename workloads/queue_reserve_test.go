package workloads

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

// boundedQueues is a correct store of queues that hold up to capacity elements. A further enqueue waits for room.
type boundedQueues struct {
	capacity int

	lengths   map[string]int
	emptyings map[string]int // the dequeues that found nothing
	waiting   []Next
}

// serve answers the workload's first requests. It reports false if all clients were left waiting.
func (s *boundedQueues) serve(clients, keys, requests int, seed uint64) bool {
	s.lengths, s.emptyings = map[string]int{}, map[string]int{}
	g := Queue().Phases(Options{Clients: clients, Nodes: clients, Keys: keys, OpsPerKey: requests}).Main
	v := View{Rand: rand.New(rand.NewPCG(seed, 1))}
	for slot := range clients {
		v.Free = append(v.Free, Client{Slot: slot, Process: history.Process(slot)})
	}

	for range requests {
		if len(v.Free) == 0 {
			return false
		}
		v.Now += time.Minute // past any back-off
		next := g.Next(v)
		v.Free = slices.DeleteFunc(v.Free, func(c Client) bool { return c == next.Client })

		pending := slices.Insert(s.waiting, 0, next)
		s.waiting = nil
		for _, request := range pending {
			op, isDone := s.apply(request.Input)
			if !isDone {
				s.waiting = append(s.waiting, request)
				continue
			}
			op.Process, op.End = request.Client.Process, v.Now
			g.Done(op)
			v.Free = append(v.Free, request.Client)
		}
	}
	return true
}

func (s *boundedQueues) apply(in history.Input) (_ history.Op, isDone bool) {
	op := history.Op{In: in, Outcome: history.OK}
	switch length := s.lengths[in.Key]; {
	case in.F == history.Dequeue && length == 0:
		s.emptyings[in.Key]++
	case in.F == history.Dequeue:
		s.lengths[in.Key]--
		op.Out.Value = "1"
	case length < s.capacity:
		s.lengths[in.Key]++
	default:
		return op, false
	}
	return op, true
}

func TestOnlyTheFirstQueueKeepsAReserve(t *testing.T) {
	s := boundedQueues{capacity: 1000}
	s.serve(4, 2, 200, 1)
	require.GreaterOrEqual(t, s.lengths["k1"], firstQueueReserve-1)
	require.Zero(t, s.emptyings["k1"])
	require.NotZero(t, s.emptyings["k2"])
}

func TestTheSecondQueueRunsEmptyOften(t *testing.T) {
	for seed := range uint64(20) {
		s := boundedQueues{capacity: 1000}
		s.serve(4, 2, 600, seed)
		require.Greater(t, s.emptyings["k2"], 10, seed)
	}
}

func TestASoleQueueRunsEmptyBeforeItKeepsAReserve(t *testing.T) {
	s := boundedQueues{capacity: 1000}
	s.serve(4, 1, 400, 1)
	require.GreaterOrEqual(t, s.emptyings["k1"], soleQueueEmptyings)
	require.GreaterOrEqual(t, s.lengths["k1"], firstQueueReserve-1)
}

func TestTheReserveDoesNotKeepABoundedQueueFull(t *testing.T) {
	r := queueReserve{size: firstQueueReserve, length: 10}
	require.True(t, r.isShort())

	r.done(history.Op{In: history.Input{F: history.Enqueue}, Outcome: history.Failed})
	require.False(t, r.isShort())
}

func TestTheReserveLeavesAClientToRelieveBlockedProducers(t *testing.T) {
	for seed := range uint64(20) {
		s := boundedQueues{capacity: 20}
		require.True(t, s.serve(10, 1, 400, seed), seed)
	}
}

func TestTwoClientsEnqueueAtOnceWhereTheQueueHasHadRoom(t *testing.T) {
	for length, mayBlockAll := range map[int]bool{38: false, 39: true} {
		r := queueReserve{size: firstQueueReserve, clients: 2, length: length, longest: 40}
		r.begin(history.Input{F: history.Enqueue})
		require.Equal(t, mayBlockAll, r.mayBlockAll(), length)
	}
}
