package record

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/record/facts"
	"senkei/history"
	"senkei/nemesis"
)

// RulesVersion numbers the rules by which the clients and the faults of a run act. Every run follows the current rules. A
// failure that was recorded under other rules may be out of their reach, so its absence confirms no fix.
//
// Raise it when the same input and the same answers of a store lead to other requests or faults. Every saved scenario must
// then be measured again, unless [Test.HasCurrentRules] exempts it.
const RulesVersion = 3

// HasCurrentRules reports whether the given version of the rules plays t as the current one does.
func (t Test) HasCurrentRules(version int) bool {
	// Version 2 differs only in the order of the default scenes. A replay on real nodes has the recorded order.
	ordersScenes := t.Profile == nemesis.DefaultMix && t.Traits().SimulatesPrograms()
	return version == RulesVersion || version == 2 && !ordersScenes
}

// Record is the content of test.json: a run's input, and how the run went. The runner writes the file when it starts,
// and again with the outcome when it ends. The verdict is made from it, so a run can be checked again at any time.
//
// The fields of all parts lie side by side in the file. Their JSON names are a stored format, and must not change. See
// docs/compatibility.md.
type Record struct {
	Test
	Derived
	Outcome
}

// Derived holds the facts that the runner adds before the cluster starts. Most come from the system and the schedule,
// which the verdict does not see.
type Derived struct {
	// RulesVersion is the [RulesVersion] by which the run was played.
	RulesVersion int `json:"rules_version,omitempty"`
	// KeyPrefix is the prefix that every key has in the store. The history records the keys without it. It is
	// set only if the store may hold data from before the run.
	KeyPrefix string `json:"key_prefix,omitempty"`
	// Secrets names the environment variables whose values are masked wherever the nodes' logs are quoted. It is set only
	// in stored runs whose logs were saved without masking.
	Secrets []string `json:"secrets,omitempty"`
	// Logs says which checks apply to the nodes' own output, such as lines that must not appear.
	Logs cluster.LogChecks `json:"logs,omitzero"`
	// WorkloadProgram is set if the store has a workload program.
	WorkloadProgram bool `json:"workload_program,omitempty"`
	// Replicas is set if the nodes that serve clients are asked for their index and hash.
	Replicas bool `json:"replicas,omitempty"`
	// ReplicasAtRest is set if their hashes need agree only once they have settled.
	ReplicasAtRest bool `json:"replicas_at_rest,omitempty"`
	// Plays says which steps of the planned schedule belong to which scene.
	Plays []facts.Play `json:"plays,omitempty"`
}

// SurvivingClientNodes returns the nodes that serve clients, without those that have stopped for good.
func (t Record) SurvivingClientNodes() []history.NodeID {
	hasCrashed := func(n history.NodeID) bool { return slices.Contains(t.Crashed, n) }
	return slices.DeleteFunc(slices.Clone(t.ClientNodes()), hasCrashed)
}
