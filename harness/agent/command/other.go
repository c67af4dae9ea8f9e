//go:build !linux

// Package command implements the senkei-agent command, which runs only on Linux.
package command

import (
	"fmt"
	"os"
)

// This file lets the command compile on other systems. Keep the signature of Main in step with command.go.

// Main reports that the agent needs Linux, and returns the process's exit code.
func Main() int {
	fmt.Fprintln(os.Stderr, "senkei-agent: it runs only in Linux containers, where `senkei run` starts it")
	return 255
}
