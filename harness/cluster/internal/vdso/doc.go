// Package vdso skews the clock of one running process without affecting the rest of the machine. It needs root and
// Linux on x86-64; see Available.
//
// Programs read the time through the vDSO, a small library that the kernel maps into every process;
// see vdso(7). Set writes to that mapping through /proc/PID/mem, which gives the process a private copy
// of the page. It puts stubs and a Clock into the unused space at the end, and overwrites the start of
// clock_gettime, gettimeofday and time with jumps to the stubs. Each stub gets the true time from a
// system call and applies the Clock to it. Get reads the Clock back.
//
//	| functions, each starting with a jump | unused | stubs | magic | pointer | Clock | Clock |
//
// The process keeps running throughout. An update therefore writes the inactive Clock, and then
// switches the pointer.
//
// This works for any program that uses a C library or Go, even a statically linked one. Direct system
// calls and kernel timers keep the true time.
package vdso
