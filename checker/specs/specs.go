// Package specs is the table of sequential specifications that Senkei knows: models with
// what they are called and how they are judged and verified.
//
// The code that judges and verifies a model is partly generic, and is compiled again for each type
// of state. That happens once, here, instead of in every package that judges something. For a model
// of your own, call linearizable.Of.
package specs

import (
	"fmt"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/linearizable"
	"senkei/checker/model"
	"senkei/checker/models"
	"senkei/checker/verify"
	"senkei/history"
)

// Spec is the sequential specification of one model, whatever its states are.
type Spec struct {
	ID, Summary string
	Aliases     []string // what other tools call it
	// Admit says why an operation is none of the model's, or returns nil.
	Admit func(history.Input) error
	// Property is that each key's history is linearizable.
	Property checker.Keyed
	// Beginning returns the specification of the same objects where they begin as initial
	// says. The error says what one can begin with instead, with an example.
	Beginning func(initial history.Initial) (Spec, error)
	// Verify checks a certificate without searching; see verify.Certificate.
	Verify func(history.History, certificate.Certificate) error
}

// known is what each model of the table has beyond a model.Model.
type known[S comparable] interface {
	model.Explainer[S]
	model.Beginner
}

func of[S comparable](m known[S], summary string, aliases ...string) Spec {
	s := Spec{
		ID: m.ID(), Summary: summary, Aliases: aliases,
		Admit:    m.Admit,
		Property: linearizable.Of(m),
		Verify:   func(h history.History, c certificate.Certificate) error { return verify.Certificate(m, h, c) },
	}
	s.Beginning = func(initial history.Initial) (Spec, error) {
		for _, v := range append(slices.Sorted(maps.Values(initial.Keys)), initial.Every) {
			if _, err := model.Begin(m, v, nil); err != nil {
				return s, fmt.Errorf("%s: %w", v, err)
			}
		}
		begun := s
		begun.Property = linearizable.Beginning(m, initial)
		return begun, nil
	}
	return s
}

// The specifications, each of the type of the same name in checker/models.
var (
	Register          = of(models.Register{}, "read, write, cas", "cas-register")
	KV                = of(models.KV{}, "read, write, cas, delete, append of text", "kv")
	VersionedRegister = of(models.VersionedRegister{}, "read, write, cas, delete, with the store's revisions")
	WatchedRegister   = of(models.WatchedRegister{}, "read, write, cas, and watch after one of the store's revisions")
	Store             = of(models.Store{}, "txn: transactions that read, write and append to lists", "multi-register", "list-append")
	Mutex             = of(models.Mutex{}, "acquire, release")
	OwnedMutex        = of(models.OwnedMutex{}, "acquire, release, both naming who asks", "owner-aware-mutex")
	FencedLock        = of(models.FencedLock{}, "acquire with a growing token, release")
	Lease             = of(models.Lease{}, "acquire with a growing token, which may expire, release of a token")
	Semaphore         = of(models.Semaphore{}, "acquire, release; --initial is the number of permits")
	Set               = of(models.Set{}, "add, read of all elements", "g-set")
	Counter           = of(models.Counter{}, "add, read")
	FIFOQueue         = of(models.FIFOQueue{Shared: models.Shared{Drains: true}}, "enqueue, dequeue, drain, in order")
	UnorderedQueue    = of(models.UnorderedQueue{Shared: models.Shared{Drains: true}}, "enqueue, dequeue, drain, in any order")
	PriorityQueue     = of(models.PriorityQueue{}, "enqueue, dequeue of the smallest number, drain")
	Stack             = of(models.Stack{}, "push, pop")
	Log               = of(models.Log{}, "append with an offset, poll from one")
	List              = of(models.List{}, "append, read of the whole list")
	Bank              = of(models.Bank{}, "transfer, read of all balances")
	IDs               = of(models.IDs{}, "generate: names that are given once")
)

// All is the table. Each specification judges the keys of a history one by one.
func All() []Spec {
	return []Spec{
		Register, KV, VersionedRegister, WatchedRegister, Store, Mutex, OwnedMutex, FencedLock, Lease, Semaphore, Set, Counter,
		FIFOQueue, UnorderedQueue, PriorityQueue, Stack, Log, List, Bank, IDs,
	}
}

// Named returns the specification with this ID or alias, and whether there is one.
func Named(name string) (Spec, bool) {
	all := All()
	i := slices.IndexFunc(all, func(s Spec) bool { return s.ID == name || slices.Contains(s.Aliases, name) })
	if i < 0 {
		return Spec{}, false
	}
	return all[i], true
}

// Knows reports whether all operations of a history are the model's.
func (s Spec) Knows(h history.History) bool {
	return !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return s.Admit(op.In) != nil })
}
