package schedulefile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
	"senkei/nemesis/internal/stepyaml"
)

// This file finds the kind of a handwritten step, and Senkei's name for each of its fields.

// field is one field of a handwritten step.
type field struct {
	name  string   // as written, but normalized
	key   ast.Node // for the position of a mistake
	value any      // a scalar, a []any or a yaml.MapSlice
}

func (f field) text() string { return stepyaml.Text(f.value) }

// listOf returns the items of a list, or else the value as the only item.
func listOf(value any) []any {
	if list, ok := value.([]any); ok {
		return list
	}
	return []any{value}
}

// reject records a mistake in the value of f.
func (d *parsedStep) reject(f field, err error) { d.fail(f.key, "%.40s: %w", f.name, err) }

func (d *parsedStep) has(name string) bool {
	_, ok := d.fields[name]
	return ok
}

// set gives a field a value that the step implies.
func (d *parsedStep) set(name string, value any) { d.fields[name] = field{name, d.node, value} }

func (d *parsedStep) setDefault(name string, value any) {
	if !d.has(name) {
		d.set(name, value)
	}
}

var timingFields = []string{"at", "for", "until", "every", "times", "after", "ends-after", "load", "expect"}

// translate reads a step that is not in Senkei's exact form.
func (d *parsedStep) translate() {
	if _, ok := d.node.(ast.MapNode); !ok {
		d.fail(d.node, "a step has fields; write a step like - %s", d.file.Kinds.ExampleStep())
		return
	}
	named, written := d.findFaultField(d.readFields(d.node))
	if named.key == nil && len(written) == 1 && slices.Contains(sleepFields, written[0].name) {
		d.refuseSleep(written[0])
		return
	}
	words, written := d.readFaultWords(named, written)
	if len(words) > 1 {
		d.readChoices(named, words, written)
		return
	}
	named.value = strings.Join(words, "")
	d.readKind(named, written)
	d.readStep(written)
}

// readStep reads the fields of a step whose kind has been read.
func (d *parsedStep) readStep(written []field) {
	d.fields = map[string]field{}
	unknownKind := d.broken && d.kind == ""
	for _, f := range d.rewrite(written) {
		d.addField(f, unknownKind)
	}
	d.addImplied()
	d.correctBorrowed(written)
	d.readCountField()
	d.readTiming()
	d.readExpectations()
	d.readStagger()
	if d.stagger > 0 {
		d.readTurns()
	} else {
		d.readFault()
	}
}

// addImplied adds the fields that other words of the step imply.
func (d *parsedStep) addImplied() {
	for _, text := range d.implied {
		name, value, _ := strings.Cut(text, ": ")
		d.setDefault(name, value)
		f := d.fields[name]
		if name == "trouble" && choiceOf(name, f.text()) != value && value != string(cluster.DiskFailing) {
			d.reject(f, fmt.Errorf("the fault's name says %s: omit this field, or write `fault: disk`", value))
		}
	}
}

// readFields returns the fields of a mapping. It flattens a group of fields, as in "delay: {latency: 10ms}".
func (d *parsedStep) readFields(n ast.Node) []field {
	var all []field
	var group field // the fault that a group is named after
	for entries := n.(ast.MapNode).MapRange(); entries.Next(); {
		f := field{name: normalize(entries.Key().GetToken().Value), key: entries.Key()}
		_, isGroup := entries.Value().(ast.MapNode)
		isParameters := slices.Contains(packetKinds, f.name) || slices.Contains(groupFields, f.name)
		namesFault := exactMeaning(d.file.Kinds, f.name) != nil
		if isGroup && (isParameters || namesFault) {
			if namesFault {
				group = field{"fault", f.key, f.name}
			}
			all = append(all, d.readFields(entries.Value())...)
			continue
		}
		switch err := yaml.NodeToValue(entries.Value(), &f.value, yaml.UseOrderedMap()); {
		case err != nil || f.value == nil:
			d.fail(f.key, "%.40q has no value: put a space after each colon, and lists in brackets, as in "+
				"`targets: [n1, n2]`", f.name)
		case isSignedRate(f.name, entries.Value()):
			f.value = entries.Value().GetToken().Value // the decoder drops a plus sign
			all = append(all, f)
		case !slices.Contains(stepyaml.RemarkFields, f.name):
			all = append(all, f)
		}
	}
	isNamed := slices.ContainsFunc(all, func(f field) bool { return slices.Contains(faultFields, f.name) })
	if group.key != nil && !isNamed && n == d.node {
		all = append(all, group)
	}
	return all
}

// readKind sets d.kind and d.implied from the field that names the fault. The other fields decide an ambiguous word.
func (d *parsedStep) readKind(named field, rest []field) {
	if named.key == nil {
		if !slices.ContainsFunc(rest, func(f field) bool { return f.name == "expect" }) {
			d.fail(d.node, "the fault is missing: add a field such as `fault: kill`")
		}
		return
	}
	word := named.text()
	d.word = normalize(word)
	for i, f := range rest {
		if normalize(word) == "stress" && f.name == "cpu" { // the competing load, and not the share that is left
			rest[i].name = "load"
		}
	}
	kinds := d.file.Kinds
	for _, f := range rest {
		if !slices.Contains(kinds.Names(), word) {
			word = cmp.Or(decidingFields.find(normalize(word)+"/"+f.name), word)
		}
	}
	kind, implied, err := Meaning(kinds, word)
	if err != nil {
		d.fail(named.key, "%w", err)
	}
	d.kind = kind
	d.heals = kind == healWord && !slices.Contains(kinds.Names(), word)
	d.implied = implied
}

// findFaultField returns the field that names the fault, if there is one, and the other fields.
func (d *parsedStep) findFaultField(fields []field) (field, []field) {
	for _, name := range faultFields {
		for i, f := range fields {
			if f.name == name {
				return f, slices.Delete(fields, i, i+1)
			}
		}
	}
	for i, f := range fields { // the short forms "kill: leader" and "heal: true"
		_, _, isQuantity := splitUnit(f.text())
		if exactMeaning(d.file.Kinds, f.name) == nil || isQuantity {
			continue
		}
		named := field{"fault", f.key, f.name}
		if f.value == true {
			return named, slices.Delete(fields, i, i+1)
		}
		fields[i].name = "targets"
		return named, fields
	}
	return field{}, fields
}

// parameters returns the fields of the step's kind.
func (d *parsedStep) parameters() []string {
	if d.heals {
		return []string{"targets", "kind"}
	}
	k, _ := d.file.Kinds.Named(d.kind)
	var names []string
	for _, p := range k.Parameters {
		names = append(names, p.Name)
	}
	return names
}

func (d *parsedStep) takes(name string) bool { return slices.Contains(d.parameters(), name) }

func (d *parsedStep) accepts(f field) bool {
	name, _ := d.interpret(f)
	return name != ""
}

// addField stores f under Senkei's name for it. If the kind is unknown, so are its fields, and none is refused.
func (d *parsedStep) addField(f field, unknownKind bool) {
	if signalled := valueWords["signal"].find(normalize(f.text())); d.kind == "kill" && f.name == "signal" && signalled != "" {
		d.kind = signalled
		return
	}
	name, value := d.interpret(f)
	switch {
	case name == "" && unknownKind:
	case name == "":
		d.fail(f.key, "%s has no field %.40q: %s", cmp.Or(d.kind, "a step without a fault"), f.name, d.fieldAdvice(f))
	case d.has(name):
		d.fail(f.key, "%s and %s both give `%s`: omit one", d.fields[name].name, f.name, name)
	default:
		f.value = value
		d.fields[name] = f
	}
}

// fieldNames returns Senkei's names for the fields that the step can have, besides its fault.
func (d *parsedStep) fieldNames() []string {
	accepted := slices.Concat(d.parameters(), timingFields,
		[]string{"targets", "count", "led", "guess", "begun", "triggered", "stagger", "order"})
	if d.kind == "disk" {
		accepted = append(accepted, "methods")
	}
	if d.takes("links") {
		accepted = append(accepted, "from", "to", "between")
	}
	return accepted
}

// interpret returns Senkei's name and value for a field. The name is empty if the step can have no such field.
func (d *parsedStep) interpret(f field) (string, any) {
	accepted := d.fieldNames()
	number, unit, isQuantity := splitUnit(f.text())
	if stem, inMilliseconds := strings.CutSuffix(f.name, "-ms"); (inMilliseconds || f.name == "ms") && isQuantity && unit == "" {
		f.name = stem
		f.value = f.text() + "ms"
	}
	isTime := hasTimeUnit(f.text())
	switch {
	case f.name == "from" && isTime:
		return "at", f.value
	case f.name == "to" && isTime:
		return "until", f.value
	case f.name == "repeat" && isTime:
		return "every", f.value
	case slices.Contains(accepted, f.name):
		return f.name, f.value
	case d.kind == "clock" && f.name == "drift" && (unit == "x" || unit == "" && number > 1 && !isWhole(number)):
		return "rate", f.value
	case d.kind == "clock" && f.name == "drift" && unit == "%":
		return "rate", fmt.Sprint(100+number, "%")
	case d.takes("percent") && (f.name == d.kind || f.name == d.kind+"-rate"):
		return "percent", f.value
	case f.name == "mode" && f.text() == "fixed":
		return "targets", string(nemesis.One)
	case f.name == "value" && d.fields["targets"].name == "mode":
		return "count", f.value
	}
	for _, name := range []string{"shape", "order", "trouble", "targets"} {
		switch {
		case !d.takes(name) && name != "order":
		case slices.Contains(variantFields, f.name) && choiceOf(name, f.text()) != "":
			return name, f.value
		case f.value == true && choiceOf(name, f.name) != "": // as in "rolling: true"
			return name, f.name
		}
	}
	for _, name := range fieldWords.meanings(f.name) {
		if slices.Contains(accepted, name) {
			return name, f.value
		}
	}
	return "", nil
}

// fieldAdvice returns the correction for a field that the step cannot have.
func (d *parsedStep) fieldAdvice(f field) string {
	own := slices.Concat(d.parameters(), timingFields)
	name := cmp.Or(fieldWords.find(f.name), f.name)
	advice := cmp.Or(fieldCorrections.find(d.kind+"/"+name), fieldCorrections.find(f.name), fieldCorrections.find(name))
	if _, unit, isNumber := splitUnit(f.text()); d.kind == "clients" && isNumber && unit == "" {
		advice = clientsAdvice
	}
	if advice != "" {
		return advice
	}
	near := nearest(f.name, slices.Concat(own, []string{"duration"}))
	if near != "" && !d.has(near) {
		return fmt.Sprintf("the nearest is `%s`; the fields are %s", near, textfmt.JoinCommas(own))
	}
	return "say it with one of " + textfmt.JoinCommas(own) + ", or do without it"
}

// readCountField turns "count" into a number of repetitions or of targets.
func (d *parsedStep) readCountField() {
	f, ok := d.fields["count"]
	if !ok || d.takes("count") && (d.has("call") || d.has("files") || d.has("when")) {
		return
	}
	delete(d.fields, "count")
	n, err := readCount(f.text())
	if err != nil {
		d.reject(f, err)
		return
	}
	var counted nemesis.Spec
	switch among := nemesis.Spec(choiceOf("targets", d.fields["targets"].text())); {
	case !d.has("targets"), among == nemesis.One, among == nemesis.Some:
		counted = nemesis.CountedSpec(n, nemesis.CountedNodes)
	case among == nemesis.Follower, among == nemesis.Followers:
		counted = nemesis.CountedSpec(n, nemesis.CountedFollowers)
	}
	repeats := d.has("every") && !d.has("times") && f.name == "count"
	switch {
	case repeats && counted == "":
		d.fields["times"] = f
	case !repeats && counted != "":
		d.fields["targets"] = field{"targets", f.key, string(counted)}
	default:
		d.reject(f, fmt.Errorf("it has two meanings: write `times: %d` with `every`, or `targets: %s`",
			n, cmp.Or(counted, nemesis.CountedSpec(n, nemesis.CountedNodes))))
	}
}
