package main

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/harness/spelling"
	"senkei/history/formats"
	"senkei/internal/base/usage"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/node/bugs"
	"senkei/workloads"
)

// This file suggests corrections for mistyped commands and flags, and sets up shell completion of flag
// values.

// flagError wraps a flag error as a usage error, suggesting the closest name for an unknown flag.
func flagError(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return usage.Wrap(err)
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	name := unknown.GetSpecifiedName()
	if strings.HasPrefix(name, "consistency-model") { // as elle-cli calls it
		name = "level"
	}
	if meant := spelling.Nearest(name, names); meant != "" {
		return usage.Errorf("%w; did you mean --%s?", err, meant)
	}
	return usage.Wrap(err)
}

// rejectUnknownCommand rejects an unknown command and suggests the closest known one.
func rejectUnknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, c := range cmd.Commands() {
		names = append(names, c.Name())
	}
	err := cobra.NoArgs(cmd, args)
	if meant := spelling.Nearest(args[0], names); meant != "" {
		return usage.Errorf("%w; did you mean %s?", err, meant)
	}
	return usage.Wrap(err)
}

// flagValueLists maps the name of a flag to a function that lists the flag's valid values. An entry applies to every
// command that has a flag of that name.
func flagValueLists() map[string]func() []string {
	workload := func() []string { return names(workloads.All(), func(w workloads.Workload) string { return w.Name }) }
	format := func() []string { return names(formats.All(), func(f formats.Format) string { return f.Name }) }
	fault := func() []string { return append(nemesis.Kinds().Names(), "none") }
	bug := func() []string {
		all, _ := bugs.All() // on error there are no completions
		return names(all, func(b bugs.Bug) string { return b.Name })
	}
	return map[string]func() []string{
		"workload": workload, "workloads": workload, "format": format, "to": format, "nemesis": fault, "faults": fault,
		"bug": bug, "bugs": bug, "system": systems.Names, "systems": systems.Names,
		"runtime": runtimes.Names, "runtimes": runtimes.Names,
		"model": func() []string { return names(specs.All(), func(s specs.Spec) string { return s.ID }) },
		"algorithm": func() []string {
			return names(checker.Algorithms(), func(a checker.Algorithm) string { return string(a) })
		},
		"order": func() []string { return []string{"time", "index"} },
		"on":    func() []string { return []string{onKubernetes} },
	}
}

// names returns the name of each element.
func names[T any](all []T, name func(T) string) (some []string) {
	for _, one := range all {
		some = append(some, name(one))
	}
	return some
}

// completeValues registers shell completion for the flag values of cmd and its subcommands.
func completeValues(cmd *cobra.Command, known map[string]func() []string) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		values := known[f.Name]
		if values == nil {
			return
		}
		directive := cobra.ShellCompDirectiveNoFileComp
		if f.Name == "system" || f.Name == "systems" { // these also take the path of a description
			directive = cobra.ShellCompDirectiveDefault
		}
		complete := func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return values(), directive
		}
		_ = cmd.RegisterFlagCompletionFunc(f.Name, complete) // fails only for an undefined flag
	})
	for _, c := range cmd.Commands() {
		completeValues(c, known)
	}
}
