package schedulefile

import (
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file writes the notes that tell the author of a schedule how its steps were read.

// remark adds a sentence to the step's note.
func (d *parsedStep) remark(text string) {
	if !slices.Contains(d.remarks, text) {
		d.remarks = append(d.remarks, text)
	}
}

// notes returns a note for each step that has a remark or a borrowed word, and for each that does not wait for an earlier
// one as its author may expect.
func (f *scheduleFile) notes() []string {
	var notes []string
	var order stepOrder
	for _, d := range f.steps {
		choices := d.choices
		if len(choices) == 0 {
			choices = []*parsedStep{d}
		}

		var readings []string
		for _, choice := range choices {
			choice.remarkOnWords()
			for _, text := range choice.remarks {
				d.remark(text)
			}
			readings = append(readings, choice.reading())
		}
		if len(d.remarks) > 0 || slices.ContainsFunc(choices, (*parsedStep).borrowsWords) {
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
func (d *parsedStep) reading() string {
	switch {
	case d.Fault == nil:
		return `"` + healWord + `"`
	case len(d.turns) > 1:
		return fmt.Sprintf(`"%s", in turns %s apart`, nemesis.WithTargets(d.Fault, d.round), d.stagger)
	}
	return fmt.Sprintf(`"%s"`, d.Fault)
}

// borrowsWords reports whether the step names its fault, its targets or an amount in other words than Senkei's.
func (d *parsedStep) borrowsWords() bool {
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
func (d *parsedStep) remarkOnWords() {
	if d.word == "start" && d.heals && !d.endsFault {
		d.remark("`start` starts killed nodes, and none is down then")
	}
	if d.Fault == nil {
		return
	}

	if _, restarts := d.Fault.(nemesis.Restart); restarts && strings.HasSuffix(d.word, "-kill") {
		d.remark("as in Kubernetes, the node starts again at once: add `for` to keep it down")
	} else if d.killsPod() {
		d.remark("the node stays down until the fault ends, whereas Kubernetes would start it at once")
	}
	disk, isDisk := d.Fault.(nemesis.Disk)
	if isDisk && disk.Trouble == cluster.DiskSlow && (strings.Contains(d.word, "io") || d.has("methods")) {
		d.remark("a slow disk delays only syncs")
	}
	if d.targets.Spec == nemesis.LeaderAndFollower && d.reworded {
		d.remark("a list hits all its entries at once")
	}
	if d.fields["targets"].name == "mode" && d.takes("links") && !d.has("direction") && !d.has("shape") {
		d.remark("both directions suffer, whereas Chaos Mesh's default is `direction: out`")
	}
	if partition, ok := d.Fault.(nemesis.Partition); ok && partition.Shape == nemesis.Halves {
		d.remarkOnUngrouped(partition.Groups)
	}
	d.remarkOnMinority()
}

// remarkOnUngrouped names the nodes that a partition's groups leave out. In Blockade, they form one more group.
func (d *parsedStep) remarkOnUngrouped(groups [][]history.NodeID) {
	rest := nemesis.OtherNodes(d.file.Nodes, slices.Concat(groups...))
	if len(groups) > 0 && len(rest) > 0 {
		d.remark(fmt.Sprintf("the groups leave out %s, and a node in no group keeps all its links: "+
			"for one more group, end `groups` with `rest`",
			textfmt.JoinCommas(rest)))
	}
}

// remarkOnMinority says that the size of a minority varies. In Jepsen, it is always the largest one.
func (d *parsedStep) remarkOnMinority() {
	spec, role := d.targets.Spec.CutRole()
	if spec != nemesis.Minority && spec != nemesis.MinorityThird {
		return
	}

	nodes, _ := d.file.View().Candidates(spec, role) // an unknown role has been refused
	most := nemesis.MaxMinority(len(nodes))
	if spec == nemesis.MinorityThird {
		most = (len(nodes) - 1) / 3
	}
	if most > 1 {
		d.remark(fmt.Sprintf("the number of nodes is random, from 1 to %d: write `%s` for always %[1]d",
			most, nemesis.CountedSpec(most, nemesis.CountedNodes)))
	}
}
