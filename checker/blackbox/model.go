package blackbox

import (
	"context"
	"errors"
	"hash/maphash"
	"reflect"
	"unsafe"

	"github.com/anishathalye/porcupine"
)

// Model is a Porcupine model with optional hints. Each hint is a predicate on an operation's input
// and output, and may be nil.
type Model struct {
	porcupine.Model
	// ReadOnly selects operations that never change the state.
	ReadOnly func(input, output any) bool
	// Overwrites selects operations such as a plain write. Such an operation is allowed in every state, and its
	// resulting state does not depend on the previous state.
	Overwrites func(input, output any) bool
}

// ErrWrongHint means that a step of the model contradicted a hint. Checks return it wrapped in an error that describes
// the step.
var ErrWrongHint = errors.New("wrong hint")

// validate returns an error if a required function is missing.
func (m *Model) validate() error {
	if m.Init == nil || m.Step == nil && m.StepContext == nil {
		return errors.New("the model needs Init, and Step or StepContext")
	}
	return nil
}

// hintFor reports what the model's hints say about op: that it only reads, that it overwrites the state, or
// nothing.
func (m *Model) hintFor(op *porcupine.Operation) hint {
	switch {
	case m.ReadOnly != nil && m.ReadOnly(op.Input, op.Output):
		return readOnlyHint
	case m.Overwrites != nil && m.Overwrites(op.Input, op.Output):
		return overwritesHint
	default:
		return noHint
	}
}

// apply runs an operation on a state. If ctx has ended, ok may be false because the step was cancelled,
// even though the model allows the operation.
func (m *Model) apply(ctx context.Context, state any, op *porcupine.Operation) (ok bool, next any) {
	if m.StepContext == nil {
		return m.Step(state, op.Input, op.Output)
	}
	ok, next = m.StepContext(ctx, state, op.Input, op.Output)
	return ok && ctx.Err() == nil, next
}

// step is apply for a state on which other operations run too; see withoutSpareCapacity.
func (m *Model) step(ctx context.Context, state any, op *porcupine.Operation) (ok bool, next any) {
	return m.apply(ctx, withoutSpareCapacity(state), op)
}

// replay applies the operations of an order to a new initial state, with nothing but the model's Init and Step. It
// returns how many it applied, and the state after those. It stops early if the model refuses an operation, if ctx
// ends, or if accept returns false for a legal step. accept may be nil, and may see a step twice.
func (m *Model) replay(
	ctx context.Context, ops []porcupine.Operation, order []int32, accept func(op int32, before, after any) bool,
) (legal int, state any) {
	var appends appendGuard
	legal, state = m.replayGuarded(ctx, &appends, ops, order, accept)
	if legal < len(order) && appends.appendedInPlace && ctx.Err() == nil {
		return m.replayGuarded(ctx, &appendGuard{alwaysClips: true}, ops, order, accept)
	}
	return legal, state
}

// replayGuarded is one attempt of [Model.replay].
func (m *Model) replayGuarded(
	ctx context.Context, appends *appendGuard, ops []porcupine.Operation, order []int32,
	accept func(op int32, before, after any) bool,
) (legal int, state any) {
	state = m.Init()
	for i, op := range order {
		state = appends.protect(state, true)
		ok, next := m.apply(ctx, state, &ops[op])
		appends.observe(state, ok, next)
		if !ok || ctx.Err() != nil || accept != nil && !accept(op, state, next) {
			return i, state
		}
		state = next
	}
	return len(order), state
}

// refusingOnPanic returns a copy of m that treats a step as illegal if m panics on it.
func (m *Model) refusingOnPanic() *Model {
	tolerant := *m
	tolerant.StepContext = func(ctx context.Context, state, input, output any) (bool, any) {
		defer func() { _ = recover() }()
		return m.apply(ctx, state, &porcupine.Operation{Input: input, Output: output})
	}
	return &tolerant
}

// equal reports whether two states are equal. Without Model.Equal it uses ==, or reflect.DeepEqual
// for states such as slices, on which == would panic.
func (m *Model) equal(a, b any) bool {
	if sameBits(a, b) {
		return true
	}
	if m.Equal != nil {
		return m.callEqual(a, b)
	}
	switch a.(type) {
	case nil, int, int64, uint64, string, bool:
		return a == b
	}
	if equal, ok := compare(a, b); ok {
		return equal
	}
	return reflect.DeepEqual(a, b)
}

// callEqual calls m.Equal, and returns false if that panics. Treating equal states as different is safe: it
// only makes the search repeat some work.
//
// A model written for Porcupine can panic on its initial state, which is often nil. Porcupine never passes
// that state to Equal, Hash or DescribeState, but we do.
func (m *Model) callEqual(a, b any) bool {
	defer func() { _ = recover() }()
	return m.Equal(a, b)
}

// identical reports whether a and b have the same type and the same data pointer, which implies that they are
// equal. A read usually returns the state that it was given. identical recognizes that case in constant time,
// however large the state is.
func identical(a, b any) bool {
	return *(*[2]unsafe.Pointer)(unsafe.Pointer(&a)) == *(*[2]unsafe.Pointer)(unsafe.Pointer(&b))
}

// sameBits is like identical, but also recognizes a shallow copy. A read that returns its state after a type assertion
// makes one, if that state is a slice or a struct.
func sameBits(a, b any) bool {
	x, y := (*[2]unsafe.Pointer)(unsafe.Pointer(&a)), (*[2]unsafe.Pointer)(unsafe.Pointer(&b))
	if x[0] != y[0] || x[1] == y[1] {
		return *x == *y
	}
	// An interface may hold a value of one word in place of a pointer to it.
	size := reflect.TypeOf(a).Size()
	return size > unsafe.Sizeof(x[1]) && unsafe.String((*byte)(x[1]), size) == unsafe.String((*byte)(y[1]), size)
}

// compare returns a == b, with ok set to false if the values are not comparable. A comparable type can still
// hide a slice in an interface field, which makes == panic. compare recovers from that panic, because that is
// far cheaper in the usual case than inspecting the values by reflection.
func compare(a, b any) (equal, ok bool) {
	if !reflect.TypeOf(a).Comparable() {
		return false, false
	}
	defer func() { _ = recover() }() // an interface field may still hold a slice
	return a == b, true
}

var hashSeed = maphash.MakeSeed()

// hash returns a hash that equal states share. It is constant if the model defines Equal without
// Hash, or if the state is not comparable.
func (m *Model) hash(state any) uint64 {
	if m.Equal == nil {
		switch s := state.(type) {
		case int:
			return uint64(s)
		case string:
			return maphash.String(hashSeed, s)
		}
	}
	switch {
	case m.Hash != nil:
		return m.callHash(state)
	case m.Equal != nil || state == nil || !reflect.TypeOf(state).Comparable():
		return 0
	default:
		return hashComparable(state)
	}
}

func (m *Model) callHash(state any) uint64 {
	defer func() { _ = recover() }() // Hash may panic on the initial state; the hash is then 0
	return m.Hash(state)
}

func hashComparable(state any) uint64 {
	defer func() { _ = recover() }() // an interface field may hold a slice; the hash is then 0
	return maphash.Comparable(hashSeed, state)
}

// isPlain reports whether == is a safe test of equality for v. It is safe if it cannot panic, and if values
// that are == are interchangeable for every model. Floats are not plain: 0 == -0, but a model could tell them
// apart.
func isPlain(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Interface:
		return isPlain(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if !isPlain(v.Field(i)) {
				return false
			}
		}
		return true
	case reflect.Array:
		for i := range v.Len() {
			if !isPlain(v.Index(i)) {
				return false
			}
		}
		return v.Type().Comparable()
	case reflect.Slice, reflect.Map, reflect.Func,
		reflect.Float32, reflect.Float64, reflect.Complex64, reflect.Complex128:
		return false
	default:
		return true
	}
}
