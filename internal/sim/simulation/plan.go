package simulation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/history"
	"senkei/internal/sim"
	"senkei/nemesis"
	"senkei/node/limits"
	"senkei/node/replica"
)

// planVersion numbers the rules by which a plan is played. Raise it whenever the meaning of a plan changes. Every plan is
// played by the current rules; see [Plan.HasOtherRules].
//
// Plans are stored in failure.json files, which must stay readable (see docs/compatibility.md). So the JSON names in this
// file must not change.
const planVersion = 2

// Plan is everything that a simulated run depends on, apart from the code. Times are nanoseconds since the run began,
// as in time.Duration. Because times are absolute, removing one operation or fault does not move the others.
type Plan struct {
	Version  int    `json:"version"`
	Seed     uint64 `json:"seed"` // seeds all randomness during the run
	Profile  string `json:"profile"`
	Workload string `json:"workload"`

	Nodes    []history.NodeID `json:"nodes"`
	Clients  int              `json:"clients"` // client i talks to node i mod len(Nodes)
	Settings Settings         `json:"settings"`

	Operations []Operation `json:"operations"` // sorted by At
	Faults     Faults      `json:"faults"`
	// Interventions are actions that drop, hold or release a single message, or that fire a node's election
	// timer. They are sorted by At. A user adds them in an interactive session. Some generated plans have them
	// too, to force extra elections.
	Interventions []Intervention `json:"interventions,omitempty"`
	// A run has two phases, and these are their lengths. In the safety phase, operations start and faults are
	// injected. In the liveness phase, a majority of the nodes is healed for good, and must converge and
	// serve requests before the time is up.
	Safety   time.Duration `json:"safety"`
	Liveness time.Duration `json:"liveness"`
	// If Elect is set, the nodes must agree on a leader and on its commit index in the liveness phase, even
	// if the plan has no clients.
	//
	// The field applies only to a user's own node implementation. Senkei's reference node is always held to
	// this requirement.
	Elect bool `json:"elect,omitempty"`
	// Changes allows membership changes in the plan. It also adds a check: at the end of the run, the
	// cluster must accept a membership change. It applies only to a user's own node implementation.
	Changes bool `json:"changes,omitempty"`
	// At the end of a run, the simulator heals just a majority of the nodes, and checks that they recover
	// without the others. Order lists all nodes, and the simulator picks that majority from the front of the
	// list.
	Order []history.NodeID `json:"order"`
	// Final holds the reads that are issued at the end of the run, after a majority of the nodes has been
	// healed. Those nodes must answer them.
	Final []history.Input `json:"final"`
}

// Settings configures the simulated cluster.
type Settings struct {
	ElectionTimeout   time.Duration `json:"election_timeout"`
	HeartbeatInterval time.Duration `json:"heartbeat_interval"`
	Lease             time.Duration `json:"lease"`
	SnapshotMargin    uint64        `json:"snapshot_margin"`
	ChunkBytes        int           `json:"chunk_bytes"` // 0 means the default of real nodes
	RequestTimeout    time.Duration `json:"request_timeout"`
	Bounds            limits.Bounds `json:"bounds,omitzero"`
	Tick              time.Duration `json:"tick"`
	WorkMax           time.Duration `json:"work_max"`
	Rates             []int         `json:"rates"` // clock rates of the nodes, in parts per million
	Network           sim.Network   `json:"network"`
	Disk              sim.Disk      `json:"disk"`
	Client            sim.Clients   `json:"client"`
	Visitors          sim.Visitors  `json:"visitors,omitzero"`
}

// Operation is a planned client operation. It starts at its planned time, unless the client is still busy
// with an earlier operation. In that case it starts as soon as the client is free.
type Operation struct {
	At     time.Duration `json:"at"`
	Client int           `json:"client"`
	// Node is the node to which the operation is sent. If it is empty, the operation goes to the client's
	// usual node.
	Node history.NodeID `json:"node,omitempty"`
	// Fallback is the node at which a real client may repeat the operation, if any.
	Fallback history.NodeID `json:"fallback,omitempty"`
	history.Input
}

// Faults is a fault schedule. In JSON, each step is a string in the syntax of a schedule file.
type Faults nemesis.Schedule

// MarshalJSON writes a list of texts such as "{at: 3s, for: 2s, fault: kill, targets: [n1]}".
func (f Faults) MarshalJSON() ([]byte, error) {
	steps := []string{}
	for _, step := range f {
		var line bytes.Buffer
		if err := nemesis.WriteSchedule(&line, nemesis.Schedule{step}); err != nil {
			return nil, err
		}
		steps = append(steps, strings.TrimPrefix(strings.TrimSpace(line.String()), "- "))
	}
	return json.Marshal(steps)
}

// UnmarshalJSON reads what MarshalJSON writes.
func (f *Faults) UnmarshalJSON(text []byte) error {
	var steps []string
	if err := json.Unmarshal(text, &steps); err != nil {
		return err
	}
	schedule := "- " + strings.Join(steps, "\n- ")
	if len(steps) == 0 {
		schedule = "[]"
	}
	s, err := nemesis.ReadSchedule(strings.NewReader(schedule), nemesis.Kinds())
	*f = Faults(s)
	return err
}

// Limits on the size of a plan. The values are arbitrary, but lowering one could make a stored plan invalid.
const (
	planBytesMax  = 16 << 20
	nodesMax      = 15
	clientsMax    = 1000
	operationsMax = 100_000
	timeMax       = time.Hour

	// SafetyMax is the longest time for which a plan may run operations and inject faults. It is the upper limit
	// of Plan.Safety.
	SafetyMax = timeMax
)

// Validate returns an error that describes the first invalid part of the plan, if any.
func (p Plan) Validate() error {
	s := p.Settings
	durations := []time.Duration{
		s.ElectionTimeout, s.HeartbeatInterval, s.Lease, s.RequestTimeout, s.Tick, s.WorkMax,
		s.Network.DelayMin, s.Network.DelayMax, s.Network.Jitter, s.Network.ReorderBy, s.Network.LateBy,
		s.Disk.SyncMin, s.Disk.SyncMax, s.Client.DelayMin, s.Client.DelayMax, s.Client.RetryAfter, s.Client.OpTimeout,
		s.Visitors.Every, s.Visitors.Operator, p.Safety, p.Liveness,
	}
	outside := func(d time.Duration) bool { return d < 0 || d > timeMax }
	visitorsTooFast := s.Visitors.Count > 0 && s.Visitors.Every < time.Millisecond
	switch {
	case p.Version < 1 || p.Version > planVersion:
		return fmt.Errorf("version %d; this Senkei knows versions 1 to %d", p.Version, planVersion)
	case len(p.Nodes) < 1 || len(p.Nodes) > nodesMax:
		return fmt.Errorf("%d nodes, not 1 to %d", len(p.Nodes), nodesMax)
	case p.Clients < 1 || p.Clients > clientsMax:
		return fmt.Errorf("%d clients, not 1 to %d", p.Clients, clientsMax)
	case len(p.Operations) > operationsMax || len(p.Final) > operationsMax:
		return fmt.Errorf("more than %d operations", operationsMax)
	case slices.ContainsFunc(durations, outside):
		return fmt.Errorf("a duration is negative or longer than %v", timeMax)
	case s.Network.DelayMax < s.Network.DelayMin || s.Disk.SyncMax < s.Disk.SyncMin ||
		s.Client.DelayMax < s.Client.DelayMin:
		return fmt.Errorf("a largest duration is below its smallest")
	case s.Tick < time.Microsecond || s.RequestTimeout <= 0 || s.Client.OpTimeout <= 0:
		return fmt.Errorf("the tick must be at least a microsecond, and the timeouts positive")
	case s.ChunkBytes < 0 || s.ChunkBytes > limits.ChunkBytesMax:
		return fmt.Errorf("chunks of %d bytes, not 0 to %d", s.ChunkBytes, limits.ChunkBytesMax)
	case !s.Bounds.Valid():
		return fmt.Errorf("a bound is negative, or above that of real nodes")
	case s.Visitors.Count < 0 || s.Visitors.Count > clientsMax || visitorsTooFast:
		return fmt.Errorf("%d visitors, each every %v", s.Visitors.Count, s.Visitors.Every)
	case s.Visitors.Operator > 0 && s.Visitors.Operator < time.Millisecond:
		return fmt.Errorf("an operator who comes every %v, more often than every millisecond", s.Visitors.Operator)
	case len(p.Order) != len(p.Nodes):
		return fmt.Errorf("the order names %d of %d nodes", len(p.Order), len(p.Nodes))
	}
	for i, n := range p.Nodes {
		badName := n == "" || len(n) > limits.IDBytesMax-1
		if badName || slices.Contains(p.Nodes[:i], n) || !slices.Contains(p.Order, n) {
			return fmt.Errorf("node %q is named twice, badly, or not in the order", n)
		}
	}
	// Check that the settings are acceptable to a Raft node, by creating a throwaway node with them.
	node := p.options().Replica
	node.ID = "n1"
	if _, err := replica.New(node, replica.Disk{}, 0); err != nil {
		return fmt.Errorf("no node starts: %w", err)
	}
	for _, r := range s.Rates {
		if r < 1000 || r > 1_000_000_000 {
			return fmt.Errorf("a clock of %d parts per million, not 1,000 to 1,000,000,000", r)
		}
	}
	for i, x := range p.Interventions {
		if outside(x.At) {
			return fmt.Errorf("intervention %d is at %v, not from 0 to %v", i, x.At, timeMax)
		}
		if err := x.Check(); err != nil {
			return fmt.Errorf("intervention %d at %v: %w", i, x.At, err)
		}
	}
	for i, op := range p.Operations {
		if op.Client < 0 || op.Client >= p.Clients || outside(op.At) {
			return fmt.Errorf("operation %d is of client %d at %v", i, op.Client, op.At)
		}
		if op.Node != "" && !slices.Contains(p.Nodes, op.Node) {
			return fmt.Errorf("operation %d is for %q, which is not a node", i, op.Node)
		}
	}
	return nil
}

// options returns the simulator options for the plan.
func (p Plan) options() sim.Options {
	s := p.Settings
	return sim.Options{
		Seed: p.Seed, Nodes: p.Nodes, Tick: s.Tick, WorkMax: s.WorkMax, Network: s.Network, Disk: s.Disk,
		Clients: s.Client, Visitors: s.Visitors, Rates: s.Rates,
		Replica: replica.Config{
			ElectionTimeout: s.ElectionTimeout, HeartbeatInterval: s.HeartbeatInterval, Lease: s.Lease,
			SnapshotMargin: s.SnapshotMargin, ChunkBytes: s.ChunkBytes, RequestTimeout: s.RequestTimeout,
			Bounds: s.Bounds,
		},
	}
}
