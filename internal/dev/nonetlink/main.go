//go:build linux

// Command nonetlink runs a program that cannot learn of the machine's network interfaces. Without root, it just
// runs the program.
//
//	NONETLINK_PROGRAM=/usr/bin/chromium nonetlink ARGUMENT...
//
// Chromium aborts pending requests, even to 127.0.0.1, when any interface gains or loses an address. That happens
// whenever another test starts or removes a container. Chromium has no flag against it, but takes the network for
// unchanging if it gets no netlink socket.
//
// The program is named by a variable, so that this command can take its place in a library that chooses the arguments.
package main

import (
	"errors"
	"log"
	"os"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("nonetlink: ")

	// A seccomp filter belongs to one thread, which must be the one that becomes the program.
	runtime.LockOSThread()

	// In a container, even root may lack the privilege. We do not set no_new_privs in its place, because a browser
	// from a snap package starts through a setuid program.
	if err := denyRouteSockets(); err != nil && !errors.Is(err, unix.EACCES) {
		log.Fatalf("install the seccomp filter: %v", err)
	}

	program := os.Getenv("NONETLINK_PROGRAM")
	err := unix.Exec(program, append([]string{program}, os.Args[1:]...), os.Environ())
	log.Fatalf("run %q: %v", program, err)
}

// denyRouteSockets makes socket(AF_NETLINK, _, NETLINK_ROUTE) fail in this thread and in all its descendants.
func denyRouteSockets() error {
	// These are offsets in the kernel's struct seccomp_data, on a little-endian machine.
	const callNumber, firstArgument, thirdArgument = 0, 16, 32

	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	skipUnless := func(value uint32, instructions uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: value, Jf: instructions}
	}

	// Each mismatch skips to the last instruction.
	filter := []unix.SockFilter{
		load(callNumber), skipUnless(unix.SYS_SOCKET, 5),
		load(firstArgument), skipUnless(unix.AF_NETLINK, 3),
		load(thirdArgument), skipUnless(unix.NETLINK_ROUTE, 1),
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EAFNOSUPPORT)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}

	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	_, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return errno
	}
	return nil
}
