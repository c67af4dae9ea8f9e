package models

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file holds the Begin methods of all models except Bank. Each method validates the value of the --initial flag,
// and returns the setup steps (synthetic operations) that put the object into that initial state.

// setupStep returns a synthetic operation that helps to set up an object's initial state. The operation calls
// the function f with the argument v.
func setupStep(f history.Func, v history.Value) history.Op {
	return history.Op{In: history.Input{F: f, Value: v}}
}

// setupStepWithResult is like setupStep, but v is the operation's result instead of its argument.
func setupStepWithResult(f history.Func, v history.Value) history.Op {
	return history.Op{In: history.Input{F: f}, Out: history.Output{Value: v}}
}

// stepPerElement returns the setup steps that fill a collection with the elements of the list v. There is one
// step for each element, built by toStep(f, element).
//
// If v is neither a list nor Absent, or contains null, stepPerElement returns an error with the message
// refusal.
func stepPerElement(
	v history.Value, refusal string, toStep func(history.Func, history.Value) history.Op, f history.Func,
) ([]history.Op, error) {
	if v != history.Absent && !v.IsList() {
		return nil, errors.New(refusal)
	}
	var steps []history.Op
	for element := range v.Elements() {
		if element == history.Absent {
			return nil, fmt.Errorf("null is not an element: %s", refusal)
		}
		steps = append(steps, toStep(f, element))
	}
	return steps, nil
}

// initialWrite returns a setup step that writes the initial value v. If v is Absent, no step is needed.
func initialWrite(v history.Value) ([]history.Op, error) { return optionalStep(history.Write, v) }

// optionalStep returns a list of one setup step, which calls f with the argument v. If v is Absent, the list
// is empty.
func optionalStep(f history.Func, v history.Value) ([]history.Op, error) {
	if v == history.Absent {
		return nil, nil
	}
	return []history.Op{setupStep(f, v)}, nil
}

// Begin returns the operations that give the register the initial value v. Any value is allowed, such as 17.
func (Register) Begin(v history.Value, _ []history.Op) ([]history.Op, error) { return initialWrite(v) }

// Begin returns the operations that give the key the initial value v. Any value is allowed, such as "a".
func (KV) Begin(v history.Value, _ []history.Op) ([]history.Op, error) { return initialWrite(v) }

// Begin returns the operations that give the register the initial value v, at an unknown revision.
func (VersionedRegister) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return initialWrite(v)
}

// Begin returns the operations that give the register the initial value v, at an unknown revision.
func (WatchedRegister) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return initialWrite(v)
}

// Begin returns the operations that give the keys their initial values. v is a map of values by key, such as
// {"x": 1, "y": [2, 3]}. If v is not a map, every key starts with the value v.
func (m Store) Begin(v history.Value, ops []history.Op) ([]history.Op, error) {
	var first []history.Micro
	begins := func(key string, v history.Value) {
		if !v.IsList() {
			first = append(first, history.Micro{F: history.Write, Key: key, Value: v})
		}
		for element := range v.Elements() {
			first = append(first, history.Micro{F: history.Append, Key: key, Value: element})
		}
	}
	switch {
	case v == history.Absent:
		return nil, nil
	case v.IsMap():
		for key, value := range v.Entries() {
			begins(history.KeyOf(key), value)
		}
	default:
		met := map[string]bool{}
		for i := range ops {
			for _, part := range m.cache.Micros(&ops[i]) {
				if !met[part.Key] {
					met[part.Key] = true
					begins(part.Key, v)
				}
			}
		}
	}
	all := history.Transaction(first...)
	return []history.Op{{In: history.Input{F: history.Txn, Value: all}, Out: history.Output{Value: all}}}, nil
}

// Begin returns the operations that put the mutex into the initial state v, which is "held" or "free".
func (Mutex) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	switch v {
	case history.Absent, `"free"`:
		return nil, nil
	case `"held"`:
		return []history.Op{setupStep(history.Acquire, history.Absent)}, nil
	default:
		return nil, errors.New(`a mutex begins "free" or "held", such as '"held"'`)
	}
}

// Begin returns the operations that make the mutex start out held by the owner named v. If v is Absent, the
// mutex starts free.
func (OwnedMutex) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return optionalStep(history.Acquire, v)
}

// Begin returns the operations that put the lock into the initial state v. A number, such as 33, describes a
// free lock whose last token was that number. The map {"held": 33} describes a lock that is held with that
// token.
func (FencedLock) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	if v == history.Absent {
		return nil, nil
	}
	held := false
	for name, token := range v.Entries() {
		held, v = name == `"held"`, token
	}
	if n, ok := inspect.ParseInt(v, math.MaxInt64); !ok || n < 1 {
		return nil, errors.New(`a lock with tokens begins free after its last token, such as 33, ` +
			`or held with it, such as '{"held":33}'`)
	}
	steps := []history.Op{setupStepWithResult(history.Acquire, v)}
	if !held {
		steps = append(steps, setupStep(history.Release, v))
	}
	return steps, nil
}

// Begin returns the operations that put the lease into the initial state v, which has the same forms as for
// FencedLock.Begin.
func (Lease) Begin(v history.Value, ops []history.Op) ([]history.Op, error) {
	return FencedLock{}.Begin(v, ops)
}

// Begin returns the operations that make the semaphore start with v permits.
func (s Semaphore) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	if v != history.Absent && s.Admit(history.Input{F: history.Write, Value: v}) != nil {
		return nil, fmt.Errorf("a semaphore begins with 1 to %d permits, such as 3", int64(permitsMax))
	}
	return initialWrite(v)
}

// Begin returns the operations that make the set start with the elements of the list v.
func (Set) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return stepPerElement(v, "a set begins with the list of its elements, such as '[1,2]'", setupStep, history.Add)
}

// Begin returns the operations that give the counter the initial value v, an integer within ±10¹⁵.
func (Counter) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	if _, ok := inspect.ParseInt(v, initialMax); !ok && v != history.Absent {
		return nil, fmt.Errorf("a counter begins with a whole number from -%d to %d, such as 100",
			int64(initialMax), int64(initialMax))
	}
	return optionalStep(history.Add, v)
}

// initialMax bounds initial counter values and balances, to prevent overflow.
const initialMax = 1_000_000_000_000_000

// Begin returns the operations that make the queue start with the elements of the list v, oldest first.
func (FIFOQueue) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return stepPerElement(v, "a queue begins with the list of its elements, the oldest first, such as '[1,2]'",
		setupStep, history.Enqueue)
}

// Begin returns the operations that make the queue start with the elements of the list v.
func (UnorderedQueue) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return stepPerElement(v, "a queue begins with the list of its elements, such as '[1,2]'", setupStep,
		history.Enqueue)
}

// Begin returns the operations that make the queue start with the integers in the list v.
func (q PriorityQueue) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	const refusal = "a priority queue begins with a list of whole numbers, such as '[1,2]'"
	steps, err := stepPerElement(v, refusal, setupStep, history.Enqueue)
	if slices.ContainsFunc(steps, func(op history.Op) bool { return q.Admit(op.In) != nil }) {
		err = errors.New(refusal)
	}
	return steps, err
}

// Begin returns the operations that make the stack start with the elements of the list v, from bottom to top.
func (Stack) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return stepPerElement(v, "a stack begins with the list of its elements, the top one last, such as '[1,2]'",
		setupStep, history.Push)
}

// Begin returns the operations that make the log start with the entries in the list v.
func (Log) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return stepPerElement(v, "a log begins with the list of its entries, such as '[1,2]'", setupStep, history.Append)
}

// Begin returns the operations that give the list the initial contents v.
func (List) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return stepPerElement(v, "a list begins with a list, such as '[1,2]'", setupStep, history.Append)
}

// Begin returns the operations that mark the IDs in the list v as issued before the history began.
func (IDs) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return stepPerElement(v, "a source of names begins with the list of those that it gave before, such as '[1,2]'",
		setupStepWithResult, history.Generate)
}
