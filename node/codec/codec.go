// Package codec defines how the node uses CBOR (RFC 8949) in log entries, on disk and on the wire. Encoding is
// deterministic, and decoding is strict.
//
// The package knows nothing about specific message types, and enforces only generic size limits. Callers must
// therefore limit the size of their input before they decode it.
package codec

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"
)

// Limits on the input of Unmarshal.
const (
	nestedLevelsMax  = 16
	arrayElementsMax = 1 << 20
	mapPairsMax      = 64
)

var (
	encoding = must(cbor.CoreDetEncOptions().EncMode())
	decoding = must(cbor.DecOptions{
		DupMapKey:         cbor.DupMapKeyEnforcedAPF,
		IndefLength:       cbor.IndefLengthForbidden,
		TagsMd:            cbor.TagsForbidden,
		ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
		MaxNestedLevels:   nestedLevelsMax,
		MaxArrayElements:  arrayElementsMax,
		MaxMapPairs:       mapPairsMax,
	}.DecMode())
)

// Marshal returns the encoding of v. v must be a struct whose fields are scalars, strings, byte strings, or slices or
// structs of these. Marshal panics on a type that CBOR cannot represent.
func Marshal(v any) []byte { return must(encoding.Marshal(v)) }

// Unmarshal decodes exactly one value from data. The destination, "into", must point to a struct. It is an
// error if the data has a duplicate or unknown field, a CBOR tag, an item of indefinite length, or trailing
// bytes.
func Unmarshal(data []byte, into any) error { return decoding.Unmarshal(data, into) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(fmt.Sprintf("codec: %v", err))
	}
	return v
}
