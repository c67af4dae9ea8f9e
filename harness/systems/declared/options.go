package declared

import (
	"context"

	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/program"
)

// Options holds the settings for one run of a store that is described in YAML.
type Options struct {
	// Binaries maps process names to executables that override the description's image or binary.
	Binaries map[string]string
	// Versions maps process names to their versions, such as "3.7.1". See [Description.VersionArgs] for those that matter.
	Versions map[string]string
	// Processes asks for the nodes to run as local processes instead of in containers. It matters only if the
	// store's YAML offers both a local binary and a container image.
	Processes bool
	// OldData says that the nodes may start with data, from a folder of the user's for example. Keys then get a
	// prefix, as they always do for a cluster that is already running.
	OldData bool
	// KeepPollConnections reuses the connections over which nodes are asked for their leader and their state. They are
	// never closed, so this suits only a process that ends with the run.
	KeepPollConnections bool
	// Trace, if not nil, is called with every request and its classified response, and with the context of the operation.
	// The operation waits until it returns.
	Trace func(context.Context, Exchange)
	// Isolation is the isolation level that transactions request. See [Description.Isolation].
	Isolation string
	// The Said field is the path of a log file that collects the stderr of the client programs. The file is
	// created on the first write. If the path is empty, no file is written.
	Said string
	// StartProgram, if not nil, starts the client programs, which otherwise run on this machine.
	StartProgram func(program.Command) (program.Process, error)
	// Waits, if not nil, receives progress messages for the user during a slow start-up, such as the reason
	// why a node is still not ready.
	Waits func(text string)
}

// LaunchOptions returns the options that decide how the nodes start.
func (o Options) LaunchOptions() description.LaunchOptions {
	return description.LaunchOptions{Binaries: o.Binaries, Versions: o.Versions, Processes: o.Processes}
}
