//go:build !amd64 && !arm64

package abi

// SyscallNames is empty, because no program is simulated on this architecture.
var SyscallNames [0]string
