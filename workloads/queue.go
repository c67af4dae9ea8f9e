package workloads

import (
	"senkei/checker/specs"
	"senkei/history"
)

// Queue returns a workload, modeled on Jepsen's queue, in which clients enqueue and dequeue unique elements.
// The final phase empties every queue. It uses the store's drain operation, or repeated dequeues if the store
// has none.
func Queue() Workload {
	return Workload{
		Name:      "queue",
		Summary:   "enqueues, dequeues and a drain at the end, checked as a linearizable queue of any order",
		Object:    history.OnQueue,
		Functions: []history.Func{history.Enqueue, history.Dequeue},
		Spares:    []history.Func{history.Drain},
		Property:  specs.UnorderedQueue.Property,
		Phases: func(o Options) Phases {
			last := history.Drain
			if o.lacks(last) {
				last = history.Dequeue
			}
			return newElements(o, history.Enqueue, history.Dequeue, o.value).withFinalPhase(o, history.Input{F: last})
		},
	}
}
