//go:build linux && !portable

package faultfs

import (
	"encoding/binary"
	"errors"
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ringPages is the capacity of a perfRing. It must be a power of two.
const ringPages = 4

// perfRing is the buffer into which the kernel writes the hits of some tracepoints on one CPU; see perf_event_open(2).
type perfRing struct {
	events []int  // a descriptor for each tracepoint; the first owns the buffer
	memory []byte // a page of positions, followed by the records
}

// openPerfRings records the tracepoints with the given IDs, for all processes. It returns a ring for each CPU.
func openPerfRings(tracepoints ...uint64) (rings []*perfRing, _ error) {
	for cpu := 0; ; cpu++ {
		r := &perfRing{}
		err := r.open(cpu, tracepoints)
		switch {
		case err == nil:
			rings = append(rings, r)
		case len(r.events) == 0 && errors.Is(err, unix.ENODEV): // the CPU is offline
		case len(r.events) == 0 && errors.Is(err, unix.EINVAL) && len(rings) > 0: // there is no further CPU
			return rings, nil
		default:
			return nil, errors.Join(err, closePerfRings(append(rings, r)))
		}
	}
}

func (r *perfRing) open(cpu int, tracepoints []uint64) error {
	const anyProcess, noGroup = -1, -1
	for _, id := range tracepoints {
		attr := unix.PerfEventAttr{
			Type: unix.PERF_TYPE_TRACEPOINT, Config: id, Size: unix.PERF_ATTR_SIZE_VER0,
			Sample: 1, Wakeup: 1, Sample_type: unix.PERF_SAMPLE_TID | unix.PERF_SAMPLE_RAW,
		}
		fd, err := unix.PerfEventOpen(&attr, anyProcess, cpu, noGroup, unix.PERF_FLAG_FD_CLOEXEC)
		if err != nil {
			return err
		}
		r.events = append(r.events, fd)

		if r.memory == nil {
			r.memory, err = unix.Mmap(fd, 0, (1+ringPages)*os.Getpagesize(), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		} else {
			err = unix.IoctlSetInt(fd, unix.PERF_EVENT_IOC_SET_OUTPUT, r.events[0])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func closePerfRings(rings []*perfRing) (err error) {
	for _, r := range rings {
		if r.memory != nil {
			err = errors.Join(err, unix.Munmap(r.memory))
		}
		for _, fd := range r.events {
			err = errors.Join(err, unix.Close(fd))
		}
	}
	return err
}

// drain passes each hit to use, with the thread that caused it and the tracepoint's record. It reports whether the
// kernel has dropped hits for lack of room.
func (r *perfRing) drain(use func(thread int, record []byte)) (hasOverflowed bool) {
	// An entry has a header with its type and size. In a sample, the process, the thread and the record's size follow.
	const sizeOffset, headerBytes, threadOffset, recordOffset = 6, 8, 12, 20

	positions := (*unix.PerfEventMmapPage)(unsafe.Pointer(&r.memory[0]))
	head, tail := atomic.LoadUint64(&positions.Data_head), positions.Data_tail
	for tail < head {
		size := binary.NativeEndian.Uint16(r.read(tail, headerBytes)[sizeOffset:])
		entry := r.read(tail, int(size))
		tail += uint64(size)

		switch binary.NativeEndian.Uint32(entry) {
		case unix.PERF_RECORD_SAMPLE:
			use(int(binary.NativeEndian.Uint32(entry[threadOffset:])), entry[recordOffset:])
		case unix.PERF_RECORD_LOST:
			hasOverflowed = true
		}
	}
	atomic.StoreUint64(&positions.Data_tail, tail)
	return hasOverflowed
}

// read copies n bytes from a position. They may wrap around the end of the buffer.
func (r *perfRing) read(at uint64, n int) []byte {
	data := r.memory[os.Getpagesize():]
	out := make([]byte, n)
	copied := copy(out, data[at%uint64(len(data)):])
	copy(out[copied:], data)
	return out
}
