//go:build ignore

package cfile

import (
	"internal/coverage/rtcov"
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"strconv"
	"syscall"
	"unsafe"
)

// simPadding keeps other variables out of the counters' first page. The linker sorts the zeroed variables without
// pointers by size, and ends the program's data with the counters. Nothing touches the padding, so it takes no memory.
var simPadding [256 << 20]byte

// simShareCounters maps a file in the world's directory over the coverage counters, so that they outlive a kill. All
// processes of a program share the file: in the mode "set", they can only store the same values.
//
// Package senkei/internal/virtual/coverage reads the files. If anything fails here, the program runs without them.
func simShareCounters() {
	const pageBytes = 4096
	sections := getCovCounterList()
	if _, isNode := syscall.Getenv(abi.SeedVariable); !isNode || len(sections) != 1 {
		return
	}
	first := uintptr(unsafe.Pointer(sections[0].Counters))
	if gap := first - uintptr(unsafe.Pointer(&simPadding[len(simPadding)-1])); gap > pageBytes {
		return
	}
	start := first &^ (pageBytes - 1)
	size := first + 4*uintptr(sections[0].Len) - start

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
	for offset := uintptr(0); offset < size; offset += 4 { // the imported packages have been initialized
		if counter := *(*uint32)(unsafe.Pointer(start + offset)); counter != 0 {
			*(*uint32)(unsafe.Pointer(shared + offset)) = counter
		}
	}
	linux.Syscall6(syscall.SYS_MUNMAP, shared, size, 0, 0, 0, 0)
	linux.Syscall6(syscall.SYS_MMAP, start, size, readWrite, syscall.MAP_SHARED|syscall.MAP_FIXED, file, 0)
}

// simOpen opens or creates a real file in the world's directory. If it cannot, the descriptor is invalid.
func simOpen(name string) uintptr {
	path := append([]byte(name), 0)
	const flags = syscall.O_RDWR | syscall.O_CREAT
	fd, _, _ := linux.Syscall6(syscall.SYS_OPENAT, abi.WorldFD, uintptr(unsafe.Pointer(&path[0])), flags, 0o644, 0, 0)
	return fd
}
