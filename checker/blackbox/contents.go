package blackbox

import (
	"hash/maphash"
	"maps"
	"math"
	"reflect"
	"unsafe"
)

// This file compares and hashes states by their contents, without the help of the model.

// depthMax is how many references deepEqual follows in a row before it suspects a cycle.
const depthMax = 12

// deepEqual is like reflect.DeepEqual, but much faster on states that are copies of one another. Values with the
// same bits are equal, even if they are NaNs or functions in a slice.
func deepEqual(a, b any) bool {
	if identical(a, b) {
		return true
	}
	var w deepWalk
	return w.equal(reflect.ValueOf(a), reflect.ValueOf(b), 0) || w.tooDeep && reflect.DeepEqual(a, b)
}

type deepWalk struct{ tooDeep bool }

func (w *deepWalk) equal(a, b reflect.Value, depth int) bool {
	if !a.IsValid() || !b.IsValid() || a.Type() != b.Type() {
		return !a.IsValid() && !b.IsValid()
	}
	if depth > depthMax {
		w.tooDeep = true
		return false
	}
	switch a.Kind() {
	case reflect.Struct:
		for i := range a.NumField() {
			if !w.equal(a.Field(i), b.Field(i), depth) {
				return false
			}
		}
		return true
	case reflect.Array:
		return w.equalElements(a, b, depth)
	case reflect.Slice:
		sameShape := a.Len() == b.Len() && a.IsNil() == b.IsNil()
		return sameShape && (sliceBytes(a) == sliceBytes(b) || w.equalElements(a, b, depth+1))
	case reflect.Map:
		sameShape := a.Len() == b.Len() && a.IsNil() == b.IsNil()
		return sameShape && (a.UnsafePointer() == b.UnsafePointer() || w.equalMaps(exported(a), exported(b), depth+1))
	case reflect.Pointer:
		return a.UnsafePointer() == b.UnsafePointer() || w.equal(a.Elem(), b.Elem(), depth+1)
	case reflect.Interface:
		return w.equal(a.Elem(), b.Elem(), depth)
	case reflect.Func:
		return a.IsNil() && b.IsNil()
	case reflect.Float32, reflect.Float64:
		return math.Float64bits(a.Float()) == math.Float64bits(b.Float())
	default:
		return a.Equal(b)
	}
}

func (w *deepWalk) equalElements(a, b reflect.Value, depth int) bool {
	for i := range a.Len() {
		if !w.equal(a.Index(i), b.Index(i), depth) {
			return false
		}
	}
	return true
}

func (w *deepWalk) equalMaps(a, b reflect.Value, depth int) bool {
	switch m := a.Interface().(type) { // the most common maps need no reflection
	case map[string]string:
		return maps.Equal(m, b.Interface().(map[string]string))
	case map[string]int:
		return maps.Equal(m, b.Interface().(map[string]int))
	case map[string]int64:
		return maps.Equal(m, b.Interface().(map[string]int64))
	case map[int]int:
		return maps.Equal(m, b.Interface().(map[int]int))
	}
	key, value := reflect.New(a.Type().Key()).Elem(), reflect.New(a.Type().Elem()).Elem()
	for entry := a.MapRange(); entry.Next(); {
		key.SetIterKey(entry)
		value.SetIterValue(entry)
		if !w.equal(value, b.MapIndex(key), depth) {
			return false
		}
	}
	return true
}

// sliceBytes returns the memory of a slice's elements, without copying it.
func sliceBytes(v reflect.Value) string {
	return unsafe.String((*byte)(v.UnsafePointer()), v.Len()*int(v.Type().Elem().Size()))
}

// exported returns the map m as if it had not been reached through an unexported field.
func exported(m reflect.Value) reflect.Value {
	if m.CanInterface() {
		return m
	}
	return reflect.NewAt(m.Type(), unsafe.Pointer(new(m.UnsafePointer()))).Elem()
}

// These limit the work of contentHash. It ignores what lies deeper, the entries of a larger map, and the middle of a
// longer slice.
const (
	hashedDepthMax    = 5
	hashedElementsMax = 64
)

// contentHash returns a hash that states share if sameContents matches them.
func contentHash(v reflect.Value, depth int) (h uint64) {
	if depth > hashedDepthMax {
		return 0
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			h = mix(h + contentHash(v.Field(i), depth))
		}
	case reflect.Slice, reflect.Array:
		n, isSet := v.Len(), depth == 0 && v.Type() == reflect.TypeFor[[]any]()
		for i := 0; i < n; i++ {
			if isSet {
				h += mix(contentHash(v.Index(i), depth+1))
				continue
			}
			if i == hashedElementsMax/2 {
				i = max(i, n-hashedElementsMax/2)
			}
			h = mix(h + contentHash(v.Index(i), depth+1) + 1)
		}
	case reflect.Map:
		for entry := v.MapRange(); v.Len() <= hashedElementsMax && entry.Next(); {
			h += mix(mix(contentHash(entry.Key(), depth+1)) + contentHash(entry.Value(), depth+1))
		}
	case reflect.Pointer, reflect.Interface:
		return contentHash(v.Elem(), depth+1)
	case reflect.String:
		return maphash.String(hashSeed, v.String())
	default:
		if v.CanInt() {
			return uint64(v.Int())
		}
		if v.CanUint() {
			return v.Uint()
		}
	}
	return h
}

// newBytes estimates, from below, the memory that the state "after" does not share with the state "before". It ignores
// strings, the values of maps, and all but the first few elements of a slice.
func newBytes(before, after reflect.Value, depth int) (n int) {
	const elementsMax = 4
	if depth > hashedDepthMax || !before.IsValid() || !after.IsValid() || before.Type() != after.Type() {
		return 0
	}
	switch t := after.Type(); t.Kind() {
	case reflect.Struct:
		for i := range after.NumField() {
			n += newBytes(before.Field(i), after.Field(i), depth)
		}
	case reflect.Slice:
		size := t.Elem().Size()
		if after.Pointer()-before.Pointer() <= uintptr(before.Cap())*size {
			return 0 // a part of the same array
		}
		n = after.Len() * int(size)
		for i := range min(before.Len(), after.Len(), elementsMax) {
			n += newBytes(before.Index(i), after.Index(i), depth+1)
		}
	case reflect.Map:
		if after.Pointer() != before.Pointer() {
			n = after.Len() * int(t.Key().Size()+t.Elem().Size())
		}
	case reflect.Pointer:
		if after.Pointer() != before.Pointer() {
			n = int(t.Elem().Size()) + newBytes(before.Elem(), after.Elem(), depth+1)
		}
	case reflect.Interface:
		n = newBytes(before.Elem(), after.Elem(), depth+1)
	}
	return n
}
