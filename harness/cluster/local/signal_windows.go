package local

import "senkei/harness/cluster/processes"

// This file handles named signals on Windows. Keep it in step with signal_unix.go, the version for Unix.

// signalByName always fails, because Windows has no signals.
func signalByName(processes.Process, string) error { return processes.CanTerminate() }
