//go:build ignore

package cfile

import (
	"internal/coverage/rtcov"
	"internal/runtime/exithook"
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"runtime"
	"strconv"
	"syscall"
	"unsafe"
)

//go:linkname simExchange syscall.simExchange
var simExchange func()

// simShareCounters maps a file in the world's directory over the coverage counters, so that they outlive a kill. All
// processes of a program share the file: in the mode "set", they can only store the same values.
//
// Package senkei/internal/gosim/coverage reads the files. If anything fails here, the program runs without them.
func simShareCounters() {
	sections := getCovCounterList()
	if _, isNode := syscall.Getenv(abi.SeedVariable); !isNode || len(sections) != 1 {
		return
	}
	pageBytes := uintptr(syscall.Getpagesize())
	first := uintptr(unsafe.Pointer(sections[0].Counters))
	end := first + 4*uintptr(sections[0].Len)
	start := first &^ (pageBytes - 1)
	size := end - start

	var program uint64
	for _, pkg := range rtcov.Meta.List {
		program = 31*program + *(*uint64)(unsafe.Pointer(&pkg.Hash))
	}
	name := strconv.FormatUint(program, 16)
	meta := simOpen(name + ".covmeta")
	defer linux.Close(int(meta))
	for _, pkg := range rtcov.Meta.List {
		linux.Syscall6(syscall.SYS_WRITE, meta, uintptr(unsafe.Pointer(pkg.P)), uintptr(pkg.Len), 0, 0, 0)
	}

	file := simOpen(name + ".covcounters")
	defer linux.Close(int(file))
	// In a sparse file, a full disk would crash the program.
	if _, _, errno := linux.Syscall6(syscall.SYS_FALLOCATE, file, 0, 0, size, 0, 0); errno != 0 {
		return
	}
	const readWrite = syscall.PROT_READ | syscall.PROT_WRITE
	shared, _, errno := linux.Syscall6(syscall.SYS_MMAP, 0, size, readWrite, syscall.MAP_SHARED, file, 0)
	if errno != 0 {
		return
	}
	save := func(from, to uintptr) {
		for at := from; at < to; at += 4 {
			if counter := *(*uint32)(unsafe.Pointer(at)); counter != 0 {
				*(*uint32)(unsafe.Pointer(shared + at - start)) = counter
			}
		}
	}
	save(first, end) // the imported packages have been initialized

	// The first and the last page also hold other variables, so their counters are copied instead.
	low := min(start+pageBytes, end)
	high := max(end&^(pageBytes-1), low)
	if low < high {
		linux.Syscall6(syscall.SYS_MMAP, low, high-low, readWrite, syscall.MAP_SHARED|syscall.MAP_FIXED, file, low-start)
	}
	simBeforeAnyEnd(func() {
		save(first, low)
		save(high, end)
	})
}

// simBeforeAnyEnd has f called whenever the process may be about to end. It is killed only between its turns, and it
// logs before it crashes.
func simBeforeAnyEnd(f func()) {
	exchange, log := simExchange, runtime.SimLog
	simExchange = func() {
		f()
		exchange()
	}
	runtime.SimLog = func(text []byte) {
		f()
		log(text)
	}
	exithook.Add(exithook.Hook{F: f, RunOnFailure: true})
}

// simOpen opens or creates a real file in the world's directory. If it cannot, the descriptor is invalid.
func simOpen(name string) uintptr {
	path := append([]byte(name), 0)
	const flags = syscall.O_RDWR | syscall.O_CREAT
	fd, _, _ := linux.Syscall6(syscall.SYS_OPENAT, abi.WorldFD, uintptr(unsafe.Pointer(&path[0])), flags, 0o644, 0, 0)
	return fd
}
