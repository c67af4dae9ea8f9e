// Package specs is the registry of built-in sequential specifications. Each Spec pairs a model's names with
// its checker and its certificate verifier. Look one up with Named.
//
// The checker and the verifier are partly generic, so they must be compiled for each model's state type. This
// package instantiates them once, so that the packages that import it do not each compile them again.
//
// To add a built-in model, declare its Spec with newSpec and list it in All. A model of your own needs no
// Spec: call linearizable.Of.
package specs

import (
	"context"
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

// Spec is a model with its checker and its verifier. Unlike model.Model, it has no type parameter for the
// state, so that all models fit in one list.
type Spec struct {
	ID, Summary string
	Aliases     []string // its names in other tools
	// Admit returns an error if the model does not support the request.
	Admit func(history.Input) error
	// Property checks that each key's history is linearizable.
	Property checker.Keyed
	// The Beginning function sets the initial values of the objects under test, and returns the result as a new
	// Spec. If a value is malformed, the error describes the expected form, with an example.
	Beginning func(initial history.Initial) (Spec, error)
	// Verify checks a certificate independently of the checker that made it; see verify.Certificate.
	Verify func(history.History, certificate.Certificate) error
	// VerifyContext is like Verify, but may give up when the context ends; see verify.CertificateContext.
	VerifyContext func(context.Context, history.History, certificate.Certificate) error
}

// builtinModel is the interface that every registered model implements.
type builtinModel[S comparable] interface {
	model.Explainer[S]
	model.Beginner
}

func newSpec[S comparable](m builtinModel[S], summary string, aliases ...string) Spec {
	s := Spec{
		ID: m.ID(), Summary: summary, Aliases: aliases,
		Admit:    m.Admit,
		Property: linearizable.Of(m),
		Verify:   func(h history.History, c certificate.Certificate) error { return verify.Certificate(m, h, c) },
		VerifyContext: func(ctx context.Context, h history.History, c certificate.Certificate) error {
			return verify.CertificateContext(ctx, m, h, c)
		},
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

// The built-in specifications. Each wraps the type of the same name in checker/models. Users give the IDs and aliases
// on the command line, so these names must keep working.
var (
	Register          = newSpec(models.Register{}, "read, write, cas, delete", "cas-register")
	KV                = newSpec(models.KV{}, "read, write, cas, delete, append of text", "kv")
	VersionedRegister = newSpec(models.VersionedRegister{}, "read, write, cas, delete, with the store's revisions")
	WatchedRegister   = newSpec(models.WatchedRegister{},
		"read, write, cas, and watch after one of the store's revisions")
	Store = newSpec(models.Store{}, "txn: transactions that read, write and append to lists",
		"multi-register", "list-append")
	Mutex      = newSpec(models.Mutex{}, "acquire, release")
	OwnedMutex = newSpec(models.OwnedMutex{}, "acquire, release, both naming who asks", "owner-aware-mutex")
	FencedLock = newSpec(models.FencedLock{}, "acquire with a growing token, release")
	Lease      = newSpec(models.Lease{}, "acquire with a growing token, which may expire, release of a token")
	Semaphore  = newSpec(models.Semaphore{}, "acquire, release; --initial is the number of permits")
	Set        = newSpec(models.Set{}, "add, read of all elements", "g-set")
	Counter    = newSpec(models.Counter{}, "add, read")
	FIFOQueue  = newSpec(models.FIFOQueue{Shared: models.Shared{Drains: true}},
		"enqueue, dequeue, drain, in order")
	UnorderedQueue = newSpec(models.UnorderedQueue{Shared: models.Shared{Drains: true}},
		"enqueue, dequeue, drain, in any order")
	PriorityQueue = newSpec(models.PriorityQueue{}, "enqueue, dequeue of the smallest number, drain")
	Stack         = newSpec(models.Stack{}, "push, pop")
	Log           = newSpec(models.Log{}, "append with an offset, poll from one")
	List          = newSpec(models.List{}, "append, read of the whole list")
	Bank          = newSpec(models.Bank{}, "transfer, read of all balances")
	IDs           = newSpec(models.IDs{}, "generate: names that are given once")
)

// All returns the built-in specifications. Each checks the keys of a history independently.
func All() []Spec {
	return []Spec{
		Register, KV, VersionedRegister, WatchedRegister, Store, Mutex, OwnedMutex, FencedLock, Lease, Semaphore, Set,
		Counter,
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

// Supports reports whether the model supports every operation of h.
func (s Spec) Supports(h history.History) bool {
	return !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return !s.supports(op) })
}

// supports is like Admit, but allows for the owner of a mutex who is named only in the completions that succeeded.
func (s Spec) supports(op history.Op) bool {
	if s.Admit(op.In) == nil {
		return true
	}

	isLocking := op.In.F == history.Acquire || op.In.F == history.Release
	if s.ID != OwnedMutex.ID || !isLocking {
		return false
	}
	returnsOwner := !slices.Contains([]history.Value{history.Absent, "true", `"OK"`, `"ok"`, `":ok"`}, op.Out.Value)
	return op.Outcome != history.OK || returnsOwner
}
