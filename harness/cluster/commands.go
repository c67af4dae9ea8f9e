package cluster

import (
	"context"

	"senkei/history"
)

// CanRun turns the name of a user-defined fault into a Capability. A cluster that has this capability
// implements Commander, and can inject the fault.
//
// Users define a fault by giving commands, such as "docker pause" to inject it and "docker unpause" to heal
// it. See "Faults of your own" in docs/reference/descriptions.md.
func CanRun(fault string) Capability { return Capability("the commands of the fault " + fault) }

// Commander injects and heals user-defined faults by running their FaultCommands.
type Commander interface {
	// InjectDefined runs the fault's inject command for all nodes at the same time.
	InjectDefined(ctx context.Context, fault string, nodes []history.NodeID) error
	// HealDefined ends a user-defined fault that InjectDefined began. It ignores nodes that are already healed, so
	// it is safe to repeat.
	HealDefined(ctx context.Context, fault string, nodes []history.NodeID) error
	// ConfirmDefined checks whether a user-defined fault is active on node n.
	//
	// expected is the answer that the caller is waiting for. If the answer is different, ConfirmDefined sleeps
	// briefly before it returns, so the caller can poll in a plain loop.
	ConfirmDefined(ctx context.Context, fault string, n history.NodeID, expected bool) (inForce bool, err error)
}

// FaultSource is an optional interface of a System for which the user has defined faults, as commands to run.
type FaultSource interface {
	// FaultOffers says which user-defined faults can be injected. The result has one entry for each fault,
	// under the key CanRun(name).
	FaultOffers() Offers
	// FaultCommands returns the commands that inject, heal and confirm the named fault on node n. Call it
	// only after the node has been ready at least once.
	FaultCommands(fault string, n history.NodeID) (FaultCommands, error)
}

// FaultCommands holds the commands of one fault on one node. Each command is a program with its arguments, and is run
// without a shell.
//
// The commands are saved as JSON in the records of unhealed faults. A later version of "senkei heal" may read those
// records, so the JSON names must not change.
type FaultCommands struct {
	Dir    string   `json:"dir"` // working directory
	Inject []string `json:"-"`
	Heal   []string `json:"heal"` // nil if the fault is over when Inject ends
	// An optional command that tests whether the fault is active. Its result is read in one of two ways:
	//
	//   - If the Shows field is empty, exit status 0 means active and 1 means inactive.
	//   - Otherwise Shows is a regular expression, and the fault is active if the command's output matches
	//     it. The command must then always exit with status 0.
	Confirm []string `json:"confirm,omitempty"`
	Shows   string   `json:"shows,omitempty"`
	// AwaitsStart is set if the fault restarts the node, and the system has work to do after each start.
	AwaitsStart bool `json:"-"`
}
