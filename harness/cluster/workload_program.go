package cluster

import "senkei/history"

// ProgramRunner is an optional interface of a System that runs its user's programs on the clients' side: client
// programs, which perform Senkei's operations, and a workload program, which chooses and checks its own requests.
type ProgramRunner interface {
	// HasPrograms reports which kinds of program the system has.
	HasPrograms() (client, workload bool)
	// StartWorkloadProgram starts the workload program. All nodes must have started. The program's templates are filled
	// in for the node first.
	StartWorkloadProgram(first history.NodeID, seed uint64) (WorkloadProgram, error)
	// ProgramChecks returns the checks that all programs have reported so far.
	ProgramChecks() ProgramChecks
}

// WorkloadProgram is a running workload program. Only Kill blocks.
type WorkloadProgram interface {
	// Stop tells the program to end its traffic.
	Stop()
	// Finish tells the program that the store has recovered, so that it makes its last checks and exits.
	Finish()
	// Exited reports whether the program has ended. The error is nil if its exit status was 0, and it has reported a check.
	Exited() (bool, error)
	// Kill ends the program, and waits until its output has been read.
	Kill()
}

// ProgramChecks sums up the assertions of a run's programs. Its texts have no secrets.
//
// It is stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type ProgramChecks struct {
	// Held lists the messages of the workload program's assertions that were reached and true. NeverHeld lists those
	// that it wanted to come true at least once, in vain.
	Held      []string `json:"held,omitempty"`
	NeverHeld []string `json:"never_held,omitempty"`
	// Failure is the first check of any program that failed, or nil.
	Failure *FailedCheck `json:"failure,omitempty"`
	// Doubt says why a failure may have been missed.
	Doubt string `json:"doubt,omitempty"`
	// Warning is set only in stored runs, if the workload program printed stack traces that were not classified. Their
	// check reads workload.log again.
	Warning string `json:"warning,omitempty"`
}

// FailedCheck is a failed assertion of a program, or a line of its output that [LogChecks] forbid.
type FailedCheck struct {
	ByClient bool   `json:"by_client,omitempty"` // a client program reported it, and not the workload program
	Message  string `json:"message"`
	Place    string `json:"place,omitempty"`   // file:line
	Details  string `json:"details,omitempty"` // JSON
	Pattern  string `json:"pattern,omitempty"` // the entry of [LogChecks.Fail] that forbids the line; empty for an assertion
}
