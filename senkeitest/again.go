package senkeitest

import (
	"cmp"
	"reflect"
	"slices"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/checker/model"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/internal/base/cmdline"
)

// howToCheckAgain tells the user how to check the history h, which is stored at path, against p again. It
// offers a "senkei check" command only if that command can check the same property.
func howToCheckAgain(p checker.Property, h *parallel.History, path string) string {
	const function = "senkeitest.CheckFile"
	command := cmdline.Senkei("check", path)
	if level, ok := isolation.LevelOf(p); ok {
		return function + ", or " + command.Flag("level", string(level)).String()
	}
	if id, ok := builtinModelID(p, h); ok {
		return function + ", or " + withInitial(command.Flag("model", id), checker.InitialOf(p), h.Keys()).String()
	}
	return function
}

// modelProperty is a property that was made by linearizable.Of or linearizable.Beginning.
type modelProperty interface {
	checker.Keyed
	ModelValue() any
}

// builtinModelID finds the value of --model that makes "senkei check" equivalent to the property p, at least for
// the history h. It returns false if there is none.
func builtinModelID(p checker.Property, h *parallel.History) (string, bool) {
	own, ok := p.(modelProperty)
	if !ok {
		return "", false
	}
	spec, ok := specs.Named(own.Model())
	if !ok {
		return "", false
	}
	// A matching ID does not prove that p uses the built-in model, because a user's model that embeds a built-in
	// one inherits its ID. So compare the types too.
	used, builtin := own.ModelValue(), spec.Property.(modelProperty).ModelValue()
	if reflect.TypeOf(used) != reflect.TypeOf(builtin) {
		return "", false
	}
	if reflect.DeepEqual(used, builtin) {
		return spec.ID, true
	}
	// The test uses the same model as the command, but with different options. The only such option is
	// models.Shared, which the command sets for every queue that has it. That option affects the verdict only if
	// a drain overlaps a dequeue or another drain. So the command is still equivalent, unless h has such an
	// overlap.
	for _, ops := range h.ByKey() {
		if model.SharesDrains(ops) {
			return "", false
		}
	}
	return spec.ID, true
}

// withInitial adds the --initial flags that tell "senkei check" each key's starting value. A history file
// does not record those values.
func withInitial(c cmdline.Command, initial history.Initial, usedKeys []string) cmdline.Command {
	if initial.Every != history.Absent {
		c = c.Flag("initial", string(initial.Every))
	}
	// The command rejects a key that the history does not have.
	for _, key := range slices.Compact(slices.Sorted(slices.Values(usedKeys))) {
		if value, ok := initial.Keys[key]; ok {
			c = c.Flag("initial", key+"="+string(cmp.Or(value, "null")))
		}
	}
	return c
}
