package history

import (
	"maps"
	"slices"
)

// Func is the kind of an operation, such as Read or Write. This package calls it the operation's function, after
// Jepsen's field :f. The model of an object defines what each function does to that object.
type Func string

// The supported functions. The strings appear in stored histories, so they must not change. A new function
// also needs an entry in the signatures table.
const (
	Read    Func = "read"    // a register, or all of a set, a counter, a list or a bank
	Write   Func = "write"   // a value into a register
	CAS     Func = "cas"     // compare-and-set
	Delete  Func = "delete"  // a register's value
	Append  Func = "append"  // to a string, a list or a log; a log returns the offset
	Txn     Func = "txn"     // several operations on several keys, atomically; see Micro
	Acquire Func = "acquire" // a lock, optionally naming the owner; a fenced lock returns a token
	Release Func = "release" // a lock, optionally naming the token or the owner
	Add     Func = "add"     // an element to a set, or a number to a counter
	Enqueue Func = "enqueue" // an element
	Dequeue Func = "dequeue" // an element, or nothing because the queue is empty
	Drain   Func = "drain"   // all elements of a queue, atomically
	Push    Func = "push"    // an element onto a stack
	Pop     Func = "pop"     // the element on top, or nothing because the stack is empty
	Poll    Func = "poll"    // the entries of a log from an offset on
	Watch   Func = "watch"   // the changes after a revision, each as [revision, value]; see Versions
	Follow  Func = "follow"  // the next changes that a lasting watch delivers; see Cursor and Changes
	Batch   Func = "batch"   // writes and deletes of several keys, at one revision
	Range   Func = "range"   // the keys with a prefix as they were at a revision, in the form of Changes

	Generate Func = "generate" // a unique ID
	Transfer Func = "transfer" // an amount from one account of a bank to another
)

// IsRead reports whether f is a read-only function: Read, Poll, Watch, Follow or Range.
func (f Func) IsRead() bool { return f == Read || f == Poll || f == Watch || f == Follow || f == Range }

// SpansKeys reports whether f is Follow, Batch or Range. The key of such an operation names no object. It is a prefix of
// all the keys that the operation touches.
func (f Func) SpansKeys() bool { return f == Follow || f == Batch || f == Range }

// RequiresResult reports whether a successful operation of this kind must have a result, even if that is null. It is true
// for a read. It is false for a write, which returns nothing, and for an append, whose result is optional.
func (f Func) RequiresResult() bool { return signatures[f].resultRequired }

// valueForm is the expected type of an argument or a result.
//
// The order of the constants matters: only scalars and null may come before formList.
// Assembler.checkRepeatedRequest relies on this to decide which values it can compare without parsing.
type valueForm uint8

const (
	formNone     valueForm = iota // null, or no value at all
	formScalar                    // a number, a string or a boolean
	formOptional                  // a scalar or null
	formList
	formAny         // a scalar, a list, a map or null
	formPair        // [expected, new], of a compare-and-set
	formTransaction // the list of a transaction's operations
)

// signature describes what one kind of operation, such as a read or an append, takes and returns.
type signature struct {
	request, result valueForm // the types of the argument and of the result
	// separateResult is set if an ok event has the result in its field "result", and repeats the argument in
	// "value". Otherwise the result is in "value".
	separateResult bool
	resultRequired bool // an ok event must include the result, even if it is null
}

// signatures holds the signature of every supported function. A function is supported exactly if it has an entry here.
var signatures = map[Func]signature{
	Read:    {result: formAny, resultRequired: true},
	Write:   {request: formScalar},
	CAS:     {request: formPair},
	Delete:  {},
	Append:  {request: formScalar, result: formOptional, separateResult: true},
	Txn:     {request: formTransaction, result: formTransaction, resultRequired: true},
	Acquire: {request: formOptional, result: formOptional},
	Release: {request: formOptional},
	Add:     {request: formScalar},
	Enqueue: {request: formScalar},
	Dequeue: {result: formOptional, resultRequired: true},
	Drain:   {result: formList, resultRequired: true},
	Push:    {request: formScalar},
	Pop:     {result: formOptional, resultRequired: true},
	Poll:    {request: formScalar, result: formList, separateResult: true, resultRequired: true},
	Watch:   {request: formScalar, result: formList, separateResult: true, resultRequired: true},
	Follow:  {request: formList, result: formList, separateResult: true, resultRequired: true},
	Batch:   {request: formList},
	Range:   {request: formList, result: formAny, separateResult: true, resultRequired: true},

	Generate: {result: formAny, resultRequired: true},
	Transfer: {request: formAny},
}

// Funcs returns all supported functions in alphabetical order.
func Funcs() []Func { return slices.Sorted(maps.Keys(signatures)) }

// TakesArgument reports whether a request of this kind has an argument, as a write has its value. A read has none.
func (f Func) TakesArgument() bool { return signatures[f].request != formNone }

// Answers reports whether operations of this kind return a result, and where an ok event stores it. If isSeparate
// is true, as for an append, the result is in Event.Result. Otherwise, as for a read, it is in Event.Value.
func (f Func) Answers() (hasResult, isSeparate bool) {
	s := signatures[f]
	return s.result != formNone, s.separateResult
}

// Object is the data type that is stored at a key. The system under test needs to know the type to interpret a
// function. For example, Add means one thing for a set and another for a counter.
type Object string

// The object types that a workload can use.
const (
	OnRegister   Object = "register"
	OnSet        Object = "set"
	OnCounter    Object = "counter"
	OnQueue      Object = "queue"
	OnLog        Object = "log"
	OnList       Object = "list"
	OnText       Object = "text"
	OnLock       Object = "lock"
	OnFencedLock Object = "fenced-lock"
	OnLease      Object = "lease" // a fenced lock that expires
	OnStore      Object = "store" // several keys in one transaction
	OnIDs        Object = "ids"   // unique IDs
	OnBank       Object = "bank"  // accounts between which money is moved
)

// Objects returns all object types.
func Objects() []Object {
	return []Object{OnRegister, OnSet, OnCounter, OnQueue, OnLog, OnList, OnText, OnLock, OnFencedLock, OnLease,
		OnStore, OnIDs, OnBank}
}
