package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file writes the notes that tell the author of a schedule how its steps were read.

// remark adds a sentence to the step's note.
func (d *draft) remark(text string) {
	if !slices.Contains(d.remarks, text) {
		d.remarks = append(d.remarks, text)
	}
}

// notes returns a note for each step that has a remark or a borrowed word, and for each that does not wait for an earlier
// one as its author may expect.
func (f *scheduleFile) notes() []string {
	var notes []string
	var order stepOrder
	for _, d := range f.drafts {
		choices := d.choices
		if len(choices) == 0 {
			choices = []*draft{d}
		}

		var readings []string
		for _, choice := range choices {
			choice.remarkOnWords()
			for _, text := range choice.remarks {
				d.remark(text)
			}
			readings = append(readings, choice.reading())
		}
		if len(d.remarks) > 0 || slices.ContainsFunc(choices, (*draft).borrowsWords) {
			reading := fmt.Sprintf("line %d is read as %s", d.line(), strings.Join(readings, " or "))
			notes = append(notes, strings.Join(append([]string{reading}, d.remarks...), "; "))
		}
		if note := order.add(d); note != "" {
			notes = append(notes, note)
		}
	}
	return notes
}

// reading describes the step's fault as the run will.
func (d *draft) reading() string {
	switch {
	case d.Fault == nil:
		return `"` + healWord + `"`
	case len(d.turns) > 1:
		return fmt.Sprintf(`"%s", in turns %s apart`, withTargets(d.Fault, d.round), d.stagger)
	}
	return fmt.Sprintf(`"%s"`, d.Fault)
}

// borrowsWords reports whether the step names its fault, its targets or an amount in other words than Senkei's.
func (d *draft) borrowsWords() bool {
	if d.exact || d.Fault == nil {
		return false
	}
	if d.word != d.kind || d.reworded {
		return true
	}
	return slices.ContainsFunc(append(d.parameters(), "from", "to", "stagger"), func(name string) bool {
		written := d.fields[name].name
		return name != "targets" && d.has(name) && written != name && written != d.kind
	})
}

// remarkOnWords adds the remarks on words that are accepted, but mean something else in other tools.
func (d *draft) remarkOnWords() {
	if d.word == "start" && d.heals && !d.endsFault {
		d.remark("`start` starts killed nodes, and none is down then")
	}
	if d.Fault == nil {
		return
	}

	if _, restarts := d.Fault.(Restart); restarts && strings.HasSuffix(d.word, "-kill") {
		d.remark("as in Kubernetes, the node starts again at once: add `for` to keep it down")
	} else if d.killsPod() {
		d.remark("the node stays down until the fault ends, whereas Kubernetes would start it at once")
	}
	if disk, ok := d.Fault.(Disk); ok && disk.Trouble == cluster.DiskSlow && (strings.Contains(d.word, "io") || d.has("methods")) {
		d.remark("a slow disk delays only syncs")
	}
	if d.targets.Spec == LeaderAndFollower && d.reworded {
		d.remark("a list hits all its entries at once")
	}
	if d.fields["targets"].name == "mode" && d.takes("links") && !d.has("direction") && !d.has("shape") {
		d.remark("both directions suffer, whereas Chaos Mesh's default is `direction: out`")
	}
	if partition, ok := d.Fault.(Partition); ok && partition.Shape == Halves {
		d.remarkOnUngrouped(partition.Groups)
	}
	d.remarkOnMinority()
}

// remarkOnUngrouped names the nodes that a partition's groups leave out. In Blockade, they form one more group.
func (d *draft) remarkOnUngrouped(groups [][]history.NodeID) {
	rest := otherNodes(d.file.Nodes, slices.Concat(groups...))
	if len(groups) > 0 && len(rest) > 0 {
		d.remark(fmt.Sprintf("the groups leave out %s, and a node in no group keeps all its links: "+
			"for one more group, end `groups` with `rest`",
			joinNames(rest)))
	}
}

// remarkOnMinority says that the size of a minority varies. In Jepsen, it is always the largest one.
func (d *draft) remarkOnMinority() {
	spec, role := d.targets.Spec.cutRole()
	if spec != Minority && spec != MinorityThird {
		return
	}

	nodes, _ := d.file.view().candidates(spec, role) // an unknown role has been refused
	most := maxMinority(len(nodes))
	if spec == MinorityThird {
		most = (len(nodes) - 1) / 3
	}
	if most > 1 {
		d.remark(fmt.Sprintf("the number of nodes is random, from 1 to %d: write `%s` for always %[1]d",
			most, countedSpec(most, countedNodes)))
	}
}
