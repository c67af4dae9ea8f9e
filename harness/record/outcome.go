package record

import (
	"errors"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// Outcome holds everything that a run finds out beside its history. None of it reaches a replay.
type Outcome struct {
	// The wall time at which the run's clock read zero, which is after the cluster had started. The field is
	// unset for simulated runs, and in files written by older versions.
	Began time.Time `json:"began,omitzero"`

	// Ended is the time at which the run finished. It stays zero if the run was killed.
	Ended time.Time `json:"ended,omitzero"`
	// StartUp is how long the run waited for the store's first success, in whole seconds. Time includes it.
	StartUp Duration `json:"start_up,omitzero"`
	// When the last fault was healed, on the run's clock. A restarted node counts as healed even if it never
	// serves again.
	//
	// The field is zero if a fault could not be healed, and in files written by older versions.
	Healed Duration `json:"healed,omitzero"`
	// The restarted nodes that were still not serving once all faults were healed, each with the time of its
	// restart.
	Unresponsive map[history.NodeID]Duration `json:"silent,omitempty"`
	// Crashed lists the nodes that faults stopped for good, if Crash is CrashStop. Nothing is demanded of them.
	Crashed []history.NodeID `json:"crashed,omitempty"`
	// HeldStarts lists the restarts that were disturbed because a role that the node needs was away.
	HeldStarts []cluster.HeldStart `json:"held_starts,omitempty"`
	// PeerListsDiffer is set if each node knew itself by another address than its peers did.
	PeerListsDiffer bool `json:"peer_lists_differ,omitempty"`
	// PeerListTrial says whether control runs have traced a violation to those addresses.
	PeerListTrial PeerListTrial `json:"peer_list_trial,omitempty"`
	// GivenFiles lists the files in the nodes' data directories that Senkei wrote before the first start.
	GivenFiles []string `json:"given_files,omitempty"`
	// Exited is set if every node that serves clients had exited for good when the final reads began.
	Exited bool `json:"exited,omitempty"`
	// Recovery records how the store came back from the faults.
	Recovery recovery.Record `json:"recovery,omitzero"`
	// ProgramOutcome records the checks of the workload program and of client programs.
	ProgramOutcome ProgramOutcome `json:"program_outcome,omitzero"`
	// FileSizes holds the sizes in bytes of the files on which the verdict rests, by name, so that an incomplete copy is
	// noticed. It is nil if the run was killed, and in files written by older versions.
	FileSizes map[string]int64 `json:"file_sizes,omitempty"`
	// FullDisk says how it showed that this machine's disk was full under the nodes. If it is set, the verdict is
	// unknown, whatever the history shows.
	FullDisk string `json:"full_disk,omitempty"`
	// RuntimeFailure says which of Senkei's own parts broke during the run. It too makes the verdict unknown.
	RuntimeFailure string `json:"runtime_failure,omitempty"`
	// ClosedConnections counts the idle connections that Senkei's proxies closed to save open files.
	ClosedConnections int `json:"closed_connections,omitempty"`
	// Played lists the scenes that were played to their end, with every fault in force.
	Played scenes.Names `json:"played,omitempty"`
	// Situations says which of the situations that Raft has rules for were seen. It is empty if the run looked for none.
	Situations []Situation `json:"situations,omitempty"`
	// Failover is set if the other nodes were seen to take over while a fault held their leader.
	Failover bool `json:"failover,omitempty"`
	// NotTested lists the run's omissions, the gravest first. It is empty in files written by older versions.
	NotTested []Omission `json:"not_tested,omitempty"`
	// Untested holds the warnings that older versions wrote in place of NotTested.
	Untested []string `json:"untested,omitempty"`
	// Repeated holds the start times, in nanoseconds, of the operations that a client repeated at a second node. The
	// history names that node.
	Repeated []time.Duration `json:"repeated,omitempty"`
	// IdleRemedies holds, for each node that never served, the change to the description which says that this is by design.
	IdleRemedies map[history.NodeID]string `json:"idle_remedies,omitempty"`
	// Unanswered lists the kinds of maintenance request that the store got, but never answered. They do not count as tested.
	Unanswered []string `json:"unanswered,omitempty"`
	// Compactions holds the time of each request "compact", also if it failed. It is set only with CompactsOnRequest.
	Compactions []history.Period `json:"compactions,omitempty"`
	// DiskCalls counts the nodes' disk calls after the first success, if the nodes had Senkei's disks.
	DiskCalls []cluster.DiskCallCount `json:"disk_calls,omitempty"`
	// DisksUnused lists the kinds of fault that hit none of the store's data. Each has an entry in Problems.
	DisksUnused []string `json:"disks_unused,omitempty"`
	// OrderTrial is set if a simulation has tested whether its failures need a power cut that broke a journal's order.
	OrderTrial *OrderTrial `json:"order_trial,omitempty"`
	// Outages lists the periods in which all nodes of some role were down. They are recorded only for
	// in-memory stores (Crash == KeepsNothing).
	Outages []Outage `json:"outages,omitempty"`
	// PartialFaults holds the times, in nanoseconds, of the recorded faults that are only a part of a failed injection.
	PartialFaults []time.Duration `json:"partial_faults,omitempty"`
	// UnseenFaults lists the recorded faults that others hid from every probe. They do not count as tested.
	UnseenFaults []nemesis.UnseenFault `json:"unseen_faults,omitempty"`
	// Deviations lists the periods in which a fault was unconfirmed, unhealed, late or skipped.
	Deviations []nemesis.Deviation `json:"deviations,omitempty"`
	// Problems lists the failures of the harness or of a node that the history does not record. A run with
	// problems is never judged valid, but it can still show a violation.
	Problems []string `json:"problems,omitempty"`
	// Interrupted is set if the run was cancelled. One of the Problems says so too.
	Interrupted bool `json:"interrupted,omitempty"`
	// Unsupported is set if a node did something that cannot be simulated, fails only there, or did not start. The
	// verdict is then unknown, whatever the history shows.
	Unsupported string `json:"unsupported,omitempty"`
	// Notes are remarks for the report that do not affect the verdict.
	Notes []string `json:"notes,omitempty"`
	// Remarks lists those Notes and Problems that are no cause for a warning.
	Remarks []string `json:"remarks,omitempty"`
	// Symptoms lists those Notes and Problems that follow if a node or the service stops. They are no cause for a
	// warning if the verdict reports such a failure.
	Symptoms []string `json:"symptoms,omitempty"`
	// NoteKinds holds the notes from which the runner filled Problems, Notes, Remarks and Symptoms, each with its kind.
	// It serves the verdict. Other programs read and edit the lists, which prevail if the two differ.
	NoteKinds []Note `json:"note_kinds,omitempty"`
	// Missed lists the schedule steps that were not applied, each with the reason.
	Missed []string `json:"missed,omitempty"`
	// Bypass describes how the nodes evaded a network fault of a scene, if they did.
	Bypass string `json:"bypass,omitempty"`
	// Fired has the number of a schedule step, from 1, for each time that it took effect as planned.
	Fired []int `json:"fired,omitempty"`
	// If a simulation violated an invariant, this field describes the violation.
	Broken string `json:"broken,omitempty"`
	// These fields hold the facts that Broken describes: the invariant's name, what violated it, and when.
	BrokenRule    string   `json:"broken_rule,omitempty"`
	BrokenMessage string   `json:"broken_message,omitempty"`
	BrokenAt      Duration `json:"broken_at,omitzero"`
	// DesignOnly is set if the violated invariant (see Broken) is only a design rule. Senkei's own Raft node
	// then deviated from its design, but no violation of safety or liveness was seen.
	DesignOnly bool `json:"design_only,omitempty"`
	// LivenessUnjudged is set if the simulator gave no verdict on liveness: the cluster did not recover, but
	// it had lost too many disks for that to count as a bug.
	LivenessUnjudged bool `json:"liveness_unjudged,omitempty"`
	// The nodes that were left running after the run, each with its client address (host:port). The faults on
	// these nodes are still active. The map is empty if the cluster was removed.
	Kept map[history.NodeID]string `json:"kept,omitempty"`
	// How often the nodes installed a snapshot or changed membership, as seen by polling their status.
	Observed Observed `json:"observed"`
}

// Observed counts events seen on the nodes. The counts are lower bounds: nodes are polled ten times
// a second, so events between polls or just before a crash can be missed.
type Observed struct {
	Snapshots         int `json:"snapshots_installed"`
	MembershipChanges int `json:"membership_changes"` // committed changes only
	// Voters is true if the nodes' status lists voting members. Such a store is assumed to need a majority of
	// its nodes for every write. The availability check then reports a violation if a write succeeds while no
	// majority can form.
	Voters bool `json:"voters,omitempty"`
}

// Outage is a period in which all nodes were down, or all nodes of one role.
//
// Say that A is already down, and a fault kills B, the only other node. The outage starts when that fault
// begins, since we do not know exactly when B stopped. It ends when A or B is restarted.
//
// Outages are stored in a run's test.json, so the JSON names must not change (see docs/compatibility.md).
type Outage struct {
	From Duration `json:"from"`
	To   Duration `json:"to"`
}

// ProgramOutcome says how the user's programs fared in a run. Its times are on the run's clock.
type ProgramOutcome struct {
	cluster.ProgramChecks
	FailedAt Duration `json:"failed_at,omitzero"` // when the Failure was noticed

	// The other fields are about the workload program.
	Problem  string   `json:"problem,omitempty"`  // how it crashed, hung or checked nothing
	ExitedAt Duration `json:"exited_at,omitzero"` // when it ended by itself
	FinalAt  Duration `json:"final_at,omitzero"`  // when it was told to make its last checks
}

// PeerListTrial is the result of the control runs that follow a violation among nodes with different lists of peers. A
// correct store may fail with such lists, for example if it hashes the addresses to place its keys.
type PeerListTrial string

// The results of a trial. They are stored in test.json.
const (
	PeerListsUntried PeerListTrial = ""        // there was no control run, or it was undecided
	PeerListsBlamed  PeerListTrial = "blamed"  // without faults, the store fails with different lists, and passes with one
	PeerListsCleared PeerListTrial = "cleared" // without faults, it passes with different lists, or fails with one too
)

// ErrRuntimeFailed means that a run ended early because a part of the runtime broke, such as the relay to Docker's
// containers. The nodes may have seemed silent only for that reason.
var ErrRuntimeFailed = errors.New("a part of Senkei failed, which says nothing about the store")
