package cluster

import (
	"context"

	"senkei/history"
)

// LogChecks specifies which log lines and failed assertions make a run fail, in addition to the usual signs
// of a crash.
//
// The checks are stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type LogChecks struct {
	Fail  []string `json:"fail,omitempty"`  // regular expressions for log lines that fail the run
	Allow []string `json:"allow,omitempty"` // regular expressions for log lines that never fail the run
	// Assertions is set if the nodes report assertions in the format of the Antithesis SDK.
	Assertions bool `json:"assertions,omitempty"`
}

// LogSource is an optional interface of a System. It says where to find the nodes' logs, and what to check
// them for. LogCommand and AssertionFile may be called for a node only after that node has started.
type LogSource interface {
	LogChecks() LogChecks
	// LogCommand returns a command that prints a node's log, and the directory in which to run it. The
	// command is used for nodes that Senkei did not start itself. It is nil if the system defines no such
	// command.
	LogCommand(n history.NodeID) (command []string, dir string, err error)
	// AssertionFile returns the path of the file to which the node reports its assertions. Read the file with a
	// FileReader.
	AssertionFile(n history.NodeID) (string, error)
}

// CanReadFiles is the capability that a cluster provides by implementing FileReader.
const CanReadFiles Capability = "reading a node's files"

// FileReader reads a node's files, even while the node is paused or down. If the node has several processes,
// paths refer to the file system of the first (see Launch.Processes).
type FileReader interface {
	// ReadFile returns the contents of a file. It fails if the file is longer than maxBytes. The error wraps
	// fs.ErrNotExist only if the file does not exist.
	ReadFile(ctx context.Context, n history.NodeID, path string, maxBytes int64) ([]byte, error)
}
