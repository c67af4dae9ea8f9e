package workloads

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

const opsPerQueue = 100

// dequeuer is a client of the queue workload that by itself would only dequeue.
type dequeuer struct {
	generator Generator
	view      View
}

func newDequeuer() *dequeuer {
	options := Options{Clients: 1, Nodes: 1, Keys: 1, OpsPerKey: opsPerQueue, Reads: 1}
	return &dequeuer{Queue().Phases(options).Main, View{Free: []Client{{}}, Rand: rand.New(rand.NewPCG(1, 1))}}
}

func (d *dequeuer) next() history.Input {
	d.view.Now += time.Minute // past any back-off
	return d.generator.Next(d.view).Input
}

func (d *dequeuer) done(in history.Input, outcome history.Outcome) {
	d.generator.Done(history.Op{In: in, Out: history.Output{Value: "1"}, Outcome: outcome, End: d.view.Now})
}

func TestAQueueGetsAnElementForEachUnansweredDequeue(t *testing.T) {
	for _, test := range []struct {
		name     string
		dequeue  history.Outcome // of the three dequeues that are open at first
		enqueues []history.Outcome
		want     int // the enqueues before the next dequeue
	}{
		{name: "unanswered", dequeue: history.Unknown, want: 3},
		{name: "refused", dequeue: history.Failed},
		{name: "answered", dequeue: history.OK},
		{
			name: "only an acknowledged enqueue counts", dequeue: history.Unknown,
			enqueues: []history.Outcome{history.Failed, history.Unknown}, want: 5,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newDequeuer()
			for _, in := range []history.Input{c.next(), c.next(), c.next()} {
				c.done(in, test.dequeue)
			}

			enqueued := 0
			for in := c.next(); in.F == history.Enqueue; in = c.next() {
				outcome := history.OK
				if enqueued < len(test.enqueues) {
					outcome = test.enqueues[enqueued]
				}
				c.done(in, outcome)
				enqueued++
			}
			require.Equal(t, test.want, enqueued)
		})
	}
}

func TestDequeuesGoOnWhileEnqueuesFail(t *testing.T) {
	// countDequeues sends 200 requests after an unanswered dequeue, from a client that would only dequeue.
	countDequeues := func(enqueue, dequeue history.Outcome) (count int) {
		q := refilledQueue{queue: readOrUpdate(history.Dequeue, func(*rand.Rand) history.Input {
			return history.Input{F: history.Enqueue}
		})}
		q.done(history.Op{In: history.Input{F: history.Dequeue}, Outcome: history.Unknown})

		rng := rand.New(rand.NewPCG(1, 1))
		for range 200 {
			op := history.Op{In: q.next(rng, Client{}, allReads), Outcome: enqueue}
			if op.In.F == history.Dequeue {
				op.Outcome = dequeue
				count++
			}
			q.done(op)
		}
		return count
	}

	require.Greater(t, countDequeues(history.Failed, history.OK), 190, "the queue is full")
	require.Greater(t, countDequeues(history.Unknown, history.OK), 190, "a node serves only dequeues")

	unanswered := countDequeues(history.Unknown, history.Unknown)
	require.True(t, 4 <= unanswered && unanswered <= 10, "an outage costs %d elements", unanswered)
}
