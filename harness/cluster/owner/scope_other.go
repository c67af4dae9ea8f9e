//go:build !linux || portable

package owner

import (
	"errors"
	"os"

	"github.com/shirou/gopsutil/v4/host"
)

// currentScope identifies this machine by its host ID.
//
// On Linux, a process's start time counts from boot, so a boot ID is needed to make it unique. Other systems
// use wall-clock start times, and need no boot ID.
func currentScope() (pidScope, error) {
	id, err := host.HostID()
	if err != nil {
		id, err = os.Hostname()
	}
	return pidScope{machine: id}, err
}

// livesInAnyNamespace fails: only Linux has namespaces.
func livesInAnyNamespace(int, uint64) (bool, error) { return false, errors.ErrUnsupported }

// isExiting always reports false. The Linux version detects a killed process that is stuck on a
// fault-injecting disk. Other systems do not have those disks.
func isExiting(int) bool { return false }
