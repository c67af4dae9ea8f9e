package processes

import (
	"syscall"
	"time"
)

// Used returns the CPU time that this process has used.
func Used() time.Duration {
	self, err := syscall.GetCurrentProcess()
	if err != nil {
		return 0
	}
	var began, ended, kernel, user syscall.Filetime
	if err := syscall.GetProcessTimes(self, &began, &ended, &kernel, &user); err != nil {
		return 0
	}
	return filetimeDuration(kernel) + filetimeDuration(user)
}

// filetimeDuration converts a Filetime, which counts units of 100 ns, to a duration.
func filetimeDuration(t syscall.Filetime) time.Duration {
	return 100 * time.Duration(int64(t.HighDateTime)<<32|int64(t.LowDateTime))
}

// UsedByChildren returns 0, because Windows does not track the CPU time of child processes.
func UsedByChildren() time.Duration { return 0 }
