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
)

// Route says which links a fault is on: the links of Targets, both ways or one way, or a list of links. Faults
// that shape links embed it.
type Route struct {
	Targets Targets `yaml:"targets,omitempty" json:"targets,omitzero"`
	// Direction leaves only the links that lead out of the targets, or into them.
	Direction Direction `yaml:"direction,omitempty" json:"direction,omitempty"`
	// Part leaves only the links to some of the other nodes: Half of them, drawn at random, or the Rest, to whom no link is
	// shaped yet. So links become late by and by, and nobody has to hear nothing until the first late packet comes.
	Part Part `yaml:"part,omitempty" json:"part,omitempty"`
	// Links are there in place of targets.
	Links []Link `yaml:"links,omitempty" json:"links,omitempty"`

	// Bind sets what follows.
	on   []cluster.Link  // sorted
	does cluster.Traffic // to these links
	what string          // the fault, for errors
}

// Part says to which of the other nodes the links of the targets suffer.
type Part string

const (
	Half Part = "half"
	Rest Part = "rest"
)

var parts = []Part{Half, Rest}

// describeRouted is Describe for a fault that embeds a Route. It puts the route's parameters first.
func describeRouted[F Fault](k Kind) Kind {
	k.NodesMin, k.TooFew = 2, errNoLinks.Error()
	k.Parameters = append([]Parameter{
		{"targets", "the nodes whose links suffer", TargetsParameter(AnySpec...).Range},
		{"direction", "only what the targets send (out) or receive (in); without it both", words(directions)},
		{"part", "only the links to half of the other nodes, or to the rest, to whom none is shaped; without it all", words(parts)},
		{"links", "the links that suffer, in place of targets", "a list such as [n1>n2, n2>n1]"},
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

// bind names the targets and finds the links, none of which may be shaped.
func (r Route) bind(v View) (Route, error) {
	if err := r.Check(); err != nil {
		return r, err
	}
	bound := r
	if len(r.Links) > 0 {
		for _, l := range r.Links {
			if err := v.know([]history.NodeID{l.From, l.To}); err != nil {
				return r, err
			}
		}
		bound.Links = slices.Clone(r.Links)
		bound.on = sorted(bound.Links)
	} else {
		var err error
		if bound.Targets, err = r.Targets.Bind(v); err != nil {
			return r, err
		}
		bound.on = slices.DeleteFunc(touching(bound.Targets.Names, v.Nodes), func(l cluster.Link) bool {
			return r.Direction == Out && !slices.Contains(bound.Targets.Names, l.From) ||
				r.Direction == In && !slices.Contains(bound.Targets.Names, l.To)
		})
	}
	if r.Part != "" {
		bound = Route{on: r.Part.of(bound, v)}
		for _, l := range bound.on {
			bound.Links = append(bound.Links, Link(l))
		}
	}
	if len(bound.on) == 0 {
		return r, errNoLinks
	}
	return bound, v.whole(bound.on, "shaped", shaped)
}

// of returns this part of the links of a bound route.
func (p Part) of(r Route, v View) []cluster.Link {
	far := others(v.Nodes, r.Targets.Names)
	if p == Half {
		v.Rand.Shuffle(len(far), func(i, j int) { far[i], far[j] = far[j], far[i] })
		far = far[:len(far)/2]
	}
	return slices.DeleteFunc(r.on, func(l cluster.Link) bool {
		return p == Rest && v.whole([]cluster.Link{l}, "shaped", shaped) != nil || !slices.Contains(far, l.From) && !slices.Contains(far, l.To)
	})
}

func shaped(d Damage) []cluster.Link { return d.Shaped }

// bindLinks binds a fault that has a route, and does this to its links.
func bindLinks[F Fault](f *F, r *Route, does cluster.Traffic, v View) (Fault, error) {
	bound, err := r.bind(v)
	*r = bound
	r.does, r.what = does, (*f).String()
	return Bound(*f, err)
}

// Inject shapes the links.
func (r Route) Inject(ctx context.Context, c cluster.Cluster) error {
	if len(r.on) == 0 {
		return fmt.Errorf("%s: %w", r, ErrUnbound)
	}
	return With(c, r.what, func(s cluster.Shaper) error { return s.Shape(ctx, r.on, r.does) })
}

// Heal lets the links be as usual.
func (r Route) Heal(ctx context.Context, c cluster.Cluster) error {
	return With(c, "heal "+r.what, func(s cluster.Shaper) error { return s.Unshape(ctx, r.on) })
}

// Damage returns the links. They may be cut as well.
func (r Route) Damage() Damage { return Damage{Shaped: r.on} }

// Check refuses what no cluster has.
func (r Route) Check() error {
	switch {
	case len(r.Links) > 0 && (!r.Targets.IsZero() || r.Direction != "" || r.Part != ""):
		return errors.New("links take the place of targets, direction and part: give either")
	case r.Part != "" && !slices.Contains(parts, r.Part):
		return fmt.Errorf("part %.40q is neither half nor rest", r.Part)
	case len(r.Links) > 0:
		return checkLinks(r.Links)
	case r.Direction != "" && !slices.Contains(directions, r.Direction):
		return fmt.Errorf("direction %.40q is neither out nor in", r.Direction)
	}
	return r.Targets.Check()
}

// quiet is how long a test waits for packets that are not late.
const quiet = 300 * time.Millisecond
