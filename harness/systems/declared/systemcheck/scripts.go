package systemcheck

import (
	"senkei/checker/model"
	"senkei/checker/models"
	"senkei/history"
)

// To find mistakes in the YAML file that describes a store, we run fixed sequences of operations against the
// store. This file holds those sequences. The operations run one at a time, so a simple model of
// a register, a set and so on can tell whether each result is right.

// oracle tracks the expected state of an object under sequential operations.
type oracle interface {
	// accept applies a completed operation to the expected state. It returns "" if the operation's result is
	// legal in that state. Otherwise it returns an explanation of why the result is wrong.
	accept(op history.Op) string
	// changes reports whether the operation could succeed in the current state and would change it.
	changes(in history.Input) bool
}

// modelOracle is an oracle that uses a sequential model from the checker, such as a register or a set, to
// compute the expected state.
type modelOracle[S comparable] struct {
	model model.Model[S]
	state S
}

func (m *modelOracle[S]) accept(op history.Op) string {
	next, ok := m.model.Step(m.state, op)
	if !ok {
		return m.model.Why(m.state, op)
	}
	m.state = next
	return ""
}

func (m *modelOracle[S]) changes(in history.Input) bool {
	next, ok := m.model.Step(m.state, history.Op{
		In:      in,
		Outcome: history.OK,
		Out:     history.Output{Swapped: in.F == history.CAS},
	})
	return ok && next != m.state
}

// emptyBank returns the oracle for a bank with no initial balances.
func emptyBank() oracle {
	m := &modelOracle[models.BankState]{model: models.Bank{}}
	steps, err := model.Begin(models.Bank{}, "{}", nil)
	if err != nil {
		panic("systemcheck: a bank can be empty: " + err.Error())
	}
	m.state = m.model.Init()
	for _, op := range steps {
		m.accept(op)
	}
	return m
}

func oracleFor[S comparable](m model.Model[S]) func() oracle {
	return func() oracle { return &modelOracle[S]{m, m.Init()} }
}

// script is a fixed sequence of operations on one object. It tries the operations in different states of the
// object, such as a read of an empty register and a read of a written one.
type script struct {
	object    history.Object
	newOracle func() oracle
	steps     []scriptStep
}

// scriptStep is one operation in a fixed sequence of test operations. Some operations need a lock token or a
// revision that an earlier one returned. Their Value is tokenPlaceholder or revisionPlaceholder, and is replaced
// when they run.
type scriptStep struct {
	history.Input
	secondClient bool // run the step on a second client
}

const (
	tokenPlaceholder    history.Value = "the token"    // placeholder for the token of the latest acquisition
	revisionPlaceholder history.Value = "the revision" // placeholder for the first revision returned
)

// step returns a script step that performs the operation f. If one value is given, it is the operation's
// argument. If two are given, they are the expected value and the new value of a compare-and-set.
func step(f history.Func, values ...history.Value) scriptStep {
	s := scriptStep{Input: history.Input{F: f}}
	switch len(values) {
	case 1:
		s.Value = values[0]
	case 2:
		s.Expect, s.Value = values[0], values[1]
	}
	return s
}

func onSecondClient(s scriptStep) scriptStep {
	s.secondClient = true
	return s
}

func transaction(ms ...history.Micro) scriptStep {
	return step(history.Txn, history.Transaction(ms...))
}

func readOf(key string) history.Micro { return history.Micro{F: history.Read, Key: key} }

func writeTo(key string, v history.Value) history.Micro {
	return history.Micro{F: history.Write, Key: key, Value: v}
}

func appendTo(key string, v history.Value) history.Micro {
	return history.Micro{F: history.Append, Key: key, Value: v}
}

// lockScript returns the sequence of operations with which we try out a lock. Not all locks are reentrant, so
// the holder never tries to acquire the lock again.
func lockScript(token history.Value) []scriptStep {
	return []scriptStep{
		step(history.Release), step(history.Acquire), onSecondClient(step(history.Acquire)),
		step(history.Release, token),
		step(history.Release, token), onSecondClient(step(history.Acquire)), onSecondClient(step(history.Release)),
		step(history.Acquire),
	}
}

// scripts lists the operations with which a Validation tests the user's description of a store. Each script is a
// fixed sequence of operations on one object. Operations that the store does not support are skipped.
//
// A script should leave some data in its object, so that the Validation can check that the data survives a restart.
var scripts = []script{
	{history.OnRegister, oracleFor(models.VersionedRegister{}), []scriptStep{
		// The first three compare-and-sets cover the cases that involve an empty register:
		//   - The register is empty, but the compare-and-set expects a value.
		//   - The register is empty, as the compare-and-set expects.
		//   - The register holds a value, but the compare-and-set expects it to be empty.
		step(history.Read), step(history.Delete), step(history.CAS, "7", "8"), step(history.Read),
		step(history.CAS, history.Absent, "1"), step(history.Read), step(history.CAS, history.Absent, "5"),
		step(history.Read),
		step(history.Write, "2"), step(history.Read), step(history.CAS, "2", "3"), step(history.CAS, "2", "4"),
		step(history.Read),
		step(history.Delete), step(history.Read), step(history.Delete), step(history.Write, "9"), step(history.Read),
	}},
	{history.OnRegister, oracleFor(models.WatchedRegister{}), []scriptStep{
		step(history.Write, "1"), step(history.Write, "2"), step(history.Watch, revisionPlaceholder),
		step(history.Write, "3"), step(history.Watch, revisionPlaceholder),
	}},
	{history.OnSet, oracleFor(models.Set{}), []scriptStep{
		step(history.Read), step(history.Add, "1"), step(history.Read), step(history.Add, "2"), step(history.Read),
	}},
	{history.OnCounter, oracleFor(models.Counter{}), []scriptStep{
		step(history.Read), step(history.Add, "2"), step(history.Read), step(history.Add, "3"), step(history.Read),
	}},
	{history.OnQueue, oracleFor(models.UnorderedQueue{}), []scriptStep{
		step(history.Dequeue), step(history.Drain), step(history.Enqueue, "1"), step(history.Enqueue, "2"),
		step(history.Enqueue, "3"),
		step(history.Dequeue), step(history.Drain), step(history.Dequeue), step(history.Enqueue, "4"),
	}},
	{history.OnLog, oracleFor(models.Log{}), []scriptStep{
		step(history.Poll, "0"), step(history.Append, "5"), step(history.Append, "6"), step(history.Poll, "0"),
		step(history.Poll, "1"), step(history.Poll, "2"),
	}},
	{history.OnList, oracleFor(models.List{}), []scriptStep{
		step(history.Read), step(history.Append, "1"), step(history.Read), step(history.Append, "2"),
		step(history.Read),
	}},
	{history.OnText, oracleFor(models.KV{}), []scriptStep{
		step(history.Read), step(history.Append, `" 1"`), step(history.Read), step(history.Append, `" 2"`),
		step(history.Read),
	}},
	{history.OnLock, oracleFor(models.Mutex{}), lockScript(history.Absent)},
	{history.OnFencedLock, oracleFor(models.FencedLock{}), lockScript(tokenPlaceholder)},
	{
		history.OnLease, oracleFor(models.Lease{}),
		[]scriptStep{step(history.Acquire), step(history.Release, tokenPlaceholder), step(history.Acquire)},
	},
	{history.OnStore, oracleFor(models.Store{}), []scriptStep{
		transaction(readOf("row"), readOf("list")),
		transaction(writeTo("row", "1"), readOf("row"), appendTo("list", "2")),
		transaction(appendTo("list", "3"), readOf("list"), readOf("row")), transaction(writeTo("row", "4")),
		transaction(readOf("list"), readOf("row")),
	}},
	{
		history.OnIDs, oracleFor(models.IDs{}),
		[]scriptStep{step(history.Generate), step(history.Generate), onSecondClient(step(history.Generate))},
	},
	{history.OnBank, emptyBank, []scriptStep{
		step(history.Read), step(history.Transfer, history.Movement{From: "0", To: "1", Amount: 3}.Value()),
		step(history.Read),
		step(history.Transfer, history.Movement{From: "1", To: "2", Amount: 1}.Value()), step(history.Read),
	}},
}

// readBackStep returns an operation that reads the object, for checking that its data has survived a restart.
// It reuses one of the steps of s: a read if there is one, or else a poll or a dequeue. It returns the zero
// step if s has none of these.
func (s script) readBackStep() scriptStep {
	for _, f := range []history.Func{history.Read, history.Poll, history.Dequeue} {
		for _, step := range s.steps {
			if step.F == f {
				return step
			}
		}
	}
	return scriptStep{}
}
