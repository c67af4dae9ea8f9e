package main

import (
	"io/fs"
	"path"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	module "senkei"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/help"
)

// helpText returns the output of "senkei help", which must fit the width.
func helpText(t *testing.T, topic string) string {
	t.Helper()
	code, stdout, stderr := senkei(strings.Fields("help " + topic)...)
	require.Zero(t, code, stderr)
	for line := range strings.SplitSeq(stdout, "\n") {
		require.LessOrEqual(t, utf8.RuneCountInString(line), help.Width, line)
	}
	return stdout
}

func TestHelpShowsNineCommandsAndHelpAllTheRest(t *testing.T) {
	_, short, _ := senkei("--help")
	require.Len(t, regexp.MustCompile(`(?m)^  \w+  +[A-Z]`).FindAllString(short, -1), 9)
	all := helpText(t, "all")
	_, completions, _ := senkei("__complete", "")
	for _, cmd := range newRoot().Commands() {
		if cmd.Hidden {
			continue
		}
		name := cmd.Name()
		require.Contains(t, all, "\n  "+name+" ")
		require.Contains(t, completions, name+"\t")
	}
}

func TestEveryHelpOpensWithExamplesThatParse(t *testing.T) {
	visible := 0
	for _, cmd := range commandTree(newRoot()) {
		if cmd.Hidden {
			continue
		}
		visible++
		name := cli.SubcommandName(cmd)
		text := helpText(t, name)
		require.Regexp(t, `^.+\n\nExamples:\n  senkei `, text)
		require.NotRegexp(t, `sim, virtual|runtime virtual`, text)
		intro := help.Introductions[name]
		if intro.Page != "" {
			_, ok := help.ReadPage(intro.Page)
			require.True(t, ok, "%s names the page %s", name, intro.Page)
		}
		for _, e := range intro.Examples {
			line, _, _ := strings.Cut(e.Command, " > ")
			found, args, err := newRoot().Find(strings.Fields(line)[1:])
			require.NoError(t, err, line)
			require.NoError(t, found.ParseFlags(args), line)
			require.NoError(t, found.ValidateArgs(found.Flags().Args()), line)
		}
	}
	require.Len(t, help.Introductions, visible)
}

func TestHelpPrintsEveryListedPage(t *testing.T) {
	var listed []string
	for _, part := range help.ManualParts {
		for _, page := range help.ManualPages(newRoot(), part.Dir) {
			require.NotContains(t, listed, page.Name, "two pages have one name")
			listed = append(listed, page.Name)

			_, stdout, _ := senkei("help", page.Name)
			require.True(t, strings.HasPrefix(stdout, "# "+page.Summary), page.Name)
		}
	}

	for _, link := range []string{"failover.yaml", "../examples/schedules/failover.yaml", "docs/guide/hunt.md", "faults.md#x", "course", "catalogue"} {
		_, stdout, stderr := senkei("help", link)
		require.NotEmpty(t, stdout, stderr)
	}
}

func TestHelpOpensEveryLinkedPage(t *testing.T) {
	for from, text := range readDocs(t) {
		for _, found := range pageLink.FindAllStringSubmatch(pageFence.ReplaceAllString(text, ""), -1) {
			link, _, _ := strings.Cut(found[1], "#")
			if strings.Contains(link, "://") || path.Ext(link) != ".md" {
				continue
			}

			_, err := fs.Stat(module.Source, path.Join(path.Dir(from), link))
			assert.NoError(t, err, "%s links to it; add it to the patterns in senkei.go", from)

			_, opens := help.ReadPage(link)
			assert.True(t, opens, "%s links to %s", from, link)
		}
	}
}

func TestHelpFindsEveryPageByItsReleasedName(t *testing.T) {
	const released = `README api architecture campaigns checker ci compatibility correctness descriptions diagnose
		extending faults glossary go-client histories hunt-reference hunt library maelstrom performance
		platforms reference-simulator replay-reference reports run-reference running schedules security
		simulate-node simulate simulation-reference systems transactions workload-programs workloads`
	for name := range strings.FieldsSeq(released) {
		for _, topic := range []string{help.PageTopic(newRoot(), name), name + ".md", "docs/" + name + ".md"} {
			_, stdout, stderr := senkei("help", topic)
			require.True(t, strings.HasPrefix(stdout, "# "), "%s: %s", topic, stderr)
		}
	}
}

func TestEveryNamedHelpTopicExists(t *testing.T) {
	mention := regexp.MustCompile(`senkei help\s([a-z][\w./-]*\w)`)
	topics := map[string]string{} // to a file that names it
	require.NoError(t, fs.WalkDir(module.Source, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.Contains(path, "testdata") {
			return err
		}
		text, err := module.Source.ReadFile(path)
		for _, match := range mention.FindAllSubmatch(text, -1) {
			topics[string(match[1])] = path
		}
		return err
	}))
	require.Contains(t, topics, "schedules")
	for topic, path := range topics {
		_, stdout, stderr := senkei("help", topic)
		require.NotEmpty(t, stdout, "%s: %s", path, stderr)
	}
}
