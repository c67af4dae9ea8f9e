package job

import (
	"time"

	"senkei/history"
)

// Debug asks the driver to hold its run until a debugger has attached to a process.
type Debug struct {
	Node    history.NodeID `json:"node"`
	Process string         `json:"process"`
	At      time.Duration  `json:"at"` // on the run's clock
	// Launcher is the command through which the process is started; see world.Breakpoint.
	Launcher []string `json:"launcher"`
	// Held and Release are the paths of named pipes. The driver writes a line to the first, with the ID of the process
	// and its time in nanoseconds. It goes on when it has read a byte from the second.
	Held    string `json:"held"`
	Release string `json:"release"`
}
