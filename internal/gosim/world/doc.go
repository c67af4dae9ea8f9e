// Package world runs unchanged Go programs on simulated hosts, so that a seed repeats every byte that they exchange.
// It needs Linux on x86-64 or arm64, but neither root nor containers.
//
// Each program is built by package overlay, and is a real process with real files. Its clock, its random numbers, the
// order of its goroutines and its sockets are simulated. Computing takes no virtual time. Processes take turns,
// which overlap only if they cannot affect each other; see round.go.
//
// The program that calls [New], the driver, must be built by package overlay too. It becomes a process of its own
// world, on the host [World.Client], so ordinary clients that it runs are simulated like the servers. Whenever all its
// goroutines are blocked, it coordinates: it delivers packets and hands the turn to the other processes in the order of
// virtual time, until one of its own timers or sockets is due. Package abi describes the hand-over.
//
// The overlay never preempts a goroutine, and only [ClientProgram.Read] blocks. So any goroutine may call any method,
// and the package has no locks.
package world
