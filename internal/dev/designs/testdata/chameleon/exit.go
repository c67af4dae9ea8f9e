package main

import (
	"os"
	"syscall"
)

// This file stands in for the world outside the store, which ends a node at a bad moment.

// The ways in which the node ends.
const (
	exitByStatus = "status" // it exits with 1, as when an operator's script stops it
	exitBySignal = "signal" // it gets SIGKILL, as from the kernel's OOM killer
)

// exitMarker is the file that records that the node has exited.
const exitMarker = "exited"

// isDueToExit reports whether a follower whose election timeout has expired is to end now.
func (n *node) isDueToExit() bool {
	isLast := n.self == len(n.peers)-1
	if n.exit == "" || !isLast || n.leader == nobody {
		return false
	}

	_, err := os.Stat(exitMarker)
	return err != nil
}

// exitOnce ends the process, and makes sure that it does not end again after a restart.
func (n *node) exitOnce() {
	exitOn(os.WriteFile(exitMarker, nil, 0o644))
	syncFolder()

	if n.exit == exitBySignal {
		exitOn(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	}
	os.Exit(1)
}
