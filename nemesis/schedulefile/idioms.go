package schedulefile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"senkei/nemesis"
	"senkei/nemesis/internal/stepyaml"
)

// This file rewrites the fields of a handwritten step that change its kind, or whose meaning depends on other fields.

// rewrite returns the written fields in a form in which each can be read alone. It may change d.kind.
func (d *parsedStep) rewrite(written []field) []field {
	if kind, err := d.file.Kinds.Named(d.kind); err != nil || kind.IsDefined() {
		return written
	}
	var fields []field
	has := func(name string) bool {
		return slices.ContainsFunc(written, func(f field) bool { return f.name == name })
	}
	isTimedCrash := d.kind == "crash" && has("at")
	for _, f := range written {
		switch {
		case d.kind == "clock" && f.name == "strobe" && has("period") && hasTimeUnit(f.text()):
			f.name = "jump"
		case f.name == "after" && onlyWord(f.value) == "write" && !isTimedCrash: // the event, not the disk call
			fields = append(fields, f)
			continue
		}
		fields = append(fields, d.rewriteField(f)...)
	}
	d.rewriteInterval(fields)
	return d.rewriteEffects(d.rewriteClients(fields))
}

// rewriteField returns the fields that f stands for.
func (d *parsedStep) rewriteField(f field) []field {
	f.name = cmp.Or(kindFieldWords[d.kind].find(f.name), f.name)
	word := normalize(onlyWord(f.value))
	if meaning := idioms[d.kind].find(f.name + "/" + word); meaning != "" {
		parts := strings.Split(meaning, ", ")
		d.kind = parts[0]
		d.implied = slices.Concat(parts[1:], d.implied)
		return nil
	}
	as := func(name string, value any) field { return field{name, f.key, value} }
	low, high, isRange := splitTimeRange(f.value, "")
	switch {
	case slices.Contains(nemesis.CrashSides, f.name) && d.stopsProcess() && d.kind != "terminate" && choiceOf("call", word) != "":
		if d.kind == "power" {
			d.set("power", true)
		}
		d.kind = "crash"
		return []field{as("when", f.name), as("call", word)}
	case d.stopsProcess() && slices.Contains(momentFields, f.name) && crashMoment.MatchString(word):
		side, call, _ := strings.Cut(word, "-")
		return d.rewriteField(as(side, call))
	case slices.Contains(momentFields, f.name) && choiceOf("after", word) != "":
		f.name = "after"
	case (d.kind == "restart" || d.stopsProcess()) && slices.Contains(wipeIdioms, f.name+"/"+word):
		d.wipes = true
		return nil
	case d.kind == "corrupt" && (f.name == "files" || fieldWords.find(f.name) == "files"):
		d.kind = "disk"
		d.implied = append(d.implied, "trouble: rotten")
	case d.kind == "cpu" && f.name == "load" && choiceOf("load", word) == "":
		load, err := readPercent(f.text(), "fraction")
		if err != nil {
			d.reject(f, err)
		}
		return []field{as("percent", max(1, 100-load))}
	case d.kind == "partition" && f.name == "flap" && hasTimeUnit(f.text()):
		d.kind = "flap"
		f.name = "period"
	case d.kind == "partition" && f.name == "bridge" && f.value != true:
		d.implied = append(d.implied, "shape: bridge")
		f.name = "targets"
	case d.takes("jitter") && (f.name == "delay" || f.name == "latency") && isRange:
		return []field{as("delay", (low+high)/2), as("jitter", (high-low)/2)}
	}
	return []field{f}
}

// rewriteInterval renames "interval" where it is the time between two targets, rather than between two repetitions.
func (d *parsedStep) rewriteInterval(fields []field) {
	takesTurns := slices.Contains(d.implied, "order: rolling") || slices.ContainsFunc(fields, func(f field) bool {
		name, value := d.interpret(f)
		isSeveral := len(wordsOf(value)) > 1 || nemesis.Spec(choiceOf(name, stepyaml.Text(value))) == nemesis.All
		return nemesis.Order(choiceOf(name, stepyaml.Text(value))) == nemesis.Rolling ||
			d.kind == "restart" && name == "targets" && isSeveral
	})
	for i, f := range fields {
		if takesTurns && (f.name == "interval" || f.name == "delay" && !d.takes("delay")) {
			fields[i].name = "stagger"
		}
	}
}

func namesClients(value any) bool { return choiceOf("clients", onlyWord(value)) != "" }

// rewriteClients turns a partition that has the clients on one side into the fault "clients".
func (d *parsedStep) rewriteClients(fields []field) []field {
	i := slices.IndexFunc(fields, func(f field) bool { return slices.ContainsFunc(listOf(f.value), namesClients) })
	if i < 0 || !d.takes("links") || slices.Contains(d.file.Nodes, "client") {
		return fields
	}
	side := fields[i]
	fields = slices.Delete(fields, i, i+1)
	if d.kind != "partition" {
		d.reject(side, errors.New("the links of clients can only be cut: the nearest is `fault: clients` with "+
			"`targets`, and `direction: out` to lose only the answers"))
		return fields
	}
	d.kind = "clients"
	d.implied = append(d.implied, "targets: all")
	directions := map[string]nemesis.Direction{"from/to": nemesis.In, "to/from": nemesis.Out, "to/targets": nemesis.Out}
	for i, f := range fields {
		if hasTimeUnit(f.text()) {
			continue
		}
		if direction, ok := directions[side.name+"/"+f.name]; ok {
			d.implied = append(d.implied, fmt.Sprint("direction: ", direction))
		}
		if f.name == "from" || f.name == "to" {
			fields[i].name = "targets"
		}
	}
	for _, nodes := range listOf(side.value) {
		if !namesClients(nodes) {
			fields = append(fields, field{"targets", side.key, nodes})
		}
	}
	return fields
}

// rewriteEffects turns a packet fault with a second effect, as in "fault: delay, loss: 10%", into the fault "traffic".
func (d *parsedStep) rewriteEffects(fields []field) []field {
	isOtherEffect := func(f field) bool {
		return !d.accepts(f) && (slices.Contains(packetKinds, f.name) || f.name == "latency")
	}
	amount, ok := defaultAmounts[d.kind]
	if !ok || !slices.Contains(packetKinds, d.kind) || !slices.ContainsFunc(fields, isOtherEffect) {
		return fields
	}
	own := amount.field
	if own == "percent" {
		own = d.kind
	}
	var rest []field
	for _, f := range fields {
		if name, _ := d.interpret(f); name == "percent" {
			d.fields[own] = f
		} else {
			rest = append(rest, f)
		}
	}
	d.implied = append(d.implied, own+": "+amount.value)
	d.kind = "traffic"
	return rest
}
