package help

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/cmd/senkei/internal/cli"
	"senkei/history/formats"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/spelling"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/node/bugs"
	"senkei/workloads"
)

// This file suggests corrections for mistyped commands and flags, and sets up shell completion of flag
// values.

// FlagError wraps a flag error as a usage error, suggesting the closest name for an unknown flag.
func FlagError(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return usage.Wrap(err)
	}
	if args := cmd.Flags().Args(); !cmd.HasParent() && len(args) > 0 {
		return RejectUnknownCommand(cmd, args) // the flag may well belong to the command that was meant
	}
	if meant := nearestFlag(cmd, unknown.GetSpecifiedName()); meant != "" {
		return usage.Errorf("%w; did you mean --%s?", err, meant)
	}
	return usage.Wrap(err)
}

// nearestFlag returns the flag of cmd that the user probably meant by an unknown name, or "".
func nearestFlag(cmd *cobra.Command, name string) string {
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if strings.HasPrefix(name, "consistency-model") { // as elle-cli calls it
		name = "level"
	}
	if meant := flagSynonyms[name]; slices.Contains(names, meant) {
		return meant
	}
	return spelling.Nearest(name, names)
}

// flagSynonyms maps the words that users try as flags to the flags that they mean, where the spelling does not tell.
var flagSynonyms = map[string]string{
	"fault": "nemesis", "faults": "nemesis", "parallel": "jobs", "out": "results", "store": "results", "time": "budget",
}

// commandSynonyms maps the commands that users know from other tools to Senkei's.
var commandSynonyms = map[string]string{
	"test":            "run",
	"start":           "run",
	"fuzz":            "hunt",
	"attack":          "hunt",
	"simulate":        "sim",
	"reproduce":       "replay",
	"rerun":           "replay",
	"minimize":        "shrink",
	"reduce":          "shrink",
	"report":          "view",
	"show":            "view",
	"open":            "view",
	"list":            "serve",
	"ls":              "serve",
	"analyze":         "check",
	"analyse":         "check",
	"init":            "system new",
	"new":             "system new",
	"system init":     "system new",
	"validate":        "system check",
	"lint":            "system check",
	"system validate": "system check",
	"system list":     "systems",
	"nemesis":         "faults",
	"scenes":          "faults",
	"faults list":     "faults",
	"clean":           "heal",
	"cleanup":         "heal",
	"test-all":        "matrix",
	"schedule":        "help schedules",
	"docs":            "help all",
	"man":             "help all",
}

// RejectUnknownCommand rejects an unknown command and suggests the one that the user probably meant.
func RejectUnknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	err := cobra.NoArgs(cmd, args)
	parent := cli.SubcommandName(cmd) + " "
	meant := commandSynonyms[strings.TrimSpace(parent+args[0])]
	if nearest := spelling.Nearest(args[0], subcommandNames(cmd)); meant == "" && nearest != "" {
		meant = parent + nearest
	}
	if _, isPage := ReadPage(args[0]); meant == "" && isPage {
		meant = "help " + args[0]
	}
	if meant == "" {
		return usage.Wrap(err)
	}
	return usage.Errorf("%w; did you mean `%s`?", err, cmdline.Senkei(meant))
}

// unknownTopic returns the error of "senkei help" for a word that names neither a command nor a page.
func unknownTopic(root *cobra.Command, topic string) error {
	meant := strings.TrimPrefix(commandSynonyms[topic], "help ")
	meant = cmp.Or(meant, spelling.Nearest(topic, helpTopics(root)), "all")
	return usage.Errorf("there is no command or page %q; try `%s`", topic, cmdline.Senkei("help "+meant))
}

// subcommandNames returns the names of cmd's visible subcommands.
func subcommandNames(cmd *cobra.Command) []string {
	var names []string
	for _, sub := range cmd.Commands() {
		if !sub.Hidden {
			names = append(names, sub.Name())
		}
	}
	return names
}

// withPrefix removes the words that do not begin with prefix.
func withPrefix(words []string, prefix string) []string {
	return slices.DeleteFunc(words, func(word string) bool { return !strings.HasPrefix(word, prefix) })
}

// FlagValueLists maps the name of a flag to a function that lists the flag's valid values. An entry applies to every
// command that has a flag of that name.
func FlagValueLists() map[string]func() []string {
	workload := func() []string {
		return textfmt.Names(workloads.All(), func(w workloads.Workload) string { return w.Name })
	}
	format := func() []string { return textfmt.Names(formats.All(), func(f formats.Format) string { return f.Name }) }
	fault := func() []string { return append(nemesis.Kinds().Names(), "none") }
	bug := func() []string {
		all, _ := bugs.All() // on error there are no completions
		return textfmt.Names(all, func(b bugs.Bug) string { return b.Name })
	}
	return map[string]func() []string{
		"workload": workload, "format": format, "to": format, "nemesis": fault,
		"bug": bug, "system": systems.Names, "runtime": runtimes.Names,
		"model": func() []string { return textfmt.Names(specs.All(), func(s specs.Spec) string { return s.ID }) },
		"algorithm": func() []string {
			return textfmt.Names(checker.Algorithms(), func(a checker.Algorithm) string { return string(a) })
		},
		"order": func() []string { return []string{"time", "index"} },
		"on":    func() []string { return []string{cli.OnKubernetes} },
	}
}

// CompleteValues registers shell completion for the flag values of cmd and its subcommands.
func CompleteValues(cmd *cobra.Command, known map[string]func() []string) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		values := known[f.Name]
		if values == nil {
			return
		}
		directive := cobra.ShellCompDirectiveNoFileComp
		if f.Name == "system" { // it also takes the path of a description
			directive = cobra.ShellCompDirectiveDefault
		}
		complete := func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return values(), directive
		}
		_ = cmd.RegisterFlagCompletionFunc(f.Name, complete) // fails only for an undefined flag
	})
	for _, c := range cmd.Commands() {
		CompleteValues(c, known)
	}
}
