//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"unsafe"
)

// simPosition caches the position of an open file. The writer of a log needs it for each record, to tell the faulty disk
// or for its own checks. A nil *simPosition caches nothing.
type simPosition struct {
	offset int64
	known  bool
}

const simSeekCurrent = 1

func (p *simPosition) forget() {
	if p != nil {
		p.known = false
	}
}

// simPositionOf returns the position of a regular file.
func simPositionOf(fd uintptr) int64 {
	p := simFiles[fd].position
	if p != nil && p.known {
		return p.offset
	}
	offset, _, _ := linux.Syscall6(SYS_LSEEK, fd, 0, simSeekCurrent, 0, 0, 0)
	if p != nil {
		*p = simPosition{int64(offset), true}
	}
	return int64(offset)
}

// simWriteAtPosition is write, for a regular file.
func simWriteAtPosition(fd uintptr, data []byte) (int, Errno) {
	n, _, errno := linux.Syscall6(SYS_WRITE, fd, uintptr(unsafe.Pointer(&data[0])), uintptr(len(data)), 0, 0, 0)
	if errno != 0 {
		return 0, Errno(errno)
	}
	if file := simFiles[fd]; file.position == nil || file.has(O_APPEND) {
		file.position.forget()
	} else {
		file.position.offset += int64(n)
	}
	return int(n), 0
}

// seek is lseek.
func (t *simTrap) seek() (int, Errno) {
	file := simFiles[t.args[0]]
	if file.position != nil && t.args[1] == 0 && t.args[2] == simSeekCurrent {
		return int(simPositionOf(t.args[0])), 0
	}
	file.position.forget()
	if file.listing != nil && file.listing.entries != nil {
		if rewinds := t.args[1] == 0 && t.args[2] == 0; !rewinds {
			return 0, simRefuse("seeking within a directory")
		}
		file.listing.entries = nil
	}
	return t.real()
}
