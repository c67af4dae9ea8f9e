package record

import (
	"cmp"
	"slices"
	"time"

	"senkei/checker/isolation"
	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// Test holds the input of a run: the settings that decide what it does, and its [Provenance]. A field that is added here
// reaches replays, shrinking and scenarios without being named there.
//
// The JSON names are a stored format, and must not change. See docs/compatibility.md.
type Test struct {
	Name   string `json:"name"`
	System string `json:"system"`
	// PromiseText is the system's own statement of its guarantees, for people to read. It may be empty.
	PromiseText string `json:"promise,omitempty"`
	// Described is set if the system has a YAML description.
	Described bool `json:"described,omitempty"`
	// PromisedModel is the consistency model that the system promises, as named in package consistency. The run is checked
	// against that model. If the field is empty or "none", the run is checked against the workload's own
	// property, such as linearizability.
	PromisedModel string `json:"promised,omitempty"`
	// Crash says how much data the store is allowed to lose in a crash:
	//
	//   - KeepsAcknowledged: a write that was never acknowledged may be lost, even after a client has read
	//     it.
	//   - KeepsNothing: everything may be lost if all nodes are down at once.
	//   - CrashStop: nothing may be lost, but only a minority crashes, and never returns.
	//   - Any other value, including "": a write must survive once it has been acknowledged or read.
	Crash string `json:"crash,omitempty"`
	// StaleReads lets a read return any earlier value, while writes stay linearizable. It has no effect if
	// the Promised field names a model weaker than linearizability.
	StaleReads bool `json:"stale_reads,omitempty"`
	// MajorityServes is set if the store promises to accept writes while a minority of its nodes is away.
	MajorityServes bool `json:"majority_serves,omitempty"`
	// Terms is ExclusiveTerms or SharedTerms if the store says whether two nodes may lead one term.
	Terms string `json:"terms,omitempty"`
	// StoreWideRevisions promises that each change of any register gets a higher revision than all before it.
	StoreWideRevisions bool `json:"store_wide_revisions,omitempty"`
	// DeleteRevisions is set if every delete that finds its key returns a revision.
	DeleteRevisions bool `json:"delete_revisions,omitempty"`
	// AtomicWatches promises that a lasting watch delivers all changes of a revision at once.
	AtomicWatches bool `json:"atomic_watches,omitempty"`
	// CompactsOnRequest promises that only the maintenance request "compact" discards old revisions, and only those
	// that the store had reached when the request ended.
	CompactsOnRequest bool `json:"compacts_on_request,omitempty"`
	// Direct is set if each operation contacts only one node: the one named in the history. Repeated lists
	// the exceptions.
	Direct bool `json:"direct,omitempty"`
	// AsksLeader is set if clients send every operation to the leader.
	AsksLeader bool   `json:"asks_leader,omitempty"`
	Runtime    string `json:"runtime"`
	Bug        string `json:"bug,omitempty"` // deliberately injected bug
	Workload   string `json:"workload"`
	// With lists those of the workload's Extras that the system supports; see [workloads.Options].
	With []history.Func `json:"with,omitempty"`
	// The kinds of operation that were left out of the workload because the system does not support them.
	Without []history.Func   `json:"without,omitempty"`
	Nemesis []string         `json:"nemesis"`           // fault kinds; each must be applied at least once
	Profile string           `json:"profile,omitempty"` // one of scenes.Mixes, or a scene; runs store its ID
	Nodes   []history.NodeID `json:"nodes"`
	// Skip lists the kinds of fault and the scenes that the user left out.
	Skip nemesis.Skip `json:"skip,omitempty"`
	// Disk is the model of the nodes' disks in a power cut: PosixDisk, which is the default, or JournalDisk.
	Disk string `json:"disk,omitempty"`
	// Roles assigns a role to each of the Nodes. It is empty if all nodes are alike and form one quorum.
	Roles   cluster.Roles `json:"roles,omitempty"`
	Clients int           `json:"clients"`
	Keys    int           `json:"keys"`
	// OpsPerKey bounds the operations on one key.
	OpsPerKey int     `json:"ops_per_key"`
	Rate      float64 `json:"rate"` // operations started per second; 0 is unlimited
	// These three fields are copied to workloads.Options. Skew makes some keys busier than others, Reads is
	// the fraction of operations that are reads, and ValueBytes is the minimum length of a written value.
	Skew       float64 `json:"skew,omitempty"`
	Reads      float64 `json:"reads,omitempty"`
	ValueBytes int     `json:"value_bytes,omitempty"`
	// TxnLength is the maximum number of operations in a transaction; see workloads.Options. Level is the
	// isolation level that transactions are checked against. If Level is empty, the workload's default
	// applies.
	TxnLength int             `json:"txn_length,omitempty"`
	Level     isolation.Level `json:"level,omitempty"`
	// The isolation level that transactions request from the system. It is empty if the system offers no
	// choice.
	Isolation string `json:"isolation,omitempty"`
	// LevelSummary names the requested, promised and checked isolation levels, for display.
	LevelSummary string   `json:"judged,omitempty"`
	Time         Duration `json:"time"` // length of the main phase, in which clients run under faults
	// TimeMin, if set, makes Time only the limit of a run with the default scenes. Its main phase ends once it has lasted
	// for TimeMin, and has played every scene.
	TimeMin   Duration `json:"time_min,omitzero"`
	OpTimeout Duration `json:"op_timeout"`
	// The timing of faults. Hold is the mean duration of a randomly generated fault, and Interval is the
	// mean time between such faults. Recover is how long the store may take to recover after the last fault
	// is healed. For each, 0 selects a default that suits most stores.
	Hold     Duration `json:"hold,omitzero"`
	Interval Duration `json:"interval,omitzero"`
	Recover  Duration `json:"recover,omitzero"`
	Seed     uint64   `json:"seed"`
	// ProgramSeed is the seed of the store's workload program. A run that is derived from this one keeps it, even under
	// another Seed, so that the program makes the same choices.
	ProgramSeed uint64 `json:"program_seed,omitempty"`
	// WrittenSchedule is set if the run's faults were read from a user's schedule.
	WrittenSchedule bool `json:"written_schedule,omitempty"`

	Provenance

	// Started is the time at which the run was begun. It belongs to the provenance, but is declared here so that a
	// literal of Test can name it.
	Started time.Time `json:"started"`
	// FailFast stops the run as soon as a violation is found. The cluster is then left running as it is,
	// unless Discard is set.
	FailFast bool `json:"fail_fast,omitempty"`
	Discard  bool `json:"discard,omitempty"`
	// Verbatim is set if the workload repeats recorded operations at their times. The run then neither waits for
	// the store's first success, nor adapts the operations to the faults.
	Verbatim bool `json:"verbatim,omitempty"`
	// Compress enables zstd compression of the history.
	Compress bool `json:"compress,omitempty"`

	// NodeArgs are extra command-line flags for each node, on top of the flags that the runtime passes.
	NodeArgs []string `json:"node_args,omitempty"`
	// Overrides for the variables in the store's YAML file, each as NAME=VALUE.
	Set []string `json:"set,omitempty"`
	// Chosen lists the settings that the seed moved away from their defaults, each as a flag such as "--reads=0.9".
	Chosen []string `json:"chosen,omitempty"`
	// Compose lists the Docker Compose files whose services are the nodes. Senkei guesses how to use those
	// services, and the next three fields override its guesses. ComposeNodes names the services that are
	// nodes, ComposePort is their client port, and ComposeData is their data folder.
	Compose      []string `json:"compose,omitempty"`
	ComposeNodes []string `json:"compose_nodes,omitempty"`
	ComposePort  int      `json:"compose_port,omitempty"`
	ComposeData  string   `json:"compose_data,omitempty"`
	// Helpers lists the other services of the compose files. Partitions do not cut their links.
	Helpers []string `json:"helpers,omitempty"`
	// Binaries lists the system's executables, as NAME=PATH.
	Binaries []string `json:"binaries,omitempty"`
	// Upgrades lists other versions of the executables in Binaries, also as NAME=PATH.
	Upgrades []string `json:"upgrades,omitempty"`
	// The definitions of the user-defined fault kinds that the schedule uses. A user-defined kind replaces a
	// built-in kind of the same name.
	Defined []nemesis.Definition `json:"defined_faults,omitempty"`
	// The expectations from the schedule, such as "commits: none".
	Expect []nemesis.StepExpectation `json:"expect,omitempty"`
}

// Provenance says where, and by which command, a run was made. It has no effect on the run's course.
type Provenance struct {
	Replay string `json:"replay"` // the command that repeats the run
	// WorkDir is the absolute path of the folder in which the run was started. A replay needs it to find the store's
	// files in another checkout. It is empty in files written by older versions.
	WorkDir string `json:"work_dir,omitempty"`
	// Files holds the contents of the files that the Replay command needs, such as the schedule. The keys are the
	// files' paths.
	Files map[string]string `json:"files,omitempty"`
	// Masked lists the keys of Files in whose contents a placeholder stands for a secret.
	Masked []string `json:"masked_files,omitempty"`
	// Unquoted lists the further files that the command needs, which are private, binary or too long for Files.
	Unquoted []string `json:"unquoted_files,omitempty"`
	// Commit is the Git commit of the checkout that holds the store's description, if there is one.
	Commit string `json:"commit,omitempty"`
	// Programs lists the executables that must be in PATH, according to the store's YAML file.
	Programs []string `json:"programs,omitempty"`
	Version  string   `json:"version"`
	// Owner identifies the senkei process that executes the run, so that others can tell whether the run is
	// still in progress (see package owner). It may be empty.
	Owner string `json:"owner,omitempty"`
}

// Settings returns t without its provenance. Another run can be made from the result.
func (t Test) Settings() Test { return t.WithProvenance(Test{}) }

// WithProvenance returns t with the Provenance and the start time of source.
func (t Test) WithProvenance(source Test) Test {
	t.Provenance, t.Started = source.Provenance, source.Started
	return t
}

// Validate returns an error if a workload parameter or the model of the disks is invalid.
func (t Test) Validate() error {
	return cmp.Or(t.WorkloadOptions().Validate(), CheckDiskModel(t.Disk))
}

// Traits returns the traits of the test's runtime.
func (t Test) Traits() traits.Runtime { return traits.Of(t.Runtime) }

// MustRecover reports whether the rule of package recovery applies. The simulator of plans and Maelstrom's workloads
// have their own rules for liveness.
func (t Test) MustRecover() bool { return !t.Traits().OwnLivenessRule }

// MaySkipFaults reports whether the run is a test even if some of its faults do not happen, or meet no operation.
// The faults of the profile "mixed" compete for their targets, and other seeds make up for those that lose.
func (t Test) MaySkipFaults() bool {
	return t.Traits().SimulatesPrograms() && t.Profile == scenes.MixedProfile
}

// NodeRoles returns the roles of the nodes. If t.Roles is empty, all nodes share a single role.
func (t Test) NodeRoles() cluster.Roles { return t.Roles.For(t.Nodes) }

// ClientNodes returns the nodes to which clients send operations.
func (t Test) ClientNodes() []history.NodeID { return t.NodeRoles().ClientNodes() }

// WorkloadOptions returns the parameters of the test's workload.
func (t Test) WorkloadOptions() workloads.Options {
	// By default, some clients only read and others only write. But a weak promise is mostly about what a client sees of
	// its own writes. So each client stays on one key, and any share of reads makes it do both.
	isWeak := Record{Test: t}.Guarantees().IsWeak()
	if isWeak {
		t.Reads = cmp.Or(t.Reads, 0.5)
	}
	return workloads.Options{
		Clients: t.Clients, Nodes: len(t.ClientNodes()), Keys: t.Keys, OpsPerKey: t.OpsPerKey, Rate: t.Rate,
		Skew: t.Skew, Reads: t.Reads, ValueBytes: t.ValueBytes, TxnLength: t.TxnLength, Without: t.Without,
		With: t.With, KeyPerClient: isWeak,
	}
}

// HasOnlyProgram reports whether the workload program takes the place of Senkei's clients, so that the history has no
// operations.
func (t Test) HasOnlyProgram() bool { return t.Workload == workloads.Program().Name }

// ClientsMin returns the number of clients that gives each node a reader and a writer, so that writes reach the store
// whichever nodes are away.
func (t Test) ClientsMin() int { return 2 * len(t.Nodes) }

// CanTestMajority reports whether [scenes.Availability] shows if a bare majority of the store serves.
func (t Test) CanTestMajority() bool {
	// A lock may stay with a client of a dead node. The clients then turn to other locks, but only to test a promise.
	if w, err := workloads.Named(t.Workload); err == nil && TakesLocks(w) && !t.MajorityServes {
		return false
	}

	restartsWithData := t.Crash != KeepsNothing
	return restartsWithData && t.Clients >= t.ClientsMin() && !t.HasOnlyProgram()
}

// TakesLocks reports whether the clients of w acquire locks.
func TakesLocks(w workloads.Workload) bool { return slices.Contains(w.Functions, history.Acquire) }
