package local

import "senkei/harness/cluster/processes"

// signalByName always fails, because Windows has no signals.
func signalByName(processes.Process, string) error { return processes.CanTerminate() }
