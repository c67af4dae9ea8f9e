package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Shape selects which links a Partition cuts.
type Shape string

const (
	// Halves splits the nodes at random into two sides. The sides need not be equal: one is a minority, and the
	// other has all remaining nodes.
	Halves Shape = "halves"
	// Isolate cuts the targets off from all other nodes, both ways.
	Isolate Shape = "isolate"
	// Ring arranges the nodes in a ring, and keeps only the links between nearby nodes. Every node can still
	// reach a majority, but no two nodes reach the same majority. Jepsen calls this a majorities ring.
	Ring Shape = "ring"
	// OneWay cuts the links between the targets and all other nodes in one direction.
	OneWay Shape = "one-way"
	// Bridge splits the nodes at random into two disconnected halves and one node that stays
	// connected to both.
	Bridge Shape = "bridge"
	// Listed cuts exactly the links that are given in Partition.Links, or else those among the targets.
	Listed Shape = "links"
)

// plannedShapes lists the shapes that occur in generated schedules. Ring must stay last, because
// DrawPartition leaves out the last shape for clusters of fewer than three nodes.
var plannedShapes = []Shape{Halves, Isolate, OneWay, Ring}

// Shapes lists every way in which a Partition can split the network, including those that occur only in
// handwritten schedules or in scenes.
var Shapes = append(slices.Clone(plannedShapes), Bridge, Listed)

// Direction is the direction of the affected traffic, from the targets' point of view.
type Direction string

const (
	Out Direction = "out" // traffic from the targets
	In  Direction = "in"  // traffic to the targets
)

// Directions lists the valid values of a [Direction].
var Directions = []Direction{Out, In}

// Partition cuts links between nodes, either for all messages or only for some kinds of messages. Shape determines
// which of the other fields apply.
type Partition struct {
	Shape Shape `yaml:"shape" json:"shape"`
	// The nodes to cut off, if Shape is Isolate or OneWay. The Spec "all" is not allowed.
	// For a Bridge without Groups, they are the nodes that reach both sides, and Bind replaces them by Groups.
	Targets Targets `yaml:"targets,omitempty" json:"targets,omitzero"`
	// Direction is the direction of the traffic that the shape OneWay drops.
	Direction Direction `yaml:"direction,omitempty" json:"direction,omitempty"`
	// Groups lists the sides of the partition when Shape is [Halves] or [Bridge]. If it is empty, Bind picks
	// two sides at random. A node that is in no group keeps all its links.
	Groups [][]history.NodeID `yaml:"groups,omitempty" json:"groups,omitempty"`
	// Links holds the links to cut when Shape is [Ring] or [Listed]. For a ring it may be empty, and Bind
	// then chooses the links.
	Links []Link `yaml:"links,omitempty" json:"links,omitempty"`
	// Messages lists the kinds of messages to drop. It uses the names that the system under test gives them, such as
	// "Append". If Messages is empty, all traffic is dropped.
	Messages []string `yaml:"messages,omitempty" json:"messages,omitempty"`
	// Replace ends all other partitions as soon as this one is in force. Links that it shares with them stay cut
	// throughout; see [Stacked]. Partitions with Messages take no part in this.
	Replace bool `yaml:"replace,omitempty" json:"replace,omitempty"`

	// The nodes that are not targets. Bind sets this field if Shape is Isolate or OneWay.
	rest []history.NodeID
	// resolved holds the targets that Bind has replaced by Groups or Links, for [HitBy].
	resolved []history.NodeID
}

var partitionKind = Describe[Partition](Kind{
	Summary: "links between nodes cut: in halves, in a ring, one way and more",
	Example: "{at: 3s, for: 2s, fault: partition, shape: isolate, targets: minority}",
	More: []string{
		"{at: 3s, for: 2s, fault: partition, shape: halves}",
		"{at: 3s, for: 2s, fault: partition, shape: one-way, targets: leader, direction: out}",
		"{at: 3s, for: 2s, fault: partition, shape: ring}",
		"{at: 3s, for: 2s, fault: partition, shape: bridge}",
		"{at: 3s, for: 2s, fault: partition, shape: links, links: [n1>n2]}",
	},
	Parameters: []Parameter{
		{"shape", "which links are cut; by default isolate if there are targets, else halves", textfmt.JoinCommas(Shapes)},
		{"targets", "the nodes that isolate and one-way cut off, the bridge, or the ends of the links",
			TargetsParameter(One, Minority, Majority, Leader).Range},
		{"direction", "direction of a one-way cut: the targets are not heard, or hear nothing", textfmt.JoinCommas(Directions)},
		{"groups", "the groups of nodes that halves and bridge keep apart; default two random ones",
			"two or more lists of nodes; a node in none keeps all its links"},
		{"links", "the links to cut, for the shape links, or for ring instead of random ones",
			"a list such as [n1>n2, n2>n1]"},
		{"messages", "the kinds of messages that are lost; default all",
			"a list such as [Append, Vote], as the system names them"},
		{"replace", "take the place of the partitions in force, without a gap", "true"},
	},
	NodesMin: 2,
	TooFew:   "a single node cannot be partitioned",
	Draw:     DrawPartition,
})

// DrawPartition draws a partition. Successive calls cycle through the shapes in plannedShapes.
func DrawPartition(d *Draws) Fault {
	possible := plannedShapes
	if d.Nodes < 3 {
		possible = plannedShapes[:len(plannedShapes)-1]
	}
	f := Partition{Shape: possible[d.Turn("shape", len(possible))]}
	if f.Shape == Halves || f.Shape == Ring {
		return f
	}
	f.Targets.Spec = d.drawSmallSpec()
	if d.Rand.IntN(3) > 0 { // favor the leader, to make up for Halves and Ring, which have no targets
		f.Targets.Spec = Leader
	}
	if f.Shape == OneWay {
		f.Direction = Directions[d.Rand.IntN(2)]
	}
	return f
}

func (Partition) Kind() string { return "partition" }

// setDefaults infers an omitted shape from the other fields.
func (f *Partition) setDefaults() {
	if f.Shape != "" {
		return
	}
	switch {
	case f.Direction != "":
		f.Shape = OneWay
	case !f.Targets.IsZero():
		f.Shape = Isolate
	case len(f.Links) > 0:
		f.Shape = Listed
	default:
		f.Shape = Halves
	}
}

// Bind decides which links the partition will cut. For example, it turns "isolate the leader" into "isolate n2",
// or picks the two sides of a split at random. It fails if another fault has already cut one of the links, unless
// f replaces that fault.
func (f Partition) Bind(v View) (Fault, error) {
	b, err := f.bind(v)
	if err == nil {
		err = v.checkLinksFree(b.cutLinks(), "cut", func(d Damage) []cluster.Link {
			if f.Replace && d.Whole {
				return nil
			}
			return d.Links
		})
	}
	if err != nil {
		b = f
	}
	return Bound(b, err)
}

// Replaces reports whether the other fault ends once f is in force.
func (f Partition) Replaces(other Fault) bool { return f.Replace && CutsAllMessages(other) }

// CutsAllMessages reports whether f is a partition that drops all messages.
func CutsAllMessages(f Fault) bool {
	p, ok := f.(Partition)
	return ok && len(p.Messages) == 0
}

func (f Partition) bind(v View) (Partition, error) {
	if err := f.Check(); err != nil {
		return f, err
	}

	var err error
	f.resolved = nil
	switch f.Shape {
	case Halves:
		f.Groups, err = bindGroups(f.Groups, v)
	case Bridge:
		f.Groups, f.resolved, err = bindBridge(f.Groups, f.Targets, v)
		f.Targets = Targets{}
	case Ring, Listed:
		if f.Targets.IsZero() {
			f.Links, err = bindRing(f.Links, v)
		} else {
			f.Links, f.resolved, err = bindLinksAmong(f.Targets, v)
			f.Targets = Targets{}
		}
	case Isolate, OneWay:
		if _, same := f.Targets.Spec.ReferencedStep(); same || f.Targets.Spec == Trigger {
			v.Held = nil // a stopped or paused node can still be partitioned
		}
		f.Targets, err = f.Targets.Bind(v)
		f.rest = OtherNodes(v.Nodes, f.Targets.Names)
	}
	if err == nil && len(f.cutLinks()) == 0 {
		err = errors.New("it would cut no link")
	}
	return f, err
}

// cutLinks returns the links that the partition cuts, sorted. Bind must already have chosen the nodes on each
// side.
func (f Partition) cutLinks() []cluster.Link {
	var links []Link
	switch f.Shape {
	case Halves, Bridge:
		links = LinksBetween(f.Groups...)
	case Isolate:
		links = LinksBetween(f.Targets.Names, f.rest)
	case Ring, Listed:
		links = slices.Clone(f.Links)
	case OneWay:
		from, to := f.Targets.Names, f.rest
		if f.Direction == In {
			from, to = to, from
		}
		links = LinksFromTo(from, to)
	default:
		panic(fmt.Sprintf("nemesis: partition shape %q", string(f.Shape)))
	}
	return sortedClusterLinks(links)
}

// onLinks returns a partition that drops the same messages as f, on the given links.
func (f Partition) onLinks(links []cluster.Link) Partition {
	part := Partition{Shape: Listed, Messages: f.Messages}
	for _, l := range links {
		part.Links = append(part.Links, Link(l))
	}
	return part
}

// Needs implements [Fault]. The cluster must be able to cut and test links. If f.Messages is set, it must
// also be able to drop messages by kind.
func (f Partition) Needs() []cluster.Capability {
	if len(f.Messages) > 0 {
		return []cluster.Capability{cluster.CanCutLinks, cluster.CanCutKinds, cluster.CanTestLinks}
	}
	return []cluster.Capability{cluster.CanCutLinks, cluster.CanTestLinks}
}

// Inject cuts the links. If Messages is set, it drops only those kinds of messages.
func (f Partition) Inject(ctx context.Context, c cluster.Cluster) error {
	links := f.cutLinks()
	if len(links) == 0 {
		return fmt.Errorf("%s: %w", f, ErrUnbound)
	}
	if len(f.Messages) > 0 {
		return With(c, f.String(), func(s cluster.MessageFilter) error { return s.CutKinds(ctx, links, f.Messages) })
	}
	return With(c, f.String(), func(n cluster.Network) error { return n.Cut(ctx, links) })
}

// Heal restores the links.
func (f Partition) Heal(ctx context.Context, c cluster.Cluster) error {
	return With(c, "heal "+f.String(), func(n cluster.Network) error { return n.Mend(ctx, f.cutLinks()) })
}

// Probe checks whether the partition is in force, by sending test packets over its links. If the partition drops
// only some kinds of message (f.Messages), Probe tests each kind separately.
func (f Partition) Probe(ctx context.Context, c cluster.Cluster, want FaultState) (string, error) {
	kinds := f.Messages
	if len(kinds) == 0 {
		kinds = []string{""}
	}
	return probeEach(kinds, func(kind string) (string, error) {
		return probeLinks(ctx, c, f.cutLinks(), cluster.LinkTest{
			Packets: 5, Wait: probeWait, Kind: kind,
		}, func(r cluster.LinkResult) bool {
			return (r.Received == 0) == bool(want)
		}, want, want.choose("nothing heard", "something heard"))
	})
}

// Damage lists the links that the partition cuts.
func (f Partition) Damage() Damage { return Damage{Links: f.cutLinks(), Whole: len(f.Messages) == 0} }

// String describes the fault, as in "partition: n1 cut off from n2, n3". Before Bind picks the nodes, it may
// say "partition: isolate leader".
func (f Partition) String() string {
	text := "partition: " + f.describe()
	if len(f.Messages) > 0 {
		text += " (only " + textfmt.JoinCommas(f.Messages) + ")"
	}
	return text
}

func (f Partition) describe() string {
	targets, rest := f.Targets.String(), textfmt.JoinCommas(f.rest)
	switch {
	case f.Shape == Bridge && len(f.Groups) == 2:
		return fmt.Sprintf("%s cut off from %s, but for a bridge", textfmt.JoinCommas(f.Groups[0]), textfmt.JoinCommas(f.Groups[1]))
	case f.Shape == Halves && len(f.Groups) == 2:
		return fmt.Sprintf("%s cut off from %s", textfmt.JoinCommas(f.Groups[0]), textfmt.JoinCommas(f.Groups[1]))
	case f.Shape == Halves && len(f.Groups) > 2:
		var groups []string
		for _, g := range f.Groups {
			groups = append(groups, textfmt.JoinCommas(g))
		}
		return strings.Join(groups, " | ") + " cut off from each other"
	case f.Shape == Ring && len(f.Links) > 0:
		return "ring, " + describeCutLinks(f.Links)
	case f.Shape == Listed && len(f.Links) > 0:
		return describeCutLinks(f.Links)
	case f.Shape == Isolate && len(f.rest) > 0:
		return fmt.Sprintf("%s cut off from %s", targets, rest)
	case f.Shape == OneWay && len(f.rest) > 0 && f.Direction == In:
		return fmt.Sprintf("%s no longer %s %s", targets, hearVerb(f.Targets.Names), rest)
	case f.Shape == OneWay && len(f.rest) > 0:
		return fmt.Sprintf("%s no longer %s %s", rest, hearVerb(f.rest), targets)
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s %s", f.Shape, targets, f.Direction))
}

// hearVerb returns "hears" or "hear", to agree with the number of nodes.
func hearVerb(nodes []history.NodeID) string {
	if len(nodes) == 1 {
		return "hears"
	}
	return "hear"
}

// Check rejects fields that do not apply to the shape, and values that are invalid in any cluster.
func (f Partition) Check() error {
	mayTarget := f.Shape == Bridge && len(f.Groups) == 0 || f.Shape == Listed && len(f.Links) == 0
	targeted := f.Shape == Isolate || f.Shape == OneWay || mayTarget && !f.Targets.IsZero()
	switch {
	case !slices.Contains(Shapes, f.Shape):
		return fmt.Errorf("shape %q is unknown; choose one of %s", f.Shape, textfmt.JoinCommas(Shapes))
	case !targeted && !f.Targets.IsZero():
		return fmt.Errorf("shape %s takes no targets", f.Shape)
	case targeted && f.Targets.Spec == All:
		return fmt.Errorf("shape %s cannot target all nodes, because none is left to cut them off from", f.Shape)
	case f.Shape != OneWay && f.Direction != "":
		return fmt.Errorf("shape %s takes no direction", f.Shape)
	case f.Shape == OneWay && f.Direction != Out && f.Direction != In:
		return fmt.Errorf("direction %q of shape one-way is neither out nor in", f.Direction)
	case f.Shape != Halves && f.Shape != Bridge && len(f.Groups) > 0:
		return fmt.Errorf("shape %s takes no groups", f.Shape)
	case f.Shape != Ring && f.Shape != Listed && len(f.Links) > 0:
		return fmt.Errorf("shape %s takes no links", f.Shape)
	case f.Replace && len(f.Messages) > 0:
		return errors.New("replace: a partition of some messages cannot replace another; omit one of the two fields")
	case f.Shape == Listed && len(f.Links) == 0 && !targeted:
		return errors.New("shape links takes links, such as [n1>n2]")
	}
	if err := checkMessages(f.Messages); err != nil {
		return err
	}
	if targeted {
		return f.Targets.Check()
	}
	return cmp.Or(CheckGroups(f.Groups), checkLinks(f.Links))
}

const messagesMax = 32

// messageName matches a valid name for a kind of message.
var messageName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]{0,62}$`)

func checkMessages(kinds []string) error {
	if len(kinds) > messagesMax {
		return fmt.Errorf("%d kinds of messages are more than the %d that a partition may name",
			len(kinds), messagesMax)
	}
	for i, kind := range kinds {
		if !messageName.MatchString(kind) {
			return fmt.Errorf("%.80q is not a kind of message: write a word such as Append", kind)
		}
		if slices.Contains(kinds[:i], kind) {
			return fmt.Errorf("messages: %s is named twice", kind)
		}
	}
	return nil
}

// CheckGroups returns an error unless the groups can be the sides of a partition.
func CheckGroups(groups [][]history.NodeID) error {
	if len(groups) == 1 {
		return errors.New("one group is not a partition; give two or more")
	}
	for _, g := range groups {
		if len(g) == 0 {
			return errors.New("a group is empty")
		}
	}
	return CheckNodeNames(slices.Concat(groups...))
}

func checkLinks(links []Link) error {
	seen := map[Link]bool{}
	for _, l := range links {
		if l.From == l.To {
			return fmt.Errorf("a link leads from %q to itself", l.From)
		}
		if err := CheckNodeNames([]history.NodeID{l.From, l.To}); err != nil {
			return err
		}
		if seen[l] {
			return fmt.Errorf("link %s is named twice", l)
		}
		seen[l] = true
	}
	return nil
}
