package models

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// This file holds the Begin method of each model: what --initial may say of its objects, and the steps
// that lead there. A Bank's stands in bank.go.

// step is one request, by which something is put into an object.
func step(f history.Func, v history.Value) history.Op {
	return history.Op{In: history.Input{F: f, Value: v}}
}

// given is one request, by which something is got from an object.
func given(f history.Func, v history.Value) history.Op {
	return history.Op{In: history.Input{F: f}, Out: history.Output{Value: v}}
}

// eachOf returns a step for each element of a list; refusal is the error where v is none.
func eachOf(v history.Value, refusal string, toStep func(history.Func, history.Value) history.Op, f history.Func) ([]history.Op, error) {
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

// presenceOf says how something came to be in an object: as told, or it always was.
func presenceOf(op history.Op, told string) string {
	if model.IsStep(op) {
		return "was there from the beginning"
	}
	return told
}

// holding returns the steps of a cell that begins with any value.
func holding(v history.Value) ([]history.Op, error) { return oneStep(history.Write, v) }

// oneStep returns the step that puts v into an object, or none if v is Absent.
func oneStep(f history.Func, v history.Value) ([]history.Op, error) {
	if v == history.Absent {
		return nil, nil
	}
	return []history.Op{step(f, v)}, nil
}

// Begin takes any value, such as 17.
func (Register) Begin(v history.Value, _ []history.Op) ([]history.Op, error) { return holding(v) }

// Begin takes any value, such as "a".
func (KV) Begin(v history.Value, _ []history.Op) ([]history.Op, error) { return holding(v) }

// Begin takes any value, whose revision is not known.
func (VersionedRegister) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return holding(v)
}

// Begin takes any value, whose revision is not known.
func (WatchedRegister) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return holding(v)
}

// Begin takes an object with the values of some keys, such as {"x": 1, "y": [2, 3]}, or one value
// with which all keys begin.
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
			for _, part := range m.micros(&ops[i]) {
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

// Begin takes "held" or "free".
func (Mutex) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	switch v {
	case history.Absent, `"free"`:
		return nil, nil
	case `"held"`:
		return []history.Op{step(history.Acquire, history.Absent)}, nil
	default:
		return nil, errors.New(`a mutex begins "free" or "held", such as '"held"'`)
	}
}

// Begin takes the name of who holds the mutex.
func (OwnedMutex) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return oneStep(history.Acquire, v)
}

// Begin takes the last token that was given back, or {"held": token}.
func (FencedLock) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	if v == history.Absent {
		return nil, nil
	}
	held := false
	for name, token := range v.Entries() {
		held, v = name == `"held"`, token
	}
	if n, ok := whole(v, math.MaxInt64); !ok || n < 1 {
		return nil, errors.New(`a lock with tokens begins free after its last token, such as 33, or held with it, such as '{"held":33}'`)
	}
	steps := []history.Op{given(history.Acquire, v)}
	if !held {
		steps = append(steps, step(history.Release, v))
	}
	return steps, nil
}

// Begin takes the same values as a FencedLock's.
func (Lease) Begin(v history.Value, ops []history.Op) ([]history.Op, error) {
	return FencedLock{}.Begin(v, ops)
}

// Begin takes the number of permits.
func (m Semaphore) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	if v != history.Absent && m.Admit(history.Input{F: history.Write, Value: v}) != nil {
		return nil, fmt.Errorf("a semaphore begins with 1 to %d permits, such as 3", int64(permitsMax))
	}
	return holding(v)
}

// Begin takes the list of the elements.
func (Set) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return eachOf(v, "a set begins with the list of its elements, such as '[1,2]'", step, history.Add)
}

// Begin takes a whole number.
func (Counter) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	if _, ok := whole(v, startMax); !ok && v != history.Absent {
		return nil, fmt.Errorf("a counter begins with a whole number from -%d to %d, such as 100", int64(startMax), int64(startMax))
	}
	return oneStep(history.Add, v)
}

// startMax bounds the numbers with which something begins, so that no history makes them overflow.
const startMax = 1_000_000_000_000_000

// Begin takes the list of the elements, the oldest one first.
func (FIFOQueue) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return eachOf(v, "a queue begins with the list of its elements, the oldest first, such as '[1,2]'", step, history.Enqueue)
}

// Begin takes the list of the elements.
func (UnorderedQueue) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return eachOf(v, "a queue begins with the list of its elements, such as '[1,2]'", step, history.Enqueue)
}

// Begin takes a list of whole numbers.
func (m PriorityQueue) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	const refusal = "a priority queue begins with a list of whole numbers, such as '[1,2]'"
	steps, err := eachOf(v, refusal, step, history.Enqueue)
	if slices.ContainsFunc(steps, func(op history.Op) bool { return m.Admit(op.In) != nil }) {
		err = errors.New(refusal)
	}
	return steps, err
}

// Begin takes the list of the elements in the order in which they came: the last one is on top.
func (Stack) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return eachOf(v, "a stack begins with the list of its elements, the top one last, such as '[1,2]'", step, history.Push)
}

// Begin takes the list of the entries.
func (Log) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return eachOf(v, "a log begins with the list of its entries, such as '[1,2]'", step, history.Append)
}

// Begin takes the list.
func (List) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return eachOf(v, "a list begins with a list, such as '[1,2]'", step, history.Append)
}

// Begin takes the list of the names that were given before.
func (IDs) Begin(v history.Value, _ []history.Op) ([]history.Op, error) {
	return eachOf(v, "a source of names begins with the list of those that it gave before, such as '[1,2]'", given, history.Generate)
}
