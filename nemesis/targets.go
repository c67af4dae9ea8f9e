package nemesis

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// ErrNoLeader means that a fault needs the leader, but no leader is known.
var ErrNoLeader = errors.New("no leader is known")

// Spec selects a fault's targets by description, such as "leader" or "minority". Bind resolves it to node
// names. To add a Spec, list it in AnySpec and handle it in Spec.draw. If it depends on the leader, also list
// it in Spec.NeedsLeader.
type Spec string

// These constants describe which nodes a fault should hit. They never select a node that another fault has
// stopped, frozen or removed (see Damage.Nodes for the full list). For example, if one of five nodes is down:
//
//   - "all" means the other four;
//   - "majority" still means three nodes;
//   - "leader" fails if the leader is the node that is down.
//
// In some clusters, different nodes have different roles. Followers are then chosen among the nodes that could
// become leader, and minorities and majorities among the nodes that vote. Use Spec.Of to choose among the nodes
// of another role.
const (
	One      Spec = "one"
	Minority Spec = "minority" // at least one node, fewer than half
	Majority Spec = "majority" // the smallest majority
	Leader   Spec = "leader"
	All      Spec = "all"

	Some          Spec = "some"           // any number of nodes, at least one
	MinorityThird Spec = "minority-third" // at least one node, fewer than a third
	// MajorityOrMore is any number of nodes from a majority to all.
	MajorityOrMore Spec = "majority-or-more"
	// Follower is one node other than the leader. Followers is all nodes except the leader.
	Follower  Spec = "follower"
	Followers Spec = "followers"
	// FollowersButOne is all nodes except two: the leader and one follower.
	FollowersButOne Spec = "followers-but-one"
	// LeaderAndFollower are the leader and one other node.
	LeaderAndFollower Spec = "leader-and-follower"
	// LeaderInMinority is the largest minority that includes the leader. Among fewer than five nodes, that is the
	// leader alone.
	LeaderInMinority Spec = "leader-in-minority"
)

// AnySpec lists every keyword that can select a fault's targets, such as "leader" and "minority". References to
// the targets of an earlier step, such as "step-2", and [Trigger] are valid too, but are not listed.
var AnySpec = []Spec{
	One, Some, MinorityThird, Minority, Majority, MajorityOrMore,
	Leader, Follower, Followers, FollowersButOne, LeaderAndFollower, LeaderInMinority, All,
}

// exceedsHalf reports whether s always means more than half of the nodes.
func (s Spec) exceedsHalf() bool {
	return s == Majority || s == MajorityOrMore || s == All
}

// The groups from which a Spec such as "2-nodes" picks a number of nodes.
const (
	CountedNodes     = "nodes"
	CountedFollowers = "followers"
)

// CountedSpec returns the Spec for n nodes of a group, which is [CountedNodes] or [CountedFollowers].
func CountedSpec(n int, group string) Spec { return Spec(fmt.Sprint(n, "-", group)) }

// Count parses a Spec such as "2-followers". It returns 0 and "" for any other Spec.
func (s Spec) Count() (n int, group string) {
	number, group, _ := strings.Cut(string(s), "-")
	if group != CountedNodes && group != CountedFollowers {
		return 0, ""
	}
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 {
		return 0, ""
	}
	return n, group
}

// Targets selects the nodes that a fault hits. Either Spec or Names is set. In a schedule file, a
// Spec is a word and Names is a list: "targets: leader", "targets: [n1, n2]".
type Targets struct {
	Spec  Spec
	Names []history.NodeID
}

// String returns the keyword that selects the targets, such as "leader", if there is one. Otherwise it returns
// the node names, as in "n1, n2".
func (t Targets) String() string {
	if t.Spec != "" {
		return string(t.Spec)
	}
	return textfmt.JoinCommas(t.Names)
}

// IsZero reports whether neither Spec nor Names is set.
func (t Targets) IsZero() bool { return t.Spec == "" && len(t.Names) == 0 }

// MarshalYAML returns the Spec or the list of names.
func (t Targets) MarshalYAML() (any, error) {
	if t.Spec != "" {
		return t.Spec, nil
	}
	return t.Names, nil
}

// MarshalJSON writes the Spec or the list of names.
func (t Targets) MarshalJSON() ([]byte, error) {
	if t.Spec != "" {
		return json.Marshal(t.Spec)
	}
	return json.Marshal(t.Names)
}

// UnmarshalYAML reads a string, such as "leader", into t.Spec, or a list of nodes into t.Names.
func (t *Targets) UnmarshalYAML(n ast.Node) error {
	if _, ok := n.(*ast.SequenceNode); ok {
		return yaml.NodeToValue(n, &t.Names)
	}
	return yaml.NodeToValue(n, &t.Spec)
}

// Check rejects targets that are invalid in any cluster.
func (t Targets) Check() error {
	spec, _ := t.Spec.CutRole()
	switch {
	case t.IsZero():
		return fmt.Errorf("targets are missing: give a list of nodes, or %s", textfmt.JoinCommas(AnySpec))
	case t.Spec == "":
		return CheckNodeNames(t.Names)
	case len(t.Names) > 0:
		return fmt.Errorf("targets are both %q and names", t.Spec)
	case t.Spec != Trigger && !slices.Contains(AnySpec, spec):
		_, repeats := t.Spec.ReferencedStep()
		spares := len(t.Spec.SparedSteps()) > 0
		count, _ := spec.Count()
		if repeats || spares || count > 0 {
			return nil
		}
		return fmt.Errorf("targets %.40q are unknown; choose one of %s, step-1, or write nodes as a list, such as [n1]",
			t.Spec, textfmt.JoinCommas(AnySpec))
	}
	return nil
}

// Bind resolves t to sorted node names. On error it returns t unchanged.
func (t Targets) Bind(v View) (Targets, error) {
	names, err := t.choose(v)
	if err != nil {
		return t, err
	}
	return Targets{Names: names}, nil
}

// bindTargets implements Fault.Bind for a fault with a Targets field. The callback turns a target such as
// "leader" into node names. Call it like this:
//
//	return bindTargets(&f, &f.Targets, Targets.Bind, v)
func bindTargets[F Fault](f *F, t *Targets, bind func(Targets, View) (Targets, error), v View) (Fault, error) {
	bound, err := bind(*t, v)
	*t = bound
	return Bound(*f, err)
}

// choose returns the sorted names of the nodes that t selects in v. It fails if t depends on the leader and
// the leader is unknown. It also fails if other faults occupy too many of the nodes.
func (t Targets) choose(v View) ([]history.NodeID, error) {
	if err := t.Check(); err != nil {
		return nil, err
	}
	if step, ok := t.Spec.ReferencedStep(); ok {
		hit, err := v.hitBy(step)
		if err != nil {
			return nil, err
		}
		return requireFree(v, hit)
	}
	if steps := t.Spec.SparedSteps(); len(steps) > 0 {
		v.Held = slices.Clone(v.Held)
		for _, step := range steps {
			hit, err := v.hitBy(step)
			if err != nil {
				return nil, err
			}
			v.Held = append(v.Held, Damage{Nodes: hit})
		}
		switch t.Spec.beforeBut() {
		case All:
			v.Nodes = v.LeaderNodes()
			return All.draw(v)
		case HalfOfFollowers:
			return Targets{Spec: CountedSpec(max(len(v.LeaderNodes())/2, 1), CountedFollowers)}.choose(v)
		default:
			return Targets{Spec: Follower}.choose(v)
		}
	}
	if t.Spec == Trigger {
		if v.Trigger == "" {
			return nil, errors.New("no node has triggered the step")
		}
		return requireFree(v, []history.NodeID{v.Trigger})
	}
	if t.Spec == "" {
		return requireFree(v, t.Names)
	}
	spec, role := t.Spec.CutRole()
	candidates, err := v.Candidates(spec, role)
	if err != nil {
		return nil, err
	}
	if spec.NeedsLeader() && v.Leader == "" {
		return nil, ErrNoLeader
	}
	v.Nodes = candidates
	switch spec {
	case Leader:
		return requireFree(v, []history.NodeID{v.Leader})
	case LeaderAndFollower:
		follower, err := Follower.draw(v)
		if err != nil {
			return nil, err
		}
		return requireFree(v, append(follower, v.Leader))
	case LeaderInMinority:
		var followers []history.NodeID
		if count := MaxMinority(len(v.Nodes)) - 1; count > 0 {
			if followers, err = CountedSpec(count, CountedFollowers).draw(v); err != nil {
				return nil, err
			}
		}
		return requireFree(v, append(followers, v.Leader))
	default:
		return spec.draw(v)
	}
}

// hitBy returns the nodes that an earlier step has hit. It returns an error if there are none.
func (v View) hitBy(step int) ([]history.NodeID, error) {
	if v.Hit == nil || len(v.Hit(step)) == 0 {
		return nil, fmt.Errorf("step %d has not hit any node yet", step)
	}
	return v.Hit(step), nil
}

// requireFree returns the names in sorted order. It returns an error if one of the nodes is unknown, or is
// occupied by another fault (see View.freeNodes).
func requireFree(v View, names []history.NodeID) ([]history.NodeID, error) {
	if err := v.checkKnown(names); err != nil {
		return nil, err
	}
	free := v.freeNodes()
	for _, n := range names {
		if slices.Contains(v.Crashed, n) {
			return nil, fmt.Errorf("%s has crashed for good", n)
		}
		if !slices.Contains(free, n) {
			return nil, fmt.Errorf("%s is still under another fault", n)
		}
	}
	return slices.Sorted(slices.Values(names)), nil
}

// draw randomly picks the nodes that s describes. It picks only free nodes; see freeNodes.
func (s Spec) draw(v View) ([]history.NodeID, error) {
	nodes, free := len(v.Nodes), v.freeNodes()
	least, most := 1, 1
	switch s {
	case One:
	case Some:
		most = nodes
	case MinorityThird:
		most = (nodes - 1) / 3
	case Follower:
		free = OtherNodes(free, []history.NodeID{v.Leader})
	case Followers:
		free = OtherNodes(free, []history.NodeID{v.Leader})
		least, most = len(free), len(free)
	case FollowersButOne:
		free = OtherNodes(free, []history.NodeID{v.Leader})
		least, most = len(free)-1, len(free)-1
	case Minority:
		most = MaxMinority(nodes)
	case Majority:
		least, most = nodes/2+1, nodes/2+1
	case MajorityOrMore:
		least, most = nodes/2+1, nodes
	case All:
		least, most = len(free), len(free)
	default:
		count, group := s.Count()
		if count == 0 {
			panic(fmt.Sprintf("nemesis: specification %q", string(s)))
		}
		if group == CountedFollowers {
			free = OtherNodes(free, []history.NodeID{v.Leader})
		}
		least, most = count, count
	}
	switch {
	case len(free) == 0:
		return nil, errors.New("every node is still under another fault")
	case most < 1 || least > nodes:
		return nil, fmt.Errorf("a cluster of %d has no %s", nodes, s)
	case len(free) < least:
		return nil, fmt.Errorf("only %d of %d nodes are not under another fault, too few for %s", len(free), nodes, s)
	}
	size := least + v.Rand.IntN(min(most, len(free))-least+1)
	v.Rand.Shuffle(len(free), func(i, j int) { free[i], free[j] = free[j], free[i] })
	return slices.Sorted(slices.Values(free[:size])), nil
}

// freeNodes returns the nodes that a new fault may target. It leaves out every node that a current fault lists in
// Damage.Nodes, such as a node that is stopped, frozen or removed, and those that have crashed for good.
func (v View) freeNodes() []history.NodeID {
	return slices.DeleteFunc(slices.Clone(v.Nodes), func(n history.NodeID) bool {
		isHeld := slices.ContainsFunc(v.Held, func(d Damage) bool { return slices.Contains(d.Nodes, n) })
		return isHeld || slices.Contains(v.Crashed, n)
	})
}

// checkKnown returns an *UnknownNodeError if a name is not a node of the cluster.
func (v View) checkKnown(names []history.NodeID) error {
	for _, n := range names {
		if !slices.Contains(v.Nodes, n) {
			return &UnknownNodeError{Name: n, Nodes: v.Nodes}
		}
	}
	return nil
}

// UnknownNodeError says that a fault names a node that the cluster does not have.
type UnknownNodeError struct {
	Name  history.NodeID
	Nodes []history.NodeID
}

func (e *UnknownNodeError) Error() string {
	return fmt.Sprintf("unknown node %q; the nodes are %s", e.Name, textfmt.JoinCommas(e.Nodes))
}

// namesMax bounds how many nodes one fault may name.
const namesMax = 1000

// nodeName matches a host name, with underscores allowed. None of its characters is special in YAML.
var nodeName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// CheckNodeNames rejects invalid or duplicate node names, and lists longer than namesMax.
func CheckNodeNames(names []history.NodeID) error {
	if len(names) > namesMax {
		return fmt.Errorf("%d nodes are more than the %d that a fault may name", len(names), namesMax)
	}
	for i, n := range names {
		if !nodeName.MatchString(string(n)) {
			return fmt.Errorf("%.80q is not a node's name: use up to 63 letters, digits, dots, "+
				"hyphens and underscores, a letter or digit first", n)
		}
		if slices.Contains(names[:i], n) {
			return fmt.Errorf("%s is named twice", n)
		}
	}
	return nil
}

// checkOneOf validates an optional field. The value must be empty or one of the values in known.
func checkOneOf[S ~string](field string, value S, known []S) error {
	if value != "" && !slices.Contains(known, value) {
		return fmt.Errorf("%s %.40q is unknown; choose one of %s", field, value, textfmt.JoinCommas(known))
	}
	return nil
}

// HitBy returns the names of f's target nodes. Call it on the result of Fault.Bind. It returns nil if f has
// no targets, like a partition into halves.
func HitBy(f Fault) []history.NodeID {
	if p, ok := f.(Partition); ok && p.Targets.IsZero() {
		return slices.Sorted(slices.Values(p.resolved))
	}
	if r, ok := f.(routed); ok && r.route().Targets.IsZero() {
		return r.route().resolved
	}
	return TargetsOf(f).Names
}

// TargetsOf returns the field Targets of f, or zero targets if f has no such field.
func TargetsOf(f Fault) Targets {
	field := reflect.Indirect(reflect.ValueOf(f)).FieldByName("Targets")
	if !field.IsValid() {
		return Targets{}
	}
	t, _ := field.Interface().(Targets)
	return t
}

// WithTargets returns a copy of f that hits t. It returns f itself if either has no targets.
func WithTargets(f Fault, t Targets) Fault {
	if t.IsZero() || TargetsOf(f).IsZero() {
		return f
	}
	own := reflect.New(reflect.TypeOf(f)).Elem()
	own.Set(reflect.ValueOf(f))
	own.FieldByName("Targets").Set(reflect.ValueOf(t))
	return own.Interface().(Fault)
}

// Renamed returns a copy of f in which each node name n is replaced by "as(n)".
func Renamed(f Fault, as func(history.NodeID) history.NodeID) Fault {
	own := reflect.New(reflect.TypeOf(f)).Elem()
	own.Set(reflect.ValueOf(f))
	rename(own, as)
	return own.Interface().(Fault)
}

// rename replaces each node name n in v with "as(n)", descending into structs and slices. It copies a slice
// before changing it, because the original fault shares that slice.
func rename(v reflect.Value, as func(history.NodeID) history.NodeID) {
	switch {
	case !v.CanSet(): // unexported field, which Bind recomputes
	case v.Type() == reflect.TypeFor[history.NodeID]():
		v.SetString(string(as(history.NodeID(v.String()))))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			rename(v.Field(i), as)
		}
	case v.Kind() == reflect.Slice && !v.IsNil():
		own := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(own, v)
		v.Set(own)
		for i := range v.Len() {
			rename(v.Index(i), as)
		}
	}
}
