package help

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	module "senkei"
	"senkei/internal/base/textfmt"
)

// This file finds the pages of the manual and the examples, which the executable embeds.

const (
	manualDir   = "docs"
	examplesDir = "examples"
	scheduleDir = examplesDir + "/schedules"
)

// ManualParts lists the folders of the manual, in the order of "senkei help all". No two pages have the same name, so a
// topic needs no folder.
var ManualParts = []struct{ Dir, Title string }{
	{manualDir + "/guide", "The guide, in order"},
	{manualDir + "/reference", "Reference"},
	{manualDir + "/checking", "Checking histories"},
	{manualDir + "/raft", "The reference store"},
	{manualDir + "/dev", "Work on Senkei"},
	{manualDir, "Other pages"},
}

// ReadPage returns a page of the manual or an example. The topic is its name, or a link as the pages write it. A link to
// a heading, such as "descriptions#tls", yields only that section.
func ReadPage(topic string) (text []byte, ok bool) {
	topic, anchor, _ := strings.Cut(strings.TrimPrefix(topic, manualDir+"/"), "#")

	dirs := []string{manualDir}
	for _, part := range ManualParts {
		dirs = append(dirs, part.Dir)
	}
	dirs = append(dirs, manualDir+"/course", "node/bugs", scheduleDir, examplesDir, ".")
	if path.Ext(topic) == ".md" {
		dirs = append(dirs, pageDirs()...) // a link is relative to its page, which may be any
	}

	for _, dir := range dirs {
		for _, name := range []string{topic + ".md", topic, topic + "/README.md"} {
			if text, err := module.Source.ReadFile(path.Join(dir, name)); err == nil {
				return []byte(pageSection(string(text), anchor)), true
			}
		}
	}
	return nil, false
}

// pageDirs returns every embedded folder that has a README.
var pageDirs = sync.OnceValue(func() (dirs []string) {
	_ = fs.WalkDir(module.Source, ".", func(file string, _ fs.DirEntry, _ error) error { // embedded files cannot fail
		if path.Base(file) == "README.md" {
			dirs = append(dirs, path.Dir(file))
		}
		return nil
	})
	return dirs
})

// pageSection returns the section of a Markdown page that has the given anchor, with its subsections. If there is none,
// it returns the whole page, and says so below it.
func pageSection(page, anchor string) string {
	if anchor == "" {
		return page
	}

	var section strings.Builder
	level := 0 // of the section's heading, once it is found
	isInCode := false
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, "```") {
			isInCode = !isInCode
		}

		if heading := PageHeading.FindStringSubmatch(line); heading != nil && !isInCode {
			marks, title := heading[1], heading[2]
			if len(marks) <= level {
				break
			}
			if level == 0 && AnchorOf(title) == anchor {
				level = len(marks)
			}
		}

		if level > 0 {
			section.WriteString(line)
		}
	}

	if level == 0 {
		return fmt.Sprintf("%s\nThis page has no section %q. `senkei help README` says what the other pages cover.\n", page, anchor)
	}
	return section.String()
}

var (
	PageHeading = regexp.MustCompile(`(?m)^(#+) (.*)$`)
	// notAnchor matches the target of a link, and punctuation.
	notAnchor = regexp.MustCompile(`\]\(\S+\)|[^\p{L}\p{N}\p{M} _-]`)
)

// AnchorOf returns the anchor that GitHub generates for a heading.
func AnchorOf(title string) string {
	return strings.ReplaceAll(notAnchor.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
}

// PageTopic returns the argument of "senkei help" that prints a page. If a command has the same name, the page
// needs its extension.
func PageTopic(root *cobra.Command, page string) string {
	if slices.Contains(subcommandNames(root), page) {
		return page + ".md"
	}
	return page
}

// ManualPages returns the topic and the title of every page in dir, in the order in which the manual's index links them.
func ManualPages(root *cobra.Command, dir string) []Row {
	index, _ := ReadPage("README")
	position := func(file string) int {
		link := strings.TrimPrefix(path.Join(dir, file), manualDir+"/")
		return strings.Index(string(index), "]("+link+")")
	}
	files := embeddedFiles(dir, "*.md")
	slices.SortStableFunc(files, func(a, b string) int { return cmp.Compare(position(a), position(b)) })

	var pages []Row
	for _, file := range files {
		text, _ := ReadPage(file)
		heading, _, _ := strings.Cut(string(text), "\n")
		pages = append(pages, Row{PageTopic(root, strings.TrimSuffix(file, ".md")), strings.TrimLeft(heading, "# ")})
	}
	return pages
}

func exampleSchedules() []string { return embeddedFiles(scheduleDir, "*.yaml") }

func embeddedFiles(dir, pattern string) []string {
	paths, _ := fs.Glob(module.Source, path.Join(dir, pattern)) // fails only for a malformed pattern
	return textfmt.Names(paths, path.Base)
}
