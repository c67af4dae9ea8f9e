package workloads

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestAQueueGetsAnElementForEachUnansweredDequeue(t *testing.T) {
	for _, test := range []struct {
		name     string
		refill   bool
		dequeue  history.Outcome // of the three dequeues that are open at first
		enqueues []history.Outcome
		want     int // the enqueues before the next dequeue
	}{
		{name: "unanswered", refill: true, dequeue: history.Unknown, want: 3},
		{name: "refused", refill: true, dequeue: history.Failed},
		{name: "answered", refill: true, dequeue: history.OK},
		{name: "without the option", dequeue: history.Unknown},
		{name: "the queue is full", refill: true, dequeue: history.Unknown, enqueues: []history.Outcome{history.OK, history.Failed}, want: 2},
		{name: "enqueues time out", refill: true, dequeue: history.Unknown, enqueues: []history.Outcome{history.Unknown}, want: 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			// By themselves, these clients would only dequeue.
			g := Queue().Phases(Options{Clients: 1, Nodes: 1, Keys: 1, OpsPerKey: 100, Reads: 1, Refill: test.refill}).Main
			view := View{Free: []Client{{}}, Rand: rand.New(rand.NewPCG(1, 1))}
			next := func() history.Input {
				view.Now += time.Minute // past any back-off
				return g.Next(view).Input
			}

			for _, in := range []history.Input{next(), next(), next()} {
				g.Done(history.Op{In: in, Outcome: test.dequeue, End: view.Now})
			}

			enqueued := 0
			for in := next(); in.F == history.Enqueue; in = next() {
				outcome := history.OK
				if enqueued < len(test.enqueues) {
					outcome = test.enqueues[enqueued]
				}
				g.Done(history.Op{In: in, Outcome: outcome, End: view.Now})
				enqueued++
			}
			require.Equal(t, test.want, enqueued)
		})
	}
}

func TestAQueueIsRefilledOnceItAcceptsElementsAgain(t *testing.T) {
	q := refilledQueue{queue: readOrUpdate(history.Dequeue, func(*rand.Rand) history.Input {
		return history.Input{F: history.Enqueue}
	})}
	rng := rand.New(rand.NewPCG(1, 1))
	after := func(f history.Func, outcome history.Outcome) history.Func {
		q.done(history.Op{In: history.Input{F: f}, Outcome: outcome})
		return q.next(rng, Client{}, allReads).F
	}

	require.Equal(t, history.Enqueue, after(history.Dequeue, history.Unknown))
	require.Equal(t, history.Dequeue, after(history.Enqueue, history.Unknown))
	require.Equal(t, history.Dequeue, after(history.Dequeue, history.Unknown))
	require.Equal(t, history.Enqueue, after(history.Enqueue, history.OK), "one of two elements is still owed")
	require.Equal(t, history.Dequeue, after(history.Enqueue, history.OK))
}
