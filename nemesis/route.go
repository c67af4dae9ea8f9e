package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Route selects the links that a fault affects. It either names nodes, whose links are then affected, or lists
// the links one by one.
//
// Faults such as Delay and Loss embed a Route, which gives them their Inject, Heal and Damage methods. To write
// a new fault of this sort, see how Delay uses describeRouted and bindLinks.
type Route struct {
	Targets Targets `yaml:"targets,omitempty" json:"targets,omitzero"`
	// Direction restricts the route to the targets' outgoing links, or to their incoming links. If it is
	// empty, the route includes both.
	Direction Direction `yaml:"direction,omitempty" json:"direction,omitempty"`
	// Part restricts the fault to some of the targets' links. [Half] selects the links to a random half of the
	// other nodes. [Rest] selects the links that no other fault has made slow or lossy.
	//
	// Use it to introduce a long delay gradually. When a link gets a delay of 3 s, it goes silent for the first
	// 3 s. If all of a node's links did that at once, the node would be cut off rather than slow. So delay Half
	// first, and delay Rest 3 s later, when the first half is delivering messages again.
	Part Part `yaml:"part,omitempty" json:"part,omitempty"`
	// Links lists the links explicitly, instead of Targets.
	Links []Link `yaml:"links,omitempty" json:"links,omitempty"`
	// OnTop lets the fault share links with others that shape them. Their effects then add up; see [Stacked].
	// Without it, the fault cannot begin until its links are free.
	OnTop bool `yaml:"on-top,omitempty" json:"on-top,omitempty"`

	// Bind sets the remaining fields.
	boundLinks  []cluster.Link   // sorted
	resolved    []history.NodeID // the targets, if Bind has replaced them by Links; for [HitBy]
	shaping     cluster.Traffic  // shaping to apply to the links
	description string           // description of the fault, for errors
	healthy     *healthyRates    // filled by Inject, if shaping limits the bandwidth
}

// Part narrows a route to fewer links, such as a random half. See the field Route.Part.
type Part string

const (
	Half Part = "half"
	Rest Part = "rest"
)

// Parts lists the valid values of a [Part].
var Parts = []Part{Half, Rest}

// describeRouted is like [Describe], but for a fault that acts on network links, such as Delay or Loss. All
// these faults have the same parameters for selecting links (see [Route]), so describeRouted adds the
// documentation of those parameters to k.
func describeRouted[F Fault](k Kind) Kind {
	k.NodesMin, k.TooFew = 2, errNoLinks.Error()
	k.Parameters = append([]Parameter{
		{"targets", "the nodes whose links suffer", TargetsParameter(AnySpec...).Range},
		{"direction", "only packets that the targets send (out) or receive (in); default both", textfmt.JoinCommas(Directions)},
		{"part", "only the links to half of the other nodes, or to the rest, which are not yet shaped; default all",
			textfmt.JoinCommas(Parts)},
		{"links", "the affected links, instead of targets", "a list such as [n1>n2, n2>n1]"},
		{"on-top", "add to other faults on the same links; steps that overlap imply it", "true"},
	}, k.Parameters...)
	return Describe[F](k)
}

var errNoLinks = errors.New("a single node has no links")

func (r Route) String() string {
	if len(r.Links) > 0 {
		texts := make([]string, len(r.Links))
		for i, l := range r.Links {
			texts[i] = l.String()
		}
		return strings.Join(texts, ", ")
	}
	text := r.Targets.String()
	switch r.Direction {
	case Out:
		text = "from " + text
	case In:
		text = "to " + text
	}
	if r.Part != "" {
		text += ", " + string(r.Part) + " of its links"
	}
	return text
}

func (r Route) route() Route { return r }

// bind returns a copy of r with its targets and links resolved to node names. Unless r.OnTop is set, it fails if
// another fault already shapes the traffic on one of those links, for example by delaying it.
func (r Route) bind(v View) (Route, error) {
	if err := r.Check(); err != nil {
		return r, err
	}
	bound := r
	bound.resolved = nil
	if len(r.Links) > 0 {
		for _, l := range r.Links {
			if err := v.checkKnown([]history.NodeID{l.From, l.To}); err != nil {
				return r, err
			}
		}
		bound.Links = slices.Clone(r.Links)
		bound.boundLinks = sortedClusterLinks(bound.Links)
	} else {
		var err error
		bound.Targets, err = r.Targets.Bind(v)
		if err != nil {
			return r, err
		}
		bound.boundLinks = slices.DeleteFunc(linksTouching(bound.Targets.Names, v.Nodes), func(l cluster.Link) bool {
			switch r.Direction {
			case Out:
				return !slices.Contains(bound.Targets.Names, l.From)
			case In:
				return !slices.Contains(bound.Targets.Names, l.To)
			}
			return false
		})
	}
	if r.Part != "" {
		links := r.Part.selectLinks(bound, v)
		if len(links) == 0 && len(v.Nodes) > 1 {
			return r, fmt.Errorf("part: %s selects none of the links of %s", r.Part, bound.Targets)
		}
		bound = Route{OnTop: r.OnTop, boundLinks: links, resolved: bound.Targets.Names}
		for _, l := range bound.boundLinks {
			bound.Links = append(bound.Links, Link(l))
		}
	}
	if len(bound.boundLinks) == 0 {
		return r, errNoLinks
	}
	if r.OnTop {
		return bound, nil
	}
	return bound, v.checkLinksFree(bound.boundLinks, "shaped", shapedLinks)
}

// selectLinks returns the subset of r's links that p selects. The caller must already have resolved r's targets
// to node names, and filled in r.boundLinks.
func (p Part) selectLinks(r Route, v View) []cluster.Link {
	far := OtherNodes(v.Nodes, r.Targets.Names)
	if p == Half {
		v.Rand.Shuffle(len(far), func(i, j int) { far[i], far[j] = far[j], far[i] })
		far = far[:len(far)/2]
	}
	return slices.DeleteFunc(r.boundLinks, func(l cluster.Link) bool {
		alreadyShaped := p == Rest && v.checkLinksFree([]cluster.Link{l}, "shaped", shapedLinks) != nil
		return alreadyShaped || !touches(l, far)
	})
}

func shapedLinks(d Damage) []cluster.Link { return d.Shaped }

// bindLinks implements Fault.Bind for a fault that acts on network links. It chooses the links, and remembers
// what Inject should later do to them, such as adding a delay. Call it like this:
//
//	return bindLinks(&f, &f.Route, cluster.Traffic{Loss: 10}, v)
func bindLinks[F Fault](f *F, r *Route, shaping cluster.Traffic, v View) (Fault, error) {
	bound, err := r.bind(v)
	*r = bound
	r.shaping, r.description = shaping, (*f).String()
	r.healthy = newHealthyRates(shaping.Bandwidth)
	return Bound(*f, err)
}

// Inject applies the fault's traffic shaping, such as a delay or packet loss, to the route's links.
func (r Route) Inject(ctx context.Context, c cluster.Cluster) error {
	if len(r.boundLinks) == 0 {
		return fmt.Errorf("%s: %w", r, ErrUnbound)
	}
	if err := r.healthy.measure(ctx, c, r.boundLinks, r.shaping.Bandwidth); err != nil {
		return err
	}
	return With(c, r.description, func(s cluster.Shaper) error { return s.Shape(ctx, r.boundLinks, r.shaping) })
}

// Heal returns the traffic on the route's links to normal.
func (r Route) Heal(ctx context.Context, c cluster.Cluster) error {
	return With(c, "heal "+r.description, func(s cluster.Shaper) error { return s.Unshape(ctx, r.boundLinks) })
}

// Damage implements [Fault]. It reports the route's links as slow or unreliable, so that a fault such as Delay
// or Loss uses the same links only if it has OnTop. A partition may still cut them.
func (r Route) Damage() Damage { return Damage{Shaped: r.boundLinks} }

// Check returns an error if the route is malformed, whatever the cluster. For example, a route may not give
// both links and targets.
func (r Route) Check() error {
	byTargets := !r.Targets.IsZero() || r.Direction != "" || r.Part != ""
	switch {
	case len(r.Links) > 0 && byTargets:
		return errors.New("links take the place of targets, direction and part: give one or the other")
	case r.Part != "" && !slices.Contains(Parts, r.Part):
		return fmt.Errorf("part %.40q is neither half nor rest", r.Part)
	case len(r.Links) > 0:
		return checkLinks(r.Links)
	case r.Direction != "" && !slices.Contains(Directions, r.Direction):
		return fmt.Errorf("direction %.40q is neither out nor in", r.Direction)
	}
	return r.Targets.Check()
}

// probeWait is how long a probe waits for its test packets, in addition to any delay that the fault itself
// causes.
const probeWait = 300 * time.Millisecond
