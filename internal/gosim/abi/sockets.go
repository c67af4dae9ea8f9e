package abi

// FirstSocket is the lowest descriptor of a simulated socket. No real descriptor is that high. A process counts upwards
// from it, and never uses a number again.
const FirstSocket = 1 << 30

// SocketTable maps the descriptors of one process's sockets to pointers. Each message needs several look-ups, and a map
// would cost each of them several cache misses. The zero value is an empty table.
type SocketTable[T comparable] struct{ values []T }

// Get returns nil if fd is not in the table.
func (t *SocketTable[T]) Get(fd int32) (value T) {
	if fd < FirstSocket || int(fd-FirstSocket) >= len(t.values) {
		return value
	}
	return t.values[fd-FirstSocket]
}

// Set adds the descriptor of a socket, or removes it if value is nil.
func (t *SocketTable[T]) Set(fd int32, value T) {
	var absent T
	for int(fd-FirstSocket) >= len(t.values) {
		t.values = append(t.values, absent)
	}
	t.values[fd-FirstSocket] = value
}

// All yields the values in the order of their descriptors. The table may change meanwhile.
func (t *SocketTable[T]) All(yield func(T) bool) {
	var absent T
	for i := 0; i < len(t.values); i++ {
		if value := t.values[i]; value != absent && !yield(value) {
			return
		}
	}
}
