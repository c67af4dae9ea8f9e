package harness

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"senkei/checker/isolation"
	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/report"
	"senkei/harness/runner/loop"
	"senkei/harness/verdict/expect"
	"senkei/harness/verdict/facts"
	"senkei/harness/verdict/recovery"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// Maelstrom is the Test.Runtime of runs whose nodes speak Maelstrom's protocol. Such runs have their own set of
// workloads.
const Maelstrom = "maelstrom"

// RulesVersion numbers the rules by which the clients and the faults of a run act. Every run follows the current rules. A
// failure that was recorded under other rules may be out of their reach, so its absence confirms no fix.
//
// Raise it when the same input and the same answers of a store lead to other requests or faults. Every saved scenario must
// then be measured again.
const RulesVersion = 2

// Test is the content of test.json: a run's parameters and how the run ended. Run writes the file when it
// starts, and again with the outcome when it ends. Judge reads it back, so a run can be checked again at any
// time. The JSON names are a stored format, and must not change. See docs/compatibility.md.
//
// The tag "part" says whether a field is among the [Test.Settings].
type Test struct {
	Name   string `json:"name" part:"setting"`
	System string `json:"system" part:"setting"`
	// The system's own statement of its guarantees, as free text for people to read. It may be empty.
	Promise string `json:"promise,omitempty" part:"setting"`
	// Described is set if the system has a YAML description.
	Described bool `json:"described,omitempty" part:"setting"`
	// The consistency model that the system promises, as named in package consistency. The run is checked
	// against that model. If the field is empty or "none", the run is checked against the workload's own
	// property, such as linearizability.
	Promised string `json:"promised,omitempty" part:"setting"`
	// Crash says how much data the store is allowed to lose in a crash:
	//
	//   - KeepsAcknowledged: a write that was never acknowledged may be lost, even after a client has read
	//     it.
	//   - KeepsNothing: everything may be lost if all nodes are down at once.
	//   - CrashStop: nothing may be lost, but only a minority crashes, and never returns.
	//   - Any other value, including "": a write must survive once it has been acknowledged or read.
	Crash string `json:"crash,omitempty" part:"setting"`
	// StaleReads lets a read return any earlier value, while writes stay linearizable. It has no effect if
	// the Promised field names a model weaker than linearizability.
	StaleReads bool `json:"stale_reads,omitempty" part:"setting"`
	// MajorityServes is set if the store promises to accept writes while a minority of its nodes is away.
	MajorityServes bool `json:"majority_serves,omitempty" part:"setting"`
	// Terms is ExclusiveTerms or SharedTerms if the store says whether two nodes may lead one term.
	Terms string `json:"terms,omitempty" part:"setting"`
	// StoreWideRevisions promises that each change of any register gets a higher revision than all before it.
	StoreWideRevisions bool `json:"store_wide_revisions,omitempty" part:"setting"`
	// DeleteRevisions is set if every delete that finds its key returns a revision.
	DeleteRevisions bool `json:"delete_revisions,omitempty" part:"setting"`
	// AtomicWatches promises that a lasting watch delivers all changes of a revision at once.
	AtomicWatches bool `json:"atomic_watches,omitempty" part:"setting"`
	// CompactsOnRequest promises that only the maintenance request "compact" discards old revisions, and only those
	// that the store had reached when the request ended.
	CompactsOnRequest bool `json:"compacts_on_request,omitempty" part:"setting"`
	// Direct is set if each operation contacts only one node: the one named in the history. Repeated lists
	// the exceptions.
	Direct bool `json:"direct,omitempty" part:"setting"`
	// AsksLeader is set if clients send every operation to the leader.
	AsksLeader bool   `json:"asks_leader,omitempty" part:"setting"`
	Runtime    string `json:"runtime" part:"setting"`
	Bug        string `json:"bug,omitempty" part:"setting"` // deliberately injected bug
	Workload   string `json:"workload" part:"setting"`
	// With lists those of the workload's Extras that the system supports; see [workloads.Options].
	With []history.Func `json:"with,omitempty" part:"setting"`
	// The kinds of operation that were left out of the workload because the system does not support them.
	Without []history.Func   `json:"without,omitempty" part:"setting"`
	Nemesis []string         `json:"nemesis" part:"setting"`           // fault kinds; each must be applied at least once
	Profile string           `json:"profile,omitempty" part:"setting"` // one of scenes.Mixes, or a scene; runs store its ID
	Nodes   []history.NodeID `json:"nodes" part:"setting"`
	// Skip lists the kinds of fault and the scenes that the user left out.
	Skip nemesis.Skip `json:"skip,omitempty" part:"setting"`
	// Disk is the model of the nodes' disks in a power cut: PosixDisk, which is the default, or JournalDisk.
	Disk string `json:"disk,omitempty" part:"setting"`
	// Roles assigns a role to each of the Nodes. It is empty if all nodes are alike and form one quorum.
	Roles   cluster.Roles `json:"roles,omitempty" part:"setting"`
	Clients int           `json:"clients" part:"setting"`
	Keys    int           `json:"keys" part:"setting"`
	// KeyPrefix is the prefix that every key has in the store. The history records the keys without it. It is
	// set only if the store may hold data from before the run.
	KeyPrefix string `json:"key_prefix,omitempty" part:"derived"`
	// OpsPerKey bounds the operations on one key.
	OpsPerKey int     `json:"ops_per_key" part:"setting"`
	Rate      float64 `json:"rate" part:"setting"` // operations started per second; 0 is unlimited
	// These three fields are copied to workloads.Options. Skew makes some keys busier than others, Reads is
	// the fraction of operations that are reads, and ValueBytes is the minimum length of a written value.
	Skew       float64 `json:"skew,omitempty" part:"setting"`
	Reads      float64 `json:"reads,omitempty" part:"setting"`
	ValueBytes int     `json:"value_bytes,omitempty" part:"setting"`
	// TxnLength is the maximum number of operations in a transaction; see workloads.Options. Level is the
	// isolation level that transactions are checked against. If Level is empty, the workload's default
	// applies.
	TxnLength int             `json:"txn_length,omitempty" part:"setting"`
	Level     isolation.Level `json:"level,omitempty" part:"setting"`
	// The isolation level that transactions request from the system. It is empty if the system offers no
	// choice.
	Isolation string `json:"isolation,omitempty" part:"setting"`
	// A summary of the requested, promised and checked isolation levels, for display.
	Judged    string   `json:"judged,omitempty" part:"setting"`
	Time      Duration `json:"time" part:"setting"` // length of the main phase, in which clients run under faults
	OpTimeout Duration `json:"op_timeout" part:"setting"`
	// The timing of faults. Hold is the mean duration of a randomly generated fault, and Interval is the
	// mean time between such faults. Recover is how long the store may take to recover after the last fault
	// is healed. For each, 0 selects a default that suits most stores.
	Hold     Duration `json:"hold,omitzero" part:"setting"`
	Interval Duration `json:"interval,omitzero" part:"setting"`
	Recover  Duration `json:"recover,omitzero" part:"setting"`
	Seed     uint64   `json:"seed" part:"setting"`
	Replay   string   `json:"replay" part:"provenance"` // the command that repeats the run
	// ProgramSeed is the seed of the store's workload program. A run that is derived from this one keeps it, even under
	// another Seed, so that the program makes the same choices.
	ProgramSeed uint64 `json:"program_seed,omitempty" part:"setting"`
	// WrittenSchedule is set if the run's faults were read from a user's schedule.
	WrittenSchedule bool `json:"written_schedule,omitempty" part:"setting"`
	// RulesVersion is the [RulesVersion] by which the run was played. [Run] sets it, and it has no effect on a run.
	RulesVersion int `json:"rules_version,omitempty" part:"provenance"`
	// WorkDir is the absolute path of the folder in which the run was started. A replay needs it to find the store's
	// files in another checkout. It is empty in files written by older versions.
	WorkDir string `json:"work_dir,omitempty" part:"provenance"`
	// Files holds the contents of the files that the Replay command needs, such as the schedule. The keys are the
	// files' paths.
	Files map[string]string `json:"files,omitempty" part:"provenance"`
	// Masked lists the keys of Files in whose contents a placeholder stands for a secret.
	Masked []string `json:"masked_files,omitempty" part:"provenance"`
	// Unquoted lists the further files that the command needs, which are private, binary or too long for Files.
	Unquoted []string `json:"unquoted_files,omitempty" part:"provenance"`
	// Commit is the Git commit of the checkout that holds the store's description, if there is one.
	Commit string `json:"commit,omitempty" part:"provenance"`
	// Programs lists the executables that must be in PATH, according to the store's YAML file.
	Programs []string  `json:"programs,omitempty" part:"provenance"`
	Version  string    `json:"version" part:"provenance"`
	Started  time.Time `json:"started" part:"provenance"`
	// Owner identifies the senkei process that executes the run, so that others can tell whether the run is
	// still in progress (see package owner). It may be empty.
	Owner string `json:"owner,omitempty" part:"provenance"`
	// The wall time at which the run's clock read zero, which is after the cluster had started. The field is
	// unset for simulated runs, and in files written by older versions.
	Began time.Time `json:"began,omitzero" part:"outcome"`
	// FailFast stops the run as soon as a violation is found. The cluster is then left running as it is,
	// unless Discard is set.
	FailFast bool `json:"fail_fast,omitempty" part:"setting"`
	Discard  bool `json:"discard,omitempty" part:"setting"`
	// Verbatim is set if the workload repeats recorded operations at their times. The run then neither waits for
	// the store's first success, nor adapts the operations to the faults.
	Verbatim bool `json:"verbatim,omitempty" part:"setting"`
	// Compress enables zstd compression of the history.
	Compress bool `json:"compress,omitempty" part:"setting"`

	// NodeArgs are extra command-line flags for each node, on top of the flags that the runtime passes.
	NodeArgs []string `json:"node_args,omitempty" part:"setting"`
	// Overrides for the variables in the store's YAML file, each as NAME=VALUE.
	Set []string `json:"set,omitempty" part:"setting"`
	// Chosen lists the settings that the seed moved away from their defaults, each as a flag such as "--reads=0.9".
	Chosen []string `json:"chosen,omitempty" part:"setting"`
	// Secrets names the environment variables whose values are masked wherever the nodes' logs are quoted. It is set only
	// in stored runs whose logs were saved without masking.
	Secrets []string `json:"secrets,omitempty" part:"derived"`
	// Compose lists the Docker Compose files whose services are the nodes. Senkei guesses how to use those
	// services, and the next three fields override its guesses. ComposeNodes names the services that are
	// nodes, ComposePort is their client port, and ComposeData is their data folder.
	Compose      []string `json:"compose,omitempty" part:"setting"`
	ComposeNodes []string `json:"compose_nodes,omitempty" part:"setting"`
	ComposePort  int      `json:"compose_port,omitempty" part:"setting"`
	ComposeData  string   `json:"compose_data,omitempty" part:"setting"`
	// Helpers lists the other services of the compose files. Partitions do not cut their links.
	Helpers []string `json:"helpers,omitempty" part:"setting"`
	// Binaries lists the system's executables, as NAME=PATH.
	Binaries []string `json:"binaries,omitempty" part:"setting"`
	// Upgrades lists other versions of the executables in Binaries, also as NAME=PATH.
	Upgrades []string `json:"upgrades,omitempty" part:"setting"`
	// The definitions of the user-defined fault kinds that the schedule uses. A user-defined kind replaces a
	// built-in kind of the same name.
	Defined []nemesis.Definition `json:"defined_faults,omitempty" part:"setting"`
	// Logs says which checks apply to the nodes' own output, such as lines that must not appear.
	Logs cluster.LogChecks `json:"logs,omitzero" part:"derived"`
	// WorkloadProgram is set if the store has a workload program.
	WorkloadProgram bool `json:"workload_program,omitempty" part:"derived"`
	// Replicas is set if the nodes that serve clients are asked for their index and hash.
	Replicas bool `json:"replicas,omitempty" part:"derived"`
	// ReplicasAtRest is set if their hashes need agree only once they have settled.
	ReplicasAtRest bool `json:"replicas_at_rest,omitempty" part:"derived"`
	// The expectations from the schedule, such as "commits: none".
	Expect []expect.Expectation `json:"expect,omitempty" part:"setting"`

	// Ended is the time at which the run finished. It stays zero if the run was killed.
	Ended time.Time `json:"ended,omitzero" part:"outcome"`
	// StartUp is how long the run waited for the store's first success, in whole seconds. Time includes it.
	StartUp Duration `json:"start_up,omitzero" part:"outcome"`
	// When the last fault was healed, on the run's clock. A restarted node counts as healed even if it never
	// serves again.
	//
	// The field is zero if a fault could not be healed, and in files written by older versions.
	Healed Duration `json:"healed,omitzero" part:"outcome"`
	// The restarted nodes that were still not serving once all faults were healed, each with the time of its
	// restart.
	Silent map[history.NodeID]Duration `json:"silent,omitempty" part:"outcome"`
	// Crashed lists the nodes that faults stopped for good, if Crash is CrashStop. Nothing is demanded of them.
	Crashed []history.NodeID `json:"crashed,omitempty" part:"outcome"`
	// HeldStarts lists the restarts that were disturbed because a role that the node needs was away.
	HeldStarts []cluster.HeldStart `json:"held_starts,omitempty" part:"outcome"`
	// PeerListsDiffer is set if each node knew itself by another address than its peers did.
	PeerListsDiffer bool `json:"peer_lists_differ,omitempty" part:"outcome"`
	// PeerListTrial says whether control runs have traced a violation to those addresses.
	PeerListTrial PeerListTrial `json:"peer_list_trial,omitempty" part:"outcome"`
	// GivenFiles lists the files in the nodes' data directories that Senkei wrote before the first start.
	GivenFiles []string `json:"given_files,omitempty" part:"outcome"`
	// Exited is set if every node that serves clients had exited for good when the final reads began.
	Exited bool `json:"exited,omitempty" part:"outcome"`
	// Recovery records how the store came back from the faults.
	Recovery recovery.Record `json:"recovery,omitzero" part:"outcome"`
	// ProgramOutcome records the checks of the workload program and of client programs.
	ProgramOutcome ProgramOutcome `json:"program_outcome,omitzero" part:"outcome"`
	// FileSizes holds the sizes in bytes of the files on which the verdict rests, by name, so that an incomplete copy is
	// noticed. It is nil if the run was killed, and in files written by older versions.
	FileSizes map[string]int64 `json:"file_sizes,omitempty" part:"outcome"`
	// FullDisk says how it showed that this machine's disk was full under the nodes. If it is set, the verdict is
	// unknown, whatever the history shows.
	FullDisk string `json:"full_disk,omitempty" part:"outcome"`
	// RuntimeFailure says which of Senkei's own parts broke during the run. It too makes the verdict unknown.
	RuntimeFailure string `json:"runtime_failure,omitempty" part:"outcome"`
	// ClosedConnections counts the idle connections that Senkei's proxies closed to save open files.
	ClosedConnections int `json:"closed_connections,omitempty" part:"outcome"`
	// Plays says which steps of the planned schedule belong to which scene.
	Plays []facts.Play `json:"plays,omitempty" part:"derived"`
	// Played lists the scenes that were played to their end, with every fault in force.
	Played scenes.Names `json:"played,omitempty" part:"outcome"`
	// Situations says which of the situations that Raft has rules for were seen. It is empty if the run looked for none.
	Situations []report.Situation `json:"situations,omitempty" part:"outcome"`
	// Failover is set if the other nodes were seen to take over while a fault held their leader.
	Failover bool `json:"failover,omitempty" part:"outcome"`
	// NotTested lists the run's omissions, the gravest first. It is empty in files written by older versions.
	NotTested []report.Omission `json:"not_tested,omitempty" part:"outcome"`
	// Untested holds the warnings that older versions wrote in place of NotTested.
	Untested []string `json:"untested,omitempty" part:"outcome"`
	// Repeated holds the start times, in nanoseconds, of the operations that a client repeated at a second node. The
	// history names that node.
	Repeated []time.Duration `json:"repeated,omitempty" part:"outcome"`
	// IdleRemedies holds, for each node that never served, the change to the description which says that this is by design.
	IdleRemedies map[history.NodeID]string `json:"idle_remedies,omitempty" part:"outcome"`
	// Unanswered lists the kinds of maintenance request that the store got, but never answered. They do not count as tested.
	Unanswered []string `json:"unanswered,omitempty" part:"outcome"`
	// Compactions holds the time of each request "compact", also if it failed. It is set only with CompactsOnRequest.
	Compactions []history.Period `json:"compactions,omitempty" part:"outcome"`
	// DiskCalls counts the nodes' disk calls after the first success, if the nodes had Senkei's disks.
	DiskCalls []cluster.DiskCallCount `json:"disk_calls,omitempty" part:"outcome"`
	// DisksUnused lists the kinds of fault that hit none of the store's data. Each has an entry in Problems.
	DisksUnused []string `json:"disks_unused,omitempty" part:"outcome"`
	// OrderTrial is set if a simulation has tested whether its failures need a power cut that broke a journal's order.
	OrderTrial *OrderTrial `json:"order_trial,omitempty" part:"outcome"`
	// Outages lists the periods in which all nodes of some role were down. They are recorded only for
	// in-memory stores (Crash == KeepsNothing).
	Outages []Outage `json:"outages,omitempty" part:"outcome"`
	// PartialFaults holds the times, in nanoseconds, of the recorded faults that are only a part of a failed injection.
	PartialFaults []time.Duration `json:"partial_faults,omitempty" part:"outcome"`
	// UnseenFaults lists the recorded faults that others hid from every probe. They do not count as tested.
	UnseenFaults []loop.UnseenFault `json:"unseen_faults,omitempty" part:"outcome"`
	// Deviations lists the periods in which a fault was unconfirmed, unhealed, late or skipped.
	Deviations []nemesis.Deviation `json:"deviations,omitempty" part:"outcome"`
	// Problems lists the failures of the harness or of a node that the history does not record. A run with
	// problems is never judged valid, but it can still show a violation.
	Problems []string `json:"problems,omitempty" part:"outcome"`
	// Interrupted is set if the run was cancelled. One of the Problems says so too.
	Interrupted bool `json:"interrupted,omitempty" part:"outcome"`
	// Unsupported is set if a node did something that cannot be simulated, fails only there, or did not start. The
	// verdict is then unknown, whatever the history shows.
	Unsupported string `json:"unsupported,omitempty" part:"outcome"`
	// Notes are remarks for the report that do not affect the verdict.
	Notes []string `json:"notes,omitempty" part:"outcome"`
	// Remarks lists those Notes and Problems that are no cause for a warning.
	Remarks []string `json:"remarks,omitempty" part:"outcome"`
	// Symptoms lists those Notes and Problems that follow if a node or the service stops. They are no cause for a
	// warning if the verdict reports such a failure.
	Symptoms []string `json:"symptoms,omitempty" part:"outcome"`
	// NoteKinds holds the notes from which [Run] filled Problems, Notes, Remarks and Symptoms, each with its kind.
	// It serves [Judge]. Other programs read and edit the lists, which prevail if the two differ.
	NoteKinds []note `json:"note_kinds,omitempty" part:"outcome"`
	// Missed lists the schedule steps that were not applied, each with the reason.
	Missed []string `json:"missed,omitempty" part:"outcome"`
	// Bypass describes how the nodes evaded a network fault of a scene, if they did.
	Bypass string `json:"bypass,omitempty" part:"outcome"`
	// Fired has the number of a schedule step, from 1, for each time that it took effect as planned.
	Fired []int `json:"fired,omitempty" part:"outcome"`
	// If a simulation violated an invariant, this field describes the violation.
	Broken string `json:"broken,omitempty" part:"outcome"`
	// These fields hold the facts that Broken describes: the invariant's name, what violated it, and when.
	BrokenRule    string   `json:"broken_rule,omitempty" part:"outcome"`
	BrokenMessage string   `json:"broken_message,omitempty" part:"outcome"`
	BrokenAt      Duration `json:"broken_at,omitzero" part:"outcome"`
	// DesignOnly is set if the violated invariant (see Broken) is only a design rule. Senkei's own Raft node
	// then deviated from its design, but no violation of safety or liveness was seen.
	DesignOnly bool `json:"design_only,omitempty" part:"outcome"`
	// LivenessUnjudged is set if the simulator gave no verdict on liveness: the cluster did not recover, but
	// it had lost too many disks for that to count as a bug.
	LivenessUnjudged bool `json:"liveness_unjudged,omitempty" part:"outcome"`
	// The nodes that were left running after the run, each with its client address (host:port). The faults on
	// these nodes are still active. The map is empty if the cluster was removed.
	Kept map[history.NodeID]string `json:"kept,omitempty" part:"outcome"`
	// How often the nodes installed a snapshot or changed membership, as seen by polling their status.
	Observed Observed `json:"observed" part:"outcome"`
}

// Validate returns an error if a workload parameter or the model of the disks is invalid.
func (t Test) Validate() error { return cmp.Or(t.options().Validate(), CheckDiskModel(t.Disk)) }

// endedEarly reports whether the clients may have stopped before Test.Time, as after an interrupt.
func (t Test) endedEarly() bool {
	isShortSince := func(start time.Time) bool {
		isRealTime := !t.traits().VirtualClock
		return isRealTime && !start.IsZero() && t.Ended.Sub(start) < time.Duration(t.Time)
	}

	// The time since Started includes the build, and the nodes' start and removal. So it can be long even for a run that
	// was stopped before it healed its faults.
	wasStopped := t.Healed == 0 && (t.Interrupted || t.FailFast || isShortSince(t.Began))
	return wasStopped || isShortSince(t.Started)
}

// traits returns the traits of the test's runtime.
func (t Test) traits() traits.Runtime { return traits.Of(t.Runtime) }

// mustRecover reports whether the rule of package recovery applies. The simulator of plans and Maelstrom's workloads
// have their own rules for liveness.
func (t Test) mustRecover() bool { return !t.traits().OwnLivenessRule }

// followsStore reports whether the store sets the tempo of the run, and the clients adapt to the faults.
func (t Test) followsStore() bool {
	return t.mustRecover() && !t.Verbatim
}

// maySkipFaults reports whether the run is a test even if some of its faults do not happen, or meet no operation.
// The faults of the profile "mixed" compete for their targets, and other seeds make up for those that lose.
func (t Test) maySkipFaults() bool {
	return t.traits().SimulatesPrograms() && t.Profile == scenes.MixedProfile
}

// RecoveryTime returns how long the store may take to serve once no fault is in force.
func (t Test) RecoveryTime() time.Duration { return cmp.Or(time.Duration(t.Recover), recoveryTimeout) }

// roles returns the roles of the nodes. If t.Roles is empty, all nodes share a single role.
func (t Test) roles() cluster.Roles { return t.Roles.For(t.Nodes) }

// clientNodes returns the nodes to which clients send operations.
func (t Test) clientNodes() []history.NodeID { return t.roles().ClientNodes() }

func (t Test) options() workloads.Options {
	// By default, some clients only read and others only write. But a weak promise is mostly about what a client sees of
	// its own writes. So each client stays on one key, and any share of reads makes it do both.
	isWeak := t.guarantees().IsWeak()
	if isWeak {
		t.Reads = cmp.Or(t.Reads, 0.5)
	}
	return workloads.Options{
		Clients: t.Clients, Nodes: len(t.clientNodes()), Keys: t.Keys, OpsPerKey: t.OpsPerKey, Rate: t.Rate,
		Skew: t.Skew, Reads: t.Reads, ValueBytes: t.ValueBytes, TxnLength: t.TxnLength, Without: t.Without,
		With: t.With, KeyPerClient: isWeak,
	}
}

// Duration is a time.Duration that JSON shows as "1m0s".
type Duration time.Duration

// MarshalText formats the duration like time.Duration.String.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText parses the duration with time.ParseDuration.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	*d = Duration(v)
	return err
}

// programs returns the paths in t.Binaries and t.Upgrades.
func (t Test) programs() (paths []string) {
	for _, named := range append(slices.Clone(t.Binaries), t.Upgrades...) {
		_, path, _ := strings.Cut(named, "=")
		paths = append(paths, path)
	}
	return paths
}
