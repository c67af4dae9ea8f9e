package schedulefile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
	"senkei/nemesis/internal/stepyaml"
)

// This file reads the nodes and links that a handwritten step names.

func (d *parsedStep) readTargets() {
	if d.kind == "transfer" && d.takes("to") {
		d.readSuccessor()
		return
	}
	f, ok := d.fields["targets"]
	if !ok {
		return
	}
	var err error
	d.targets, err = d.file.readTargets(f)
	if !slices.Equal(wordsOf(f.value), wordsOf(d.targets.String())) {
		d.reworded = true
	}
	if err != nil && d.heals && d.fields["kind"].text() == "member" {
		err = fmt.Errorf("a cluster cannot grow beyond %s: raise --nodes, and begin with `fault: remove-node` for that node",
			textfmt.JoinCommas(d.file.Nodes))
	}
	if err != nil {
		d.reject(f, err)
	}
}

// checkCount returns an error if t asks for more nodes than there are to choose from.
func (f *scheduleFile) checkCount(t nemesis.Targets) error {
	spec, role := t.Spec.CutRole()
	count, group := spec.Count()
	if count == 0 {
		return nil
	}
	nodes, err := f.View().Candidates(spec, role)
	if err != nil {
		return err
	}

	available := len(nodes)
	if group == nemesis.CountedFollowers {
		available--
	}
	if count > available {
		return fmt.Errorf("it would hit %d %s, but there are only %d", count, group, available)
	}
	return nil
}

// readSuccessor reads the targets of a transfer, which name the old leader or the new one.
func (d *parsedStep) readSuccessor() {
	f, ok := d.fields["targets"]
	if ok && nemesis.Spec(choiceOf("targets", f.text())) != nemesis.Leader {
		if d.has("to") {
			d.reject(f, errors.New("a transfer always begins at the leader: omit this field"))
			return
		}
		if _, isStep := nemesis.Spec(f.text()).ReferencedStep(); isStep {
			d.reject(f, errors.New("a transfer cannot follow the targets of a step: name the next leader, as in `to: n2`"))
			return
		}
		d.fields["to"] = f
	}
	if to := nemesis.Spec(choiceOf("targets", d.fields["to"].text())); to == nemesis.One || to == nemesis.Follower {
		delete(d.fields, "to")
	}
}

// countPattern matches a number of nodes, such as "2", "random(2)", "two-followers" or "40%".
var countPattern = regexp.MustCompile(`^(?:(?:random|any)[-(:]+)?(\d{1,3}|two|three|four)(%?)\)?(?:-random)?(?:-nodes?|-(follower)s?)?$`)

func (f *scheduleFile) readTargets(written field) (nemesis.Targets, error) {
	words := wordsOf(written.value)
	names, err := f.readNodes(written.value)
	_, isList := written.value.([]any)
	isNumber := countPattern.MatchString(written.text()) && !slices.Contains(f.Nodes, history.NodeID(written.text()))
	if err == nil && !(isNumber && strings.HasSuffix(written.name, "s")) { // "node: 2" names a node, "nodes: 2" counts
		return nemesis.Targets{Names: names}, nemesis.CheckNodeNames(names)
	}
	var specs []nemesis.Spec
	for _, word := range words {
		if spec := f.readSpec(word, !isList); spec != "" {
			specs = append(specs, spec)
		}
	}
	slices.Sort(specs)
	switch {
	case len(specs) == 0:
		return nemesis.Targets{}, fmt.Errorf("%w; or write leader, follower, followers, random, 2-nodes, minority, majority, all, "+
			"or step-1 for the targets of that step", cmp.Or(err, errNoNodes))
	case len(words) == 1:
		return nemesis.Targets{Spec: specs[0]}, nil
	case len(words) == 2 && (slices.Equal(specs, []nemesis.Spec{nemesis.Follower, nemesis.Leader}) ||
		slices.Equal(specs, []nemesis.Spec{nemesis.Leader, nemesis.One})):
		return nemesis.Targets{Spec: nemesis.LeaderAndFollower}, nil
	}
	return nemesis.Targets{}, fmt.Errorf("a list holds only names, because %s may be any of them: write names, or one word such "+
		"as leader-and-follower or 2-nodes", specs[0])
}

// readSpec returns the Spec that a word stands for, or "".
func (f *scheduleFile) readSpec(word string, mayCount bool) nemesis.Spec {
	within, role := nemesis.Spec(word).CutRole()
	plain := normalize(string(within))
	spec := nemesis.Spec(cmp.Or(choiceOf("targets", plain), plain))
	for _, earlier := range f.steps { // the latest one wins
		meaning := choiceOf("earlier", plain)
		if earlier.Fault != nil && (meaning == "same" || meaning == "leader" && earlier.targets.Spec == nemesis.Leader) {
			spec = nemesis.SameAs(earlier.number)
		}
	}
	if parts := countPattern.FindStringSubmatch(plain); parts != nil && mayCount {
		n, _ := readCount(parts[1])
		switch {
		case parts[2] == "" && parts[3] != "":
			spec = nemesis.CountedSpec(n, nemesis.CountedFollowers)
		case parts[2] == "":
			spec = nemesis.CountedSpec(n, nemesis.CountedNodes)
		case parts[3] == "" && role == "":
			spec = nemesis.CountedSpec(n*len(f.Nodes)/100, nemesis.CountedNodes)
		}
	}
	if role != "" {
		spec = spec.Of(role)
	}
	if (nemesis.Targets{Spec: spec}).Check() != nil {
		return ""
	}
	return spec
}

// wordsOf returns the items of a list, or of a text such as "n1, n2".
func wordsOf(value any) []string {
	var words []string
	for _, item := range listOf(value) {
		for word := range strings.SplitSeq(stepyaml.Text(item), ",") {
			words = append(words, strings.TrimSpace(word))
		}
	}
	return words
}

var (
	numberedNode = regexp.MustCompile(`^(?:n|node)?-?(\d+)$`)
	errNoNodes   = errors.New("name at least one node")
)

// readNodes reads one node or several. It takes "node2" and "2" for n2.
func (f *scheduleFile) readNodes(value any) ([]history.NodeID, error) {
	var names []history.NodeID
	var unknown []string
	for _, word := range wordsOf(value) {
		name := history.NodeID(word)
		if !slices.Contains(f.Nodes, name) {
			name = history.NodeID(numberedNode.ReplaceAllString(normalize(word), "n$1"))
		}
		if !slices.Contains(f.Nodes, name) {
			unknown = append(unknown, fmt.Sprintf("%.64q", word))
		}
		names = append(names, name)
	}
	switch {
	case len(unknown) > 0:
		return nil, fmt.Errorf("unknown node %s; the nodes are %s", strings.Join(unknown, " and "), textfmt.JoinCommas(f.Nodes))
	case len(names) == 0:
		return nil, errNoNodes
	}
	return names, nil
}

// onlyWord returns the value's text, also from a list with one item.
func onlyWord(value any) string { return strings.Join(wordsOf(value), ",") }

// isRest reports whether the value stands for all the nodes that "others" leaves.
func isRest(value, others any) bool {
	pair := []nemesis.Spec{nemesis.Spec(choiceOf("targets", onlyWord(value))), nemesis.Spec(choiceOf("targets", onlyWord(others)))}
	slices.Sort(pair)
	return choiceOf("groups", onlyWord(value)) != "" ||
		slices.Equal(pair, []nemesis.Spec{nemesis.Followers, nemesis.Leader}) ||
		slices.Equal(pair, []nemesis.Spec{nemesis.Majority, nemesis.Minority})
}

func (f *scheduleFile) readGroups(value any) ([][]history.NodeID, error) {
	var groups [][]history.NodeID
	var all []any
	for _, item := range listOf(value) {
		if _, isNumber := item.(uint64); isNumber {
			return nil, errors.New("write lists of nodes, such as [[n1, n2], [n3]], or replace it by `targets: 2-nodes`")
		}
		if choiceOf("groups", onlyWord(item)) != "" && len(groups) > 0 {
			item = textfmt.JoinCommas(nemesis.OtherNodes(f.Nodes, slices.Concat(groups...)))
		}
		all = append(all, listOf(item)...)
		group, _ := f.readNodes(item) // checked below, for all groups at once
		groups = append(groups, group)
	}
	_, err := f.readNodes(all)
	for _, word := range wordsOf(all) {
		if err != nil && choiceOf("targets", word) != "" {
			return nil, fmt.Errorf("%s cannot stand for a node here: write names such as n1, or only `targets: %[1]s` "+
				"for all its links", word)
		}
	}
	return groups, err
}

var linkPattern = regexp.MustCompile(`^(.+?) *(<-?>|-?>) *(.+)$`)

// readLinks reads links such as "n1>n2" and "n1 -> n2", or "n1<->n2" and [n1, n2] for both directions.
func (f *scheduleFile) readLinks(value any) ([]nemesis.Link, error) {
	if links, ok := value.([]nemesis.Link); ok {
		return links, nil
	}
	var links []nemesis.Link
	for _, item := range listOf(value) {
		oneWay := false
		if parts := linkPattern.FindStringSubmatch(stepyaml.Text(item)); parts != nil {
			item = []any{parts[1], parts[3]}
			oneWay = parts[2][0] != '<'
		}
		if len(wordsOf(item)) != 2 {
			return nil, errors.New("write each link like n1>n2, or n1<>n2 for both directions")
		}
		ends, err := f.readNodes(item)
		if err != nil {
			return nil, err
		}
		links = append(links, nemesis.Link{From: ends[0], To: ends[1]})
		if !oneWay {
			links = append(links, nemesis.Link{From: ends[1], To: ends[0]})
		}
	}
	return links, nil
}

// readRoute rewrites the other ways to select links into the fields targets, direction, groups and links.
func (d *parsedStep) readRoute() {
	if !d.takes("links") {
		return
	}
	if d.kind == "partition" {
		d.readPartitionTargets()
	}
	d.readFarSide()
	isTwoWay := choiceOf("direction", d.fields["direction"].text()) == "both"
	if from, ok := d.fields["from"]; ok && d.has("to") && isTwoWay {
		d.fields["between"] = field{from.name, from.key, []any{from.value, d.fields["to"].value}}
		delete(d.fields, "from")
		delete(d.fields, "to")
	}
	var given []string
	for _, name := range []string{"targets", "links", "groups", "between", "from", "to"} {
		if d.has(name) && (name != "to" || !d.has("from")) {
			given = append(given, name)
		}
	}
	switch {
	case len(given) > 1:
		d.fail(d.node, "%s and %s both select links: keep one, or write `between: [n1, n2]` or `from: n1, to: n2`",
			d.fields[given[0]].name, d.fields[given[1]].name)
	case d.has("between"):
		d.readSides("between")
	case d.has("groups"):
		d.readSides("groups")
	case d.has("from") || d.has("to"):
		d.readFromTo()
	}
	if nemesis.Shape(choiceOf("shape", d.fields["shape"].text())) != nemesis.OneWay {
		return
	}
	if d.has("links") && !d.has("between") {
		delete(d.fields, "shape")
	} else if !d.has("direction") {
		d.fail(d.node, "a one-way partition has two meanings: add `direction: out` (nobody hears the targets) or `direction: in`")
	}
}

// readFarSide handles targets that come with "from" or "to", which then names the other end of their links.
func (d *parsedStep) readFarSide() {
	if !d.has("targets") || d.has("from") == d.has("to") || d.has("between") {
		return
	}
	targets := d.fields["targets"]
	delete(d.fields, "targets")
	switch from := d.fields["from"]; {
	case d.has("to"):
		d.fields["from"] = targets
	case d.kind == "partition" && !d.has("direction"): // as in "cut n1 off from n2"
		d.fields["between"] = field{from.name, from.key, []any{targets.value, from.value}}
		delete(d.fields, "from")
	default:
		d.fields["to"] = targets
	}
}

// readPartitionTargets handles the targets of a partition that are really its shape or its groups.
func (d *parsedStep) readPartitionTargets() {
	if f := d.fields["shape"]; choiceOf("targets", f.text()) != "" && !d.has("targets") {
		d.fields["targets"] = f
		delete(d.fields, "shape")
	}
	f := d.fields["targets"]
	shape := nemesis.Shape(choiceOf("shape", d.fields["shape"].text()))
	isNested := slices.ContainsFunc(listOf(f.value), func(item any) bool { _, ok := item.([]any); return ok })
	switch {
	case d.has("groups") && shape == nemesis.Bridge && d.isOutsideGroups(f.value):
	case d.has("groups"):
		return
	case isNested:
		d.fields["groups"] = f
	case choiceOf("shape", f.text()) != "" && !d.has("shape"):
		d.fields["shape"] = f
	case nemesis.Spec(choiceOf("targets", f.text())) != nemesis.All:
		return
	case shape == nemesis.Isolate:
		var each []any
		for _, n := range d.file.Nodes {
			each = append(each, n)
		}
		d.set("groups", each)
		delete(d.fields, "shape")
	case shape == "" || shape == nemesis.OneWay:
		d.reject(f, errors.New("a partition of all nodes has two meanings: add `shape: halves` for two sides, or "+
			"`shape: isolate` to cut every link"))
	}
	delete(d.fields, "targets")
}

// isOutsideGroups reports whether the value names exactly the nodes that are in none of the step's groups.
func (d *parsedStep) isOutsideGroups(value any) bool {
	nodes, _ := d.file.readNodes(value)
	groups, _ := d.file.readGroups(d.fields["groups"].value)
	return slices.Equal(nodes, nemesis.OtherNodes(d.file.Nodes, slices.Concat(groups...)))
}

// readOverlap handles groups that share nodes. Two of their nodes stay connected if some group has both.
func (d *parsedStep) readOverlap() {
	groups, err := d.file.readGroups(d.fields["groups"].value)
	if err != nil || nemesis.CheckNodeNames(slices.Concat(groups...)) == nil {
		return
	}
	links := slices.DeleteFunc(nemesis.LinksBetween(groups...), func(l nemesis.Link) bool {
		return slices.ContainsFunc(groups, func(g []history.NodeID) bool {
			return slices.Contains(g, l.From) && slices.Contains(g, l.To)
		})
	})
	nemesis.SortLinks(links)
	d.remarkOnUngrouped(groups)
	d.set("links", slices.Compact(links))
	delete(d.fields, "groups")
	delete(d.fields, "shape")
}

// readSides reads a list of sides, whose links to each other are affected.
func (d *parsedStep) readSides(name string) {
	f := d.fields[name]
	sides := listOf(f.value)
	pair, _ := d.file.readTargets(f)
	switch {
	case len(sides) == 2 && isRest(sides[1], sides[0]):
		d.fields["targets"] = field{f.name, f.key, sides[0]}
		delete(d.fields, "groups")
	case name == "between" && d.kind == "partition" && pair.Spec == nemesis.LeaderAndFollower:
		d.fields["targets"] = f
		d.setDefault("shape", nemesis.Listed)
	case name == "between":
		groups, err := d.file.readGroups(f.value)
		if err = cmp.Or(err, nemesis.CheckGroups(groups)); err != nil {
			d.reject(f, err)
		}
		d.set("links", nemesis.LinksBetween(groups...))
	default:
		d.readOverlap()
	}
}

// readFromTo reads the fields "from" and "to", which select one direction.
func (d *parsedStep) readFromTo() {
	from, to := d.fields["from"], d.fields["to"]
	if f, ok := d.fields["direction"]; ok && nemesis.Shape(choiceOf("shape", f.text())) != nemesis.OneWay {
		d.reject(f, errors.New("`from` and `to` give the direction: omit it, or write `between: [n1, n2]` for both"))
	}
	delete(d.fields, "direction")
	switch {
	case !d.has("to") || d.has("from") && isRest(to.value, from.value):
		d.fields["targets"] = from
		d.set("direction", nemesis.Out)
	case !d.has("from") || isRest(from.value, to.value):
		d.fields["targets"] = to
		d.set("direction", nemesis.In)
	default:
		ends, err := d.file.readGroups([]any{listOf(from.value), listOf(to.value)})
		if err != nil {
			d.fail(from.key, "from and to: %w", err)
			return
		}
		d.set("links", nemesis.LinksFromTo(ends[0], ends[1]))
	}
}
