package inspect

// IDTable assigns consecutive IDs from 0, in order of first use.
type IDTable[T comparable] map[T]int32

// ID returns the ID of its argument. A new argument gets the next free ID.
func (t IDTable[T]) ID(thing T) int32 {
	number, known := t[thing]
	if !known {
		number = int32(len(t))
		t[thing] = number
	}
	return number
}
