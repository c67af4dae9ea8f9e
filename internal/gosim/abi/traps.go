package abi

// This file defines traps, which hold goroutines inside a named function.

const (
	// TrapsMax is the number of traps that a process can have at a time.
	TrapsMax = 32
	// FunctionBytesMax is the length of the longest name that a trap can hold.
	FunctionBytesMax = 256
)

// Traps lists the functions in which a process must ask, with the call Trapped, whether a goroutine may go on.
type Traps struct {
	Set       uint32 // bit i is set if Functions[i] is in use
	Version   uint32 // changes whenever one of Functions does
	Functions [TrapsMax]FunctionName
}

// FunctionName is a name for [NamesFunction], in a form that two processes can share.
type FunctionName struct {
	Len   int
	Bytes [FunctionBytesMax]byte
}

// NamesFunction reports whether name, as a user writes it, stands for the function with the given symbol.
//
// The name may leave out the symbol's beginning, up to a dot or a slash. Type arguments and the punctuation of a pointer
// receiver do not count. So "Compact", "store.Compact" and "mvcc.(*store).Compact" all name the function
// "example.com/kv/mvcc.(*store).Compact".
func NamesFunction(name, symbol string) bool {
	name, want := cutLastSignificant(name)
	if want == 0 {
		return false
	}

	symbol, got := cutLastSignificant(symbol)
	for want != 0 {
		if got != want {
			return false
		}
		name, want = cutLastSignificant(name)
		symbol, got = cutLastSignificant(symbol)
	}
	return got == 0 || got == '.' || got == '/'
}

// cutLastSignificant returns the last byte of a name that [NamesFunction] compares, and the text before it. The byte is 0
// if there is none.
func cutLastSignificant(name string) (before string, last byte) {
	depth := 0 // of square brackets
	for i := len(name) - 1; i >= 0; i-- {
		switch c := name[i]; {
		case c == ']':
			depth++
		case c == '[' && depth > 0:
			depth--
		case depth == 0 && c != '(' && c != '*' && c != ')':
			return name[:i], c
		}
	}
	return "", 0
}
