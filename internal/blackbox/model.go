package blackbox

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"reflect"
	"strconv"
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

// step applies an operation to a state. If ctx has ended, `ok` may be false because the step was cancelled,
// even though the model allows the operation.
func (m *Model) step(ctx context.Context, state any, op *porcupine.Operation) (ok bool, next any) {
	state = withoutSpareCapacity(state)
	if m.StepContext == nil {
		return m.Step(state, op.Input, op.Output)
	}
	ok, next = m.StepContext(ctx, state, op.Input, op.Output)
	return ok && ctx.Err() == nil, next
}

// refusingOnPanic returns a copy of m that treats a step as illegal if m panics on it.
func (m *Model) refusingOnPanic() *Model {
	tolerant := *m
	tolerant.StepContext = func(ctx context.Context, state, input, output any) (bool, any) {
		defer func() { _ = recover() }()
		return m.step(ctx, state, &porcupine.Operation{Input: input, Output: output})
	}
	return &tolerant
}

// equal reports whether two states are equal. Without Model.Equal it uses ==, or reflect.DeepEqual
// for states such as slices, on which == would panic.
func (m *Model) equal(a, b any) bool {
	if identical(a, b) {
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

// OperationText describes an operation. It uses the model's DescribeOperation if that is set, and otherwise
// prints the input and the output. It appends a description of the operation's metadata, if there is any.
func (m *Model) OperationText(op porcupine.Operation) string {
	var text, metadata string
	if m.DescribeOperation != nil {
		text = m.DescribeOperation(op.Input, op.Output)
	} else {
		text = fmt.Sprintf("%+v -> %+v", op.Input, op.Output)
	}
	switch {
	case op.Metadata == nil:
	case m.DescribeOperationMetadata != nil:
		metadata = m.DescribeOperationMetadata(op.Metadata)
	default:
		metadata = fmt.Sprint(op.Metadata)
	}
	if metadata == "" {
		return text
	}
	return text + " (" + metadata + ")"
}

// StateText describes a state. It uses the model's DescribeState if that is set and does not panic.
func (m *Model) StateText(state any) (text string) {
	if m.DescribeState == nil {
		return defaultStateText(state)
	}
	defer func() {
		if recover() != nil { // DescribeState may not expect the initial state
			text = defaultStateText(state)
		}
	}()
	return m.DescribeState(state)
}

// defaultStateText formats a state of any type. It quotes a string, so that an empty one remains visible.
func defaultStateText(state any) string {
	if s, ok := state.(string); ok {
		return strconv.Quote(s)
	}
	return fmt.Sprintf("%+v", state)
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
