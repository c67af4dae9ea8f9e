package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/internal/base/textfmt"
)

// Kinds returns the built-in kinds of fault. Every new built-in kind must be listed here. A caller may append
// kinds of its own to the result.
func Kinds() Table {
	return Table{
		haltKind[killed](),
		haltKind[frozen](),
		partitionKind,
		memberKind,
		transferKind,
		haltKind[unpowered](),
		replaceKind,
		clockKind,
		diskKind,
		trafficKind,
		delayKind,
		shareKind[packetDropped](),
		shareKind[packetDuplicated](),
		shareKind[packetReordered](),
		shareKind[packetCorrupted](),
		bandwidthKind,
		haltKind[terminated](),
		restartKind,
		cpuKind,
		memoryKind,
		resetKind,
		flapKind,
		clientsKind,
		crashKind,
		stallKind,
	}
}

// Kind holds the metadata of one kind of fault. Create one with Describe.
type Kind struct {
	Summary    string      // one line for "senkei faults"
	Example    string      // a step of a schedule file
	More       []string    // further examples: every variant worth testing on its own
	Parameters []Parameter // the kind's own fields of a step, in file order

	// NodesMin is the smallest cluster size that the fault supports, and is at least 1. The field TooFew
	// holds the error message for a smaller cluster.
	NodesMin int
	TooFew   string
	// LosesDisks is set if the fault can destroy its targets' data. Such a fault may hit only a minority of
	// the nodes; see budget.go.
	LosesDisks bool

	// Draw returns a random fault for a plan. The planner calls Bind on the fault later.
	//
	// Take care when editing a Draw function. Adding, removing or reordering its random calls changes the
	// plan of every seed.
	Draw func(*Draws) Fault

	isRequest bool // see IsRequest

	zero Fault
	read func(ast.Node) (Step, error)
}

// Parameter is one field of a fault in a schedule file.
type Parameter struct {
	Name    string
	Meaning string
	Range   string // the valid values
}

// TargetsParameter returns the documentation of a fault's Targets field. The arguments are the symbolic
// targets, such as Leader, that the field accepts in addition to node names.
func TargetsParameter(of ...Spec) Parameter {
	return Parameter{
		"targets", "the nodes that are hit",
		"a list such as [n1, n2], or " + textfmt.JoinCommas(of) + ", trigger, or step-1 for the targets of that step",
	}
}

// Describe makes a new type of fault usable in schedules. F is the struct that implements the fault, and k holds
// its documentation, such as a summary and an example. Describe returns a copy of k that also knows the fault's
// name, and how to parse the fault from a schedule file.
//
// F's yaml tags name the fields in schedule files, and its json tags name them in histories. Stored runs contain
// both, so a built-in fault must keep its field names; see docs/compatibility.md.
func Describe[F Fault](k Kind) Kind {
	var zero F
	k.zero = zero
	k.read = readFault[F]
	k.NodesMin = max(k.NodesMin, 1)
	return k
}

// Name returns the name that schedules and histories use for this kind of fault, such as "kill". It equals
// the result of Fault.Kind.
func (k Kind) Name() string { return k.zero.Kind() }

// Zero returns a fault of this kind without targets or other settings. Its type tells the kinds apart.
func (k Kind) Zero() Fault { return k.zero }

// Decode reads a step of this kind from its YAML, in the exact form that [WriteSchedule] writes.
func (k Kind) Decode(n ast.Node) (Step, error) { return k.read(n) }

// Needs lists the capabilities that a cluster must have for a plan to use this kind.
func (k Kind) Needs() []cluster.Capability { return k.zero.Needs() }

// Steps parses the kind's example steps, k.Example and k.More, and returns them as a schedule.
func (k Kind) Steps() (Schedule, error) {
	return Table{k}.parse("- " + strings.Join(append([]string{k.Example}, k.More...), "\n- ") + "\n")
}

// CheckNodeCount returns an error if this kind of fault needs more nodes.
func (k Kind) CheckNodeCount(nodes int) error {
	if nodes < k.NodesMin {
		return errors.New(k.TooFew)
	}
	return nil
}

// Table is a list of fault kinds, without duplicates. It determines which faults a schedule file may use, or
// which faults a generated schedule may contain.
type Table []Kind

// Names returns the names in the order of the table.
func (t Table) Names() []string {
	names := make([]string, len(t))
	for i, k := range t {
		names[i] = k.Name()
	}
	return names
}

// Named returns the kind with this name. The error lists the valid names.
func (t Table) Named(name string) (Kind, error) {
	i := slices.IndexFunc(t, func(k Kind) bool { return k.Name() == name })
	if i < 0 {
		return Kind{}, fmt.Errorf("fault %.40q is none of %s", name, textfmt.JoinCommas(t.Names()))
	}
	return t[i], nil
}

// Choose returns the kinds with these names, in the order of the names.
func (t Table) Choose(names ...string) (Table, error) {
	var chosen Table
	for _, name := range names {
		k, err := t.Named(name)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, k)
	}
	return chosen, nil
}
