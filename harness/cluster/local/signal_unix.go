//go:build unix

package local

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"senkei/internal/base/processes"
)

// signalByName sends a signal such as "SIGINT" to p, unless p has exited.
func signalByName(p processes.Process, name string) error {
	signal := unix.SignalNum(name)
	if signal == 0 {
		return fmt.Errorf("there is no signal %s", name)
	}
	if !p.Lives() {
		return nil
	}
	if err := unix.Kill(p.ID, signal); err != nil && !errors.Is(err, unix.ESRCH) {
		return os.NewSyscallError("kill", err)
	}
	return nil
}
