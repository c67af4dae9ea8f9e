package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"senkei/checker/specs"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/help"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/node/bugs"
	"senkei/workloads"
)

const repository = "../.."

// readDocs returns the README, the design notes and all pages of docs and examples by their paths in the repository.
func readDocs(t *testing.T) map[string]string {
	pages := map[string]string{}
	read := func(path string) {
		text, err := os.ReadFile(filepath.Join(repository, path))
		require.NoError(t, err)
		pages[path] = string(text)
	}
	for _, path := range []string{
		"README.md", "checker/linearizable/README.md", "harness/README.md", "internal/sim/README.md",
		"CONTRIBUTING.md", "node/README.md", "node/bugs/catalogue.md",
	} {
		read(path)
	}
	for _, dir := range []string{"docs", "examples"} {
		require.NoError(t, fs.WalkDir(os.DirFS(repository), dir, func(path string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(path, ".md") {
				read(path)
			}
			return err
		}))
	}
	require.Greater(t, len(pages), 20)
	return pages
}

var (
	numberWords = []string{"zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve",
		"thirteen", "fourteen", "fifteen", "sixteen", "seventeen", "eighteen", "nineteen", "twenty"}
	countedWords = regexp.MustCompile(`(?i)\b([0-9]+|` + strings.Join(numberWords[2:], "|") +
		`)\s+(?:known )?(numbered rules|bugs|models|workloads|kinds of faults?|profiles)\b`)
)

// invariants returns the IDs of the simulator's numbered rules.
func invariants(*testing.T) map[string]bool {
	all := map[string]bool{}
	for _, r := range sim.Rules() {
		if r.ID != "" {
			all[r.ID] = true
		}
	}
	return all
}

func TestDocsCountsAreCurrent(t *testing.T) {
	known, err := bugs.All()
	require.NoError(t, err)
	there := map[string]int{
		"numbered rules": len(invariants(t)), "bugs": len(known), "models": len(specs.All()),
		"workloads":      len(workloads.All()),
		"kinds of fault": len(nemesis.Kinds()), "profiles": len(simulation.Profiles()),
	}
	seen := map[string]bool{}
	for path, text := range readDocs(t) {
		hasOwnCounts := strings.HasPrefix(path, "docs/course/") || strings.HasPrefix(path, "examples/")
		if path == "node/bugs/catalogue.md" || hasOwnCounts {
			continue // written by the catalogue, which counts itself; and pages with counts of their own examples
		}
		for _, found := range countedWords.FindAllStringSubmatch(text, -1) {
			n, err := strconv.Atoi(found[1])
			if err != nil {
				n = slices.Index(numberWords, strings.ToLower(found[1]))
			}
			what := strings.ToLower(found[2])
			if what == "kinds of faults" {
				what = "kinds of fault"
			}
			require.Equal(t, there[what], n, "%s says %q", path, found[0])
			seen[what] = true
		}
	}
	require.NotEmpty(t, seen, "the pages count nothing any more")
}

func TestDocsNameEveryTableEntry(t *testing.T) {
	pages := readDocs(t)
	for path, all := range map[string][]string{
		"docs/reference/workloads.md": textfmt.Names(workloads.All(), func(w workloads.Workload) string { return w.Name }),
		"docs/checking/histories.md":  textfmt.Names(specs.All(), func(m specs.Spec) string { return m.ID }),
		"docs/reference/faults.md":    textfmt.Names(nemesis.Kinds(), func(k nemesis.Kind) string { return k.Name() }),
	} {
		for _, name := range all {
			require.Contains(t, pages[path], "`"+name+"`", path)
		}
	}
}

// shownCommand matches a command on a page, either in a code block or inline.
var shownCommand = regexp.MustCompile("(?m)(?:^[ $]*|^- run: |`|&& |\\| )(?:bin/)?senkei ([^`\n]*)")

func TestDocumentedCommandsAndFlagsExist(t *testing.T) {
	checked := 0
	for path, text := range readDocs(t) {
		for _, found := range shownCommand.FindAllStringSubmatch(strings.ReplaceAll(text, "\\\n", " "), -1) {
			line, _, _ := strings.Cut(found[1], "  ") // the rest is an explanation
			line, _, _ = strings.Cut(line, " #")
			line, _, _ = strings.Cut(line, " | ")
			line, _, _ = strings.Cut(line, " && ")
			words := strings.Fields(line)
			if len(words) == 0 || !regexp.MustCompile(`^[a-z-]+$`).MatchString(words[0]) {
				continue
			}
			cmd, rest, err := newRoot().Find(words)
			require.NoError(t, err, "%s: senkei %s", path, line)
			if takesOnlySubcommands(cmd) && len(rest) > 0 {
				require.NotRegexp(t, `^[a-z][a-z-]*$`, rest[0], "%s: senkei %s: there is no such command", path, line)
			}
			for _, word := range words {
				if name, ok := strings.CutPrefix(word, "--"); ok && name != "" {
					name, _, _ = strings.Cut(strings.TrimRight(name, ",.;:)"), "=")
					require.True(t, hasFlag(cmd, name), "%s: senkei %s: %s has no flag --%s",
						path, line, cmd.CommandPath(), name)
					checked++
				}
			}
		}
	}
	require.Greater(t, checked, 50)
}

// takesOnlySubcommands reports whether the word after cmd must be one of its subcommands.
func takesOnlySubcommands(cmd *cobra.Command) bool {
	return cmd.HasSubCommands() && !cmdline.TakesSystem(cli.SubcommandName(cmd))
}

func hasFlag(cmd *cobra.Command, name string) bool {
	cmd.InitDefaultHelpFlag()
	return cmd.Flags().Lookup(name) != nil || cmd.InheritedFlags().Lookup(name) != nil
}

var (
	pageLink  = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	pageFence = regexp.MustCompile("(?ms)^```.*?^```")
)

// anchors returns the anchors that GitHub generates for a page's headings.
func anchors(page string) (all []string) {
	for _, found := range help.PageHeading.FindAllStringSubmatch(pageFence.ReplaceAllString(page, ""), -1) {
		all = append(all, help.AnchorOf(found[2]))
	}
	return all
}

func TestDocsLinksResolve(t *testing.T) {
	pages := readDocs(t)
	for path, text := range pages {
		for _, found := range pageLink.FindAllStringSubmatch(pageFence.ReplaceAllString(text, ""), -1) {
			to, anchor, _ := strings.Cut(found[1], "#")
			if strings.Contains(to, "://") {
				continue
			}
			target := path
			if to != "" {
				target = filepath.ToSlash(filepath.Join(filepath.Dir(path), to))
				_, err := os.Stat(filepath.Join(repository, target))
				require.NoError(t, err, "%s links to %s", path, found[1])
			}
			if page, ok := pages[target]; ok && anchor != "" {
				require.Contains(t, anchors(page), anchor, "%s links to %s", path, found[1])
			}
		}
	}
}
