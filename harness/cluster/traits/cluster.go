package traits

import (
	"context"
	"time"

	"senkei/harness/cluster/diskloss"
	"senkei/history"
	"senkei/internal/base/exchange"
)

// ExchangeRecorder is a cluster whose clients send real requests.
type ExchangeRecorder interface {
	// LastExchanges returns the raw requests and replies of the operation that completed last.
	LastExchanges() exchange.List
}

// TimeoutExtender is a cluster in which some clients give up early, until they are told to wait for the whole timeout.
type TimeoutExtender interface{ UseFullTimeout() }

// PeerListReporter is a cluster whose nodes may have been given different addresses for the same node.
type PeerListReporter interface{ PeerListsDiffer() bool }

type withoutLinkFaultsKey struct{}

// WithoutLinkFaults returns a context for the start of a cluster whose links will get no fault. It travels in the context
// because it must pass through the wrappers of a runtime.
func WithoutLinkFaults(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutLinkFaultsKey{}, true)
}

// MayHaveLinkFaults reports false if ctx comes from [WithoutLinkFaults].
func MayHaveLinkFaults(ctx context.Context) bool { return ctx.Value(withoutLinkFaultsKey{}) == nil }

// StackReader is a cluster that can show its nodes' goroutines without disturbing them.
type StackReader interface {
	// Stacks returns a Go traceback for each running program of a node.
	Stacks(history.NodeID) []string
}

// JournalKeeper is a cluster whose power cuts can keep a journal's order.
type JournalKeeper interface{ KeepJournalOrder(from time.Duration) }

// PowerCutReporter is a cluster that knows what its power cuts took.
type PowerCutReporter interface{ PowerCuts() []diskloss.Cut }

// FailureReporter is a cluster that has parts of its own beside the nodes.
type FailureReporter interface {
	// RuntimeFailure returns the first failure of such a part, or nil. It does not block, and also works after Close.
	RuntimeFailure() error
}

// LogTimer is a cluster whose logs are copied only at the end, and that knows when each reached which size.
type LogTimer interface {
	LogTimes(ctx context.Context, n history.NodeID, note func(size int64, at time.Time)) error
}

// DataKeeper is a cluster whose nodes keep data outside the temporary directory.
type DataKeeper interface {
	// DataDir returns a folder on the file system that holds that data, or "" if it is not on this machine.
	DataDir() string
}

// ExitReporter is a cluster that knows whether a node has exited.
type ExitReporter interface {
	// Exited returns an error that describes the node's exit, or nil if it is running.
	Exited(context.Context, history.NodeID) error
}

// ExitAdviser is a cluster whose way of running a node may itself make the node exit.
type ExitAdviser interface {
	// ExitAdvice returns sentences on what to try after such an exit, or "" if none apply.
	ExitAdvice() string
}

// FolderCopier is a cluster whose nodes may start with copies of this machine's temporary folders.
type FolderCopier interface {
	// CopiedFolders returns sentences that name the folders that were copied, and those that could not be.
	CopiedFolders() []string
}

// LogTailer is a cluster that can quote the last lines of a node's log.
type LogTailer interface {
	Said(ctx context.Context, n history.NodeID, lines int) string
}
