//go:build linux && (amd64 || arm64) && !portable

package designs

import "slices"

// A defect is a value of the store's flag -defect.
type defect struct {
	name string

	// Every store promises linearizability, and to recover after the faults. These fields say whether the defect
	// breaks that in a design with elections, and in one with a fixed primary.
	breaksElecting, breaksFixed bool
	// needsAllNodes is set if the defect breaks the promise that a majority serves.
	needsAllNodes bool

	// workloads lists those under which the defect can show.
	workloads []string
	// needsDeletes is set if it shows only in deletes that are described, and meant to work.
	needsDeletes bool
	// hiddenBy lists the omissions that excuse a run for missing the defect; see [store.isHiddenBy].
	hiddenBy []string
}

// The omissions that hide several defects. Each is a name in not_tested, or a scene that the run did not finish.
var (
	noRestart      = []string{"restart", "kill-all-twice"}
	noBareMajority = []string{"bare-majority", "leader"}
	noRivalLeader  = []string{"failover", "partitions", "leader", "pause-leader-reads", "isolate-leader-kill-next"}
)

var (
	noDefect = defect{name: "none", workloads: workloads}

	noDisk = defect{
		name: "no-disk", breaksElecting: true, breaksFixed: true, workloads: dataWorkloads,
		hiddenBy: slices.Concat([]string{"lost-elements"}, noRestart),
	}
	followerReads = defect{
		name: "follower-reads", breaksElecting: true, breaksFixed: true, workloads: readingWorkloads,
		hiddenBy: []string{"partitions", "delays"},
	}

	// Once too many followers have missed an entry, no write succeeds again.
	noCatchUp = defect{
		name: "no-catch-up", breaksElecting: true, breaksFixed: true, workloads: workloads, hiddenBy: noBareMajority,
	}

	// A fixed primary is never deposed, and has every write on its own disk.
	leaderReads  = defect{name: "leader-reads", breaksElecting: true, workloads: readingWorkloads, hiddenBy: noRivalLeader}
	commitsAlone = defect{
		name: "commits-alone", breaksElecting: true, workloads: dataWorkloads,
		hiddenBy: slices.Concat([]string{"lost-elements"}, noRivalLeader),
	}

	// These stores serve again when all nodes are back.
	allMustAck      = defect{name: "all-must-ack", needsAllNodes: true, workloads: workloads}
	degradesToReads = defect{name: "degrades-to-reads", needsAllNodes: true, workloads: workloads}

	// This one is not drawn, because a silent peer may block it for good, even if it promises no availability.
	waitsForPeer = defect{name: "waits-for-peer", needsAllNodes: true}

	casFindsZero = defect{
		name: "cas-finds-zero", breaksElecting: true, breaksFixed: true, workloads: []string{registers},
		hiddenBy: []string{"refusals"},
	}
	deletesIgnored = defect{
		name: "deletes-ignored", breaksElecting: true, breaksFixed: true, workloads: []string{registers},
		needsDeletes: true, hiddenBy: []string{"deletes"},
	}
	deletedReturn = defect{
		name: "deleted-return", breaksElecting: true, breaksFixed: true, workloads: []string{registers},
		needsDeletes: true, hiddenBy: slices.Concat([]string{"deletes"}, noRestart),
	}
)
