//go:build linux && !portable

package world

import (
	"errors"
	"math"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"senkei/internal/gosim/abi"
)

// bell is the coordinator's side of abi.Bell.
type bell struct {
	fd     int
	memory []byte
}

func newBell() (bell, error) {
	const size = unsafe.Sizeof(abi.Bell{})
	fd, err := newSharedMemory("bell", size)
	if err != nil {
		return bell{}, err
	}
	memory, err := unix.Mmap(fd, 0, int(size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return bell{}, errors.Join(err, unix.Close(fd))
	}
	return bell{fd, memory}, nil
}

// ring wakes the nodes whose Port.BellBit is in mask.
func (b *bell) ring(mask uint32) {
	const futexWakeBitset = 10
	rings := &(*abi.Bell)(unsafe.Pointer(&b.memory[0])).Rings
	atomic.AddUint32(rings, 1)
	_, _, errno := unix.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(rings)), futexWakeBitset, math.MaxInt32, 0, 0, uintptr(mask))
	if errno != 0 {
		panic("wake a node: " + errno.Error())
	}
}

// rarestBellBit returns the bit that the fewest living processes have. Processes that share a bit wake each other in vain.
func (w *World) rarestBellBit() uint32 {
	var users [32]int
	for _, p := range w.processes[1:] { // the driver waits for no bell
		users[bits.TrailingZeros32(p.port.BellBit)]++
	}
	return 1 << slices.Index(users[:], slices.Min(users[:]))
}

// close does nothing if the bell is closed already.
func (b *bell) close() error {
	if b.memory == nil {
		return nil
	}
	err := errors.Join(unix.Munmap(b.memory), unix.Close(b.fd))
	*b = bell{fd: -1}
	return err
}

// newSharedMemory returns a descriptor of zeroed memory that several processes can map.
func newSharedMemory(name string, size uintptr) (fd int, err error) {
	fd, err = unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return -1, err
	}
	if err := unix.Ftruncate(fd, int64(size)); err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}
