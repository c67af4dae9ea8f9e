//go:build !linux

// Package command implements the senkei-agent command, which runs only on Linux.
package command

import (
	"fmt"
	"os"
)

// Main reports that the agent needs Linux, and returns the process's exit code.
func Main() int {
	fmt.Fprintln(os.Stderr, "senkei-agent: it runs only in Linux containers, where `senkei run` starts it")
	return 255
}
