package local

import "senkei/internal/base/processes"

// signalByName always fails, because Windows has no signals.
func signalByName(processes.Process, string) error { return processes.CanTerminate() }
