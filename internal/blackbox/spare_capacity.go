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
	switch states := state.(type) {
	case int, int64, string: // the usual states need no reflection
		return state
	case []any:
		if slices.ContainsFunc(states, needsTrimming) {
			trimmed := make([]any, len(states))
			for i := range states {
				trimmed[i] = trimCapacity(states[i])
			}
			return trimmed
		}
	}
	return trimCapacity(state)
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
	if v.Kind() == reflect.Slice {
		return v.Len() < v.Cap()
	}
	if v.Kind() != reflect.Struct || v.Type().Comparable() { // a comparable struct has no field that is a slice
		return false
	}
	for i := range v.NumField() {
		if hasSpareCapacity(v.Field(i)) {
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
