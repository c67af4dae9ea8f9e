package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"senkei/internal/base/textfmt"
)

// Story describes a plan in plain English, in chronological order. The first sentence describes the cluster.
// Then there is one sentence for each planned event, such as a client's operation, a fault or a dropped
// message. The last sentence gives the time at which the simulator heals a majority of the nodes.
func Story(p Plan) []string {
	type entry struct {
		at   time.Duration
		text string
	}
	var all []entry
	for _, op := range p.Operations {
		node := cmp.Or(op.Node, p.Nodes[op.Client%len(p.Nodes)])
		all = append(all, entry{op.At, fmt.Sprintf("client %d asks %s for %s", op.Client, node, op.Input)})
	}
	for _, step := range p.Faults {
		text := step.Fault.String()
		if step.For > 0 {
			text += fmt.Sprintf(", for %v", step.For.Round(time.Millisecond))
		}
		all = append(all, entry{step.At, text})
	}
	for _, i := range p.Interventions {
		all = append(all, entry{i.At, i.String()})
	}
	slices.SortStableFunc(all, func(a, b entry) int { return cmp.Compare(a.at, b.at) })
	sentences := []string{fmt.Sprintf("%s, seed %d, profile %s.", textfmt.Count(len(p.Nodes), "node"), p.Seed, p.Profile)}
	for _, h := range all {
		sentences = append(sentences, fmt.Sprintf("%v: %s.", h.at.Round(time.Millisecond), h.text))
	}
	last := fmt.Sprintf("%v: what is broken stays so, and a majority is healed", p.Safety.Round(time.Millisecond))
	if n := len(p.Final); n > 0 {
		last += "; then " + textfmt.Count(n, "read")
	}
	return append(sentences, last+".")
}

// Shape summarizes a plan by the kinds of its operations and faults, as in "read, write under partition". It
// ignores times, nodes and counts. Shapes are used to group failures: two shrunk plans that show the same bug
// are rarely equal, but they usually have the same shape.
func Shape(p Plan) string {
	functions, kinds := map[string]bool{}, map[string]bool{}
	for _, op := range p.Operations {
		functions[string(op.F)] = true
	}
	for _, in := range p.Final {
		functions["final "+string(in.F)] = true
	}
	for _, step := range p.Faults {
		kinds[step.Fault.Kind()] = true
	}
	words := func(set map[string]bool) string {
		return cmp.Or(strings.Join(slices.Sorted(maps.Keys(set)), ", "), "nothing")
	}
	return words(functions) + " under " + words(kinds)
}
