package record

import (
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/cmdline"
)

// shellWord matches one word of a shell's command line, with its quotes.
var shellWord = regexp.MustCompile(`(?s)(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+`)

// formerFlags holds the current names of the flags that a stored command may have, by subcommand and former name.
var formerFlags = map[string]map[string]string{
	"run":       {"--store": "--results"},
	"replay":    {"--store": "--results"},
	"maelstrom": {"--store": "--results"},
	"hunt":      {"--store": "--results", "--time": "--budget"},
	"shrink":    {"--store": "--results", "--time": "--budget"},
	"sim":       {"--store": "--results", "--stop-at-first": "--fail-fast"},
}

// migrateCommand returns a stored command line in the spelling that senkei accepts. Any other text stays as it is.
func migrateCommand(text string) string {
	words := shellWord.FindAllString(text, -1)
	start := slices.Index(words, "senkei") + 1
	if start == 0 || start == len(words) {
		return text
	}

	// The words after "--" belong to the user's program.
	end := len(words)
	if i := slices.Index(words[start+1:], "--"); i >= 0 {
		end = start + 1 + i
	}

	subcommand, args := words[start], slices.Clone(words[start+1:end])
	for i, arg := range args {
		name, _, _ := strings.Cut(arg, "=")
		if current, ok := formerFlags[subcommand][name]; ok {
			args[i] = current + arg[len(name):]
		}
	}
	if dir, from, to := cmdline.FindFlag(args, "replay"); subcommand == "run" && dir != "" {
		subcommand, args = "replay", slices.Concat([]string{dir}, args[:from], args[to:])
	}
	system, _, _ := cmdline.FindFlag(args, "system")
	args = cmdline.RespellRuntime(subcommand, args, system)

	migrated := slices.Concat(words[:start], []string{subcommand}, args, words[end:])
	if slices.Equal(migrated, words) {
		return text
	}
	return strings.Join(migrated, " ")
}
