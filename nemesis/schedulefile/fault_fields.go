package schedulefile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/internal/base/yamlread"
	"senkei/nemesis"
	"senkei/nemesis/internal/stepyaml"
)

// This file builds the fault of a handwritten step from its fields.

// defaultAmounts holds the strength of a fault whose step gives none.
var defaultAmounts = map[string]struct{ field, value string }{
	"delay": {"delay", "100ms"}, "flap": {"period", "200ms"}, "clock": {"jump", "5s"},
	"loss": {"percent", "10"}, "duplicate": {"percent", "10"}, "reorder": {"percent", "10"}, "corrupt": {"percent", "10"},
	"cpu": {"percent", "20"}, "bandwidth": {"kbps", "1000"},
}

func (d *parsedStep) readFault() {
	mistakes := len(d.file.mistakes)
	d.adjustKind()
	if d.heals || d.kind == "" {
		d.readHealing()
		return
	}
	kind, err := d.file.Kinds.Named(d.kind)
	if err != nil {
		d.fail(d.node, "%w", err)
		return
	}
	d.readRoute()
	d.readTargets()
	if amount, ok := defaultAmounts[d.kind]; ok && !d.has("rate") {
		d.setDefault(amount.field, amount.value)
	}
	values := d.faultValues(kind)
	if len(d.file.mistakes) == mistakes {
		d.Fault, err = buildFault(kind, values)
		if err != nil {
			d.fail(d.node, "%w", stepyaml.WithPosition(err, nil, kind.Example))
		}
	}
	if d.Fault == nil {
		d.checkOffered(kind)
		return
	}
	d.checkFault()
}

// adjustKind changes the kind where the step's fields say that another one is meant.
func (d *parsedStep) adjustKind() {
	kind, err := d.file.Kinds.Named(d.kind)
	if err != nil || kind.IsDefined() {
		return
	}
	if d.kind == "disk" {
		d.readDiskCalls()
	}
	d.adjustWipe()
	isPlain := !slices.ContainsFunc(d.parameters(), func(name string) bool { return name != "targets" && d.has(name) })
	namesState := choiceOf("kind", d.fields["targets"].text()) != ""
	switch {
	case !isPlain:
	case d.kind == "restart" && d.For > 0, d.kind == "crash" && d.file.Lacks(kind) != nil:
		d.kind = "kill"
	case d.kind == "restart" && namesState:
		d.kind = healWord
		d.heals = true
	case d.kind == "stall":
		d.fail(d.node, "stall stops single goroutines: add `one-in: 10` or `function: NAME`, or write `fault: pause` "+
			"for the whole node")
		d.kind = "pause"
	}
}

// readDiskCalls reads the field "methods", which names the calls that a disk fault affects.
func (d *parsedStep) readDiskCalls() {
	if d.has("delay") {
		d.setDefault("trouble", cluster.DiskSlow)
	}
	f, ok := d.fields["methods"]
	if !ok {
		return
	}
	d.setDefault("trouble", cluster.DiskFailing)
	var calls []cluster.DiskCall
	for _, word := range wordsOf(f.value) {
		calls = append(calls, cluster.DiskCall(choiceOf("call", word)))
	}
	switch {
	case slices.ContainsFunc(calls, func(c cluster.DiskCall) bool { return c != cluster.CallWrite && c != cluster.CallSync }):
		d.reject(f, errors.New("disk faults select only writes and syncs: write `methods: [write, fsync]`, or "+
			"use `fault: bitflip` for bad reads"))
	case d.trouble() == cluster.DiskFailing && !slices.Contains(calls, cluster.CallWrite):
		d.set("trouble", cluster.DiskUnsyncable)
	default:
		d.remarkOnDiskCalls(f, calls)
	}
}

func (d *parsedStep) trouble() cluster.DiskFaultKind {
	return cluster.DiskFaultKind(choiceOf("trouble", d.fields["trouble"].text()))
}

// wipe returns the fault by which the runtime takes the targets' data.
func (f *scheduleFile) wipe(t nemesis.Targets) nemesis.Fault {
	if f.Offers != nil && f.Offers.Lacks(cluster.CanSwapDisks) != nil && f.Offers.Lacks(cluster.CanReplace) == nil {
		return nemesis.Replace{Targets: t}
	}
	return nemesis.Disk{Targets: t, Trouble: cluster.DiskEmpty}
}

// adjustWipe chooses the kind of a step that wipes its targets. If they are down for a time, the step is a kill, and the
// wipe follows it; see [parsedStep.followUp].
func (d *parsedStep) adjustWipe() {
	kind := d.file.wipe(nemesis.Targets{}).Kind()
	isEmptyDisk := d.trouble() == cluster.DiskEmpty && !d.has("files")
	d.wipes = d.wipes || isEmptyDisk || d.kind == "replace" && kind == d.kind
	switch {
	case !d.wipes, d.stopsProcess(), isEmptyDisk && kind == d.kind:
	case d.For > 0:
		d.kind = "kill"
	default:
		d.kind = kind
		d.set("trouble", cluster.DiskEmpty)
	}
}

// faultValues returns the fault's fields in Senkei's exact form.
func (d *parsedStep) faultValues(kind nemesis.Kind) map[string]any {
	values := map[string]any{}
	for _, name := range d.parameters() {
		f, ok := d.fields[name]
		if !ok || name == "targets" {
			continue
		}
		value, err := d.readValue(name, f)
		if err != nil {
			d.reject(f, err)
		} else if value != "both" {
			values[name] = value
		}
	}
	isGrouped := d.kind == "partition" && values["shape"] != string(nemesis.Isolate) && values["shape"] != string(nemesis.OneWay) &&
		values["direction"] == nil
	switch {
	case !d.targets.IsZero():
	case !d.takes("targets"), d.has("links"), isGrouped, kind.IsDefined():
		return values
	case d.takes("part"), values["order"] != nil:
		d.targets.Spec = nemesis.All
	default:
		d.targets.Spec = nemesis.One
	}
	values["targets"] = d.targets
	return values
}

func (d *parsedStep) readValue(name string, f field) (any, error) {
	switch name {
	case "delay", "jitter", "jump", "strobe", "period", "down":
		t, err := readLooseTime(f.text(), "")
		if err != nil && name == "jump" && strings.ContainsAny(f.text(), "±[/.") {
			err = fmt.Errorf("%w; all targets jump alike, so write a step for each offset, or add `strobe: 200ms`", err)
		}
		return t.String(), err
	case "percent", "loss", "duplicate", "reorder", "corrupt":
		percent, err := readPercent(f.text(), f.name)
		if err == nil && percent == 0 && d.kind == "disk" { // where 0 stands for all calls
			err = errors.New("no call would fail: write 1% or more")
		}
		return percent, err
	case "rate":
		return readClockRate(f.text(), f.name)
	case "kbps":
		return readBandwidth(f.text(), f.name)
	case "mib":
		return readMemory(f.text(), f.name)
	case "count", "one-in":
		return readCount(f.text())
	case "messages":
		return listOf(f.value), nil
	case "groups":
		return d.file.readGroups(f.value)
	case "links":
		return d.file.readLinks(f.value)
	case "to":
		nodes, err := d.file.readNodes(f.value)
		if err != nil || len(nodes) != 1 {
			return nil, cmp.Or(err, errors.New("name one node"))
		}
		return nodes[0], nil
	}
	if fieldChoices[name] != nil {
		return readChoice(name, f.text())
	}
	return f.value, nil
}

// buildFault returns the fault that has the given fields.
func buildFault(k nemesis.Kind, values map[string]any) (nemesis.Fault, error) {
	values["at"], values["for"] = "0s", "0s"
	text, err := json.Marshal(values)
	if err != nil {
		return nil, err
	}
	file, err := yamlread.Parse(string(text), yamlread.Limits{})
	if err != nil {
		return nil, errors.New("a value has characters that no field takes")
	}
	if err := checkWholeNumbers(file.Docs[0].Body); err != nil {
		return nil, err
	}
	step, err := k.Decode(file.Docs[0].Body)
	if err != nil {
		return nil, errors.New(stepyaml.Message(err)) // its position is not one in the user's file
	}
	return step.Fault, nil
}

// checkOffered reports a kind that the runtime lacks, for a step whose fault could not be built.
func (d *parsedStep) checkOffered(kind nemesis.Kind) {
	if err := d.file.Lacks(kind); err != nil {
		d.fail(d.node, "%w", err)
	}
}

// checkFault reports the reasons why the run cannot inject d.Fault.
func (d *parsedStep) checkFault() {
	if err := d.CheckTrigger(); err != nil {
		d.fail(d.node, "%w", err)
	}
	d.checkPossible(d.Step)
	if d.wipes && d.stopsProcess() {
		d.checkPossible(nemesis.Step{Fault: d.file.wipe(d.targets)})
	}
	switch {
	case d.Fault.Damage().Momentary:
		d.open = false
		if d.For > 0 && !isClockJump(d.Fault) {
			d.fail(d.node, "%s has no duration: omit `%s`", d.Fault, cmp.Or(d.fields["for"].name, d.fields["until"].name))
		}
	case d.timed && !d.open:
		if err := d.CheckDuration(); err != nil {
			d.fail(d.node, "%w", err)
		}
	}
}

// checkPossible reports a step that the runtime or the nodes rule out.
func (d *parsedStep) checkPossible(s nemesis.Step) {
	if err := d.file.check(s); err != nil {
		d.fail(d.node, "%w", d.file.withNearest(err, s.Fault))
	}
	if err := s.AmongRoles(d.file.Roles); err != nil {
		d.fail(d.node, "%w", err)
		return
	}

	_, err := d.file.sampleDamage(s.Fault, nil)
	if tooMany := d.file.checkCount(nemesis.TargetsOf(s.Fault)); tooMany != nil {
		err = fmt.Errorf("%s: %w", s.Fault.Kind(), tooMany)
	}
	if err != nil && len(d.references()) == 0 {
		advice := "choose other targets, such as `targets: one`"
		if _, cutsClients := s.Fault.(nemesis.Clients); cutsClients {
			advice = clientsAdvice
		}
		d.fail(d.node, "%w; %s", err, advice)
	}
}

// withNearest returns err, which says why the runtime refuses a fault, or a better error if it offers a coarser one.
func (f *scheduleFile) withNearest(err error, refused nemesis.Fault) error {
	switch fault := refused.(type) {
	case nemesis.Disk:
		fault.Files = ""
		if f.check(nemesis.Step{Fault: fault}) == nil {
			return errors.New("this runtime's disks have no files: name none to hit the node's log, or pass --runtime local")
		}
	case nemesis.Corrupt:
		return fmt.Errorf("%w; to corrupt stored data, write `fault: bitflip`", err)
	case nemesis.Crash:
		if f.check(nemesis.Step{Fault: nemesis.Power{Targets: fault.Targets}}) == nil {
			return errors.New("this runtime cannot crash a node at a disk call: pass --runtime local, or write " +
				"`fault: power` without the call, which loses unsynced writes")
		}
	}
	return err
}

// readHealing reads a step that injects nothing: it heals, or has expectations, or both.
func (d *parsedStep) readHealing() {
	if kind := choiceOf("kind", d.fields["targets"].text()); kind != "" {
		d.set("kind", kind)
		delete(d.fields, "targets")
	} else if _, err := d.file.kindsOf(d.fields["targets"].text()); err == nil && !d.has("kind") {
		d.fields["kind"] = d.fields["targets"] // as in "heal: partition"
		delete(d.fields, "targets")
	}
	d.readTargets()
	if f, ok := d.fields["kind"]; ok && f.text() != "all" {
		for _, word := range listOf(f.value) {
			kinds, err := d.file.kindsOf(stepyaml.Text(word))
			if err != nil {
				d.reject(f, err)
			}
			d.healed = append(d.healed, kinds...)
		}
	}
	switch _, isTimed := d.start(); {
	case d.broken && !d.heals:
	case !d.heals && d.has("targets"):
		d.fail(d.node, "a step without a fault has no targets: omit them, or add a field such as `fault: kill`")
	case d.targets.Spec == nemesis.Trigger:
		d.fail(d.node, "a heal step has no trigger: name its targets, or write step-1 for the targets of that step")
	case d.heals && !isTimed:
		d.fail(d.node, "a heal step cannot wait for events: replace `after` by a time, such as `at: %s`", d.previousEnd()+runTail)
	case d.has("expect") && d.open:
		d.fail(d.node, "expect: say for how long it must hold, such as `for: 5s`")
	case d.has("expect") && (len(d.After) > 0 || d.RepeatsAfter(1)):
		d.fail(d.node, "%w", nemesis.ErrRepeatedExpectation)
	case d.Load != "":
		d.fail(d.node, "%w", nemesis.ErrLoadWithoutFault)
	case !d.has("expect") && d.For > 0:
		d.fail(d.node, "a heal step has no duration: omit it")
	}
	d.open = false
}

// kindsOf returns the kinds of fault that a word in a heal step stands for.
func (f *scheduleFile) kindsOf(word string) ([]string, error) {
	if group := kindGroups[word]; group != nil {
		return group, nil
	}
	kind, _, err := Meaning(f.Kinds, word)
	if kind == "crash" { // it may have become a kill; see adjustKind
		return []string{kind, "kill"}, nil
	}
	if kind == healWord {
		return nil, fmt.Errorf("%s is no fault: name one such as partition", word)
	}
	return []string{kind}, err
}
