package workloads

import (
	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
)

// Set returns a workload, modeled on Jepsen's set-full, in which clients add elements to sets and
// read whole sets.
func Set() Workload {
	return collectionWorkload("set", "additions of elements and reads of whole sets, checked as a linearizable set",
		history.OnSet, history.Add, Options.value, specs.Set.Property)
}

// ListAppend returns a workload in which clients append to lists and read whole lists. It is Elle's
// list-append without transactions.
func ListAppend() Workload {
	return collectionWorkload("list-append", "appends to lists and reads of the whole, checked as a linearizable list",
		history.OnList, history.Append, Options.value, specs.List.Property)
}

// Append returns a workload in which clients append to strings and read whole strings.
func Append() Workload {
	return collectionWorkload("append",
		"appends to texts and reads of the whole, checked as a linearizable key-value store",
		history.OnText, history.Append, Options.text, specs.KV.Property)
}

// collectionWorkload returns a workload in which each key holds a collection, such as a set or a list. Clients
// insert unique elements, and read whole collections.
func collectionWorkload(
	name, summary string, on history.Object, put history.Func, element func(Options, int64) history.Value,
	p checker.Property,
) Workload {
	return Workload{
		Name: name, Summary: summary, Object: on, Functions: []history.Func{put, history.Read}, Property: p,
		Phases: func(o Options) Phases {
			element := func(n int64) history.Value { return element(o, n) }
			return newElements(o, put, history.Read, element).withFinalPhase(o, history.Input{F: history.Read})
		},
	}
}
