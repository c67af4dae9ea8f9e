package blackbox

import (
	"reflect"
	"slices"
)

// withoutSpareCapacity returns a state whose slices have no spare capacity, so that an append in the model's
// Step function must copy. The search calls Step many times on the same state. With spare capacity, two
// appends would write to the same array element, and the second would corrupt the result of the first.
//
// It covers a state that is a slice, the fields of a struct, and the elements of a []any, which is the state
// of a nondeterministic model. It does not follow pointers or look into maps.
func withoutSpareCapacity(state any) any {
	if isScalar(state) {
		return state
	}
	return trimState(state)
}

// isScalar reports whether a state has one of the usual types that need no reflection.
func isScalar(state any) bool {
	switch state.(type) {
	case int, int64, string:
		return true
	}
	return false
}

func isNumber(state any) bool {
	v := reflect.ValueOf(state)
	return v.CanInt() || v.CanUint()
}

func trimState(state any) any {
	states, _ := state.([]any)
	if !slices.ContainsFunc(states, needsTrimming) {
		return trimCapacity(state)
	}
	trimmed := make([]any, len(states))
	for i := range states {
		trimmed[i] = trimCapacity(states[i])
	}
	return trimmed
}

func needsTrimming(state any) bool { return hasSpareCapacity(reflect.ValueOf(state)) }

// trimCapacity reduces the capacity of a slice to its length, as slices.Clip does, so that appending to it
// makes a copy. Given a struct, it returns a copy in which that is done to each slice field. A value without
// spare capacity is returned as it is.
func trimCapacity(state any) any {
	v := reflect.ValueOf(state)
	if !hasSpareCapacity(v) {
		return state
	}
	if v.Kind() == reflect.Slice {
		return v.Slice3(0, v.Len(), v.Len()).Interface()
	}
	trimmed := reflect.New(v.Type()).Elem()
	trimmed.Set(v)
	trimFieldCapacities(trimmed)
	return trimmed.Interface()
}

func hasSpareCapacity(v reflect.Value) bool {
	return containsSlice(v, func(slice reflect.Value) bool { return slice.Len() < slice.Cap() })
}

// containsSlice reports whether v is a slice that matches, or a struct that holds one.
func containsSlice(v reflect.Value, matches func(slice reflect.Value) bool) bool {
	if v.Kind() == reflect.Slice {
		return matches(v)
	}
	if v.Kind() != reflect.Struct || v.Type().Comparable() { // a comparable struct has no field that is a slice
		return false
	}
	for i := range v.NumField() {
		if containsSlice(v.Field(i), matches) {
			return true
		}
	}
	return false
}

// trimFieldCapacities reduces the capacity of each slice in the struct v to its length, including slices in
// nested structs. It modifies v, which must be addressable.
func trimFieldCapacities(v reflect.Value) {
	for i := range v.NumField() {
		switch field := v.Field(i); field.Kind() {
		case reflect.Struct:
			trimFieldCapacities(field)
		case reflect.Slice: // NewAt makes an unexported field settable
			reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem().SetCap(field.Len())
		}
	}
}

// An appendGuard decides when a search can do without withoutSpareCapacity.
//
// Many models append to a slice of their state without copying it. Allowing that for the first extension of a prefix
// saves a copy of the whole state. It is harmless as long as slices only grow, and no two share their spare capacity.
// The guard cannot see the latter: two prefixes may both have an input's slice as their state. So a failure proves
// nothing once appendedInPlace is set, and must be confirmed with alwaysClips.
type appendGuard struct {
	alwaysClips     bool // also set once a step has shortened a slice of the state
	appendedInPlace bool // whether a step has returned a state that uses the spare capacity of the previous one

	sliceless reflect.Type // a type of state that is known to hold no slice
}

// protect returns the state to pass to Step. isFirst says that the prefix has not been extended before.
func (g *appendGuard) protect(state any, isFirst bool) any {
	if _, isSet := state.([]any); isSet { // the possible states of a nondeterministic model often share an array
		g.alwaysClips = true
	}
	if isFirst && !g.alwaysClips {
		return state
	}
	return withoutSpareCapacity(state)
}

// observe must be called after each step, with the state that protect returned and the step's result.
func (g *appendGuard) observe(state any, ok bool, next any) {
	if !ok || g.alwaysClips || identical(state, next) || reflect.TypeOf(next) == g.sliceless {
		return
	}
	before, after := reflect.ValueOf(state), reflect.ValueOf(next)
	if !containsSlice(after, func(reflect.Value) bool { return true }) {
		g.sliceless = reflect.TypeOf(next)
		return
	}
	g.alwaysClips = isShortened(before, after)
	g.appendedInPlace = g.appendedInPlace || usesSpareCapacity(before, after)
}

// usesSpareCapacity reports whether a slice of the state "after" ends in the spare capacity of a slice of "before".
func usesSpareCapacity(before, after reflect.Value) bool {
	return containsSlice(before, func(b reflect.Value) bool {
		return b.Len() < b.Cap() && containsSlice(after, func(a reflect.Value) bool {
			end := addressAt(a, a.Len())
			return addressAt(b, b.Len()) < end && end <= addressAt(b, b.Cap())
		})
	})
}

func addressAt(slice reflect.Value, i int) uintptr {
	return slice.Pointer() + uintptr(i)*slice.Type().Elem().Size()
}

// isShortened reports whether a slice is shorter in the state "after" than in the state "before".
func isShortened(before, after reflect.Value) bool {
	switch kind := after.Kind(); {
	case kind != reflect.Slice && kind != reflect.Struct, !before.IsValid(), before.Type() != after.Type():
		return false
	case kind == reflect.Slice:
		return after.Len() < before.Len()
	case after.Type().Comparable():
		return false
	}
	for i := range after.NumField() {
		if isShortened(before.Field(i), after.Field(i)) {
			return true
		}
	}
	return false
}
