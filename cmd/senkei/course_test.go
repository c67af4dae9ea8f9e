package main

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/run/binaries"
	"senkei/node/bugs"
)

// codeBlock is a fenced code block of a page.
type codeBlock struct {
	language string
	kind     string // the second word of the first line, which readers do not see
	text     string
}

func readCodeBlocks(t *testing.T, path string) (all []codeBlock) {
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	for i, part := range strings.Split("\n"+string(page), "\n```") {
		if i%2 == 0 {
			continue
		}
		first, text, _ := strings.Cut(part, "\n")
		language, kind, _ := strings.Cut(first, " ")
		all = append(all, codeBlock{language, kind, text})
	}
	return all
}

// coursePages returns the English pages. Each has a translation of the same name in the folder ja.
func coursePages(t *testing.T) []string {
	pages, err := filepath.Glob("../../docs/course/*.md")
	require.NoError(t, err)
	require.Greater(t, len(pages), 5)
	return pages
}

func TestCourseTranslationsMatch(t *testing.T) {
	for _, page := range coursePages(t) {
		translated := filepath.Join(filepath.Dir(page), "ja", filepath.Base(page))
		require.Equal(t, readCodeBlocks(t, page), readCodeBlocks(t, translated), translated)
	}
}

var (
	inlineCode = regexp.MustCompile("(?s)\n```.*?\n```|`[^`\n]*`")
	asterisks  = regexp.MustCompile(`\*+`)
)

// By CommonMark's rules an asterisk between a letter and a punctuation mark such as 。 can stand
// on one side of emphasis only. On the other side readers see it as text.
func TestJapaneseCourseEmphasisIsBalanced(t *testing.T) {
	pages, err := filepath.Glob("../../docs/course/ja/*.md")
	require.NoError(t, err)
	require.NotEmpty(t, pages)
	letter := func(r rune) bool { return !unicode.IsSpace(r) && !unicode.IsPunct(r) && !unicode.IsSymbol(r) }
	for _, path := range pages {
		page, err := os.ReadFile(path)
		require.NoError(t, err)
		for line := range strings.Lines(inlineCode.ReplaceAllString(string(page), "x")) {
			line = strings.TrimPrefix(line, "* ")
			open := false
			for _, at := range asterisks.FindAllStringIndex(line, -1) {
				inside, _ := utf8.DecodeRuneInString(line[at[1]:])
				outside, _ := utf8.DecodeLastRuneInString(line[:at[0]])
				if open {
					inside, outside = outside, inside
				}
				require.False(t, unicode.IsPunct(inside) && letter(outside) && outside != utf8.RuneError, "%s: %s",
					path, line)
				open = !open
			}
			require.False(t, open, "%s: %s", path, line)
		}
	}
}

// skipReasons gives, for each kind of block that only "make course" runs, the reason.
var skipReasons = map[string]string{
	"build":      "it builds what is being tested",
	"containers": "it needs a Docker daemon, and minutes",
	"play":       "it serves a page until somebody ends it; tests of internal/course/play/page drive that page in a browser",
}

func TestEveryCommandOfTheCourseWorks(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	self, err := os.Executable()
	require.NoError(t, err)
	c := newCourse(t)
	require.NoError(t, os.Symlink(self, filepath.Join(c.bin, "senkei")))
	t.Cleanup(func() { _ = os.Remove(filepath.Join(c.root, "amdahl.svg")) })
	for _, page := range coursePages(t) {
		t.Run(filepath.Base(page), func(t *testing.T) {
			all := readCodeBlocks(t, page)
			for i, b := range all {
				if b.language != "sh" {
					continue
				}
				name, _, _ := strings.Cut(b.text, "\n")
				t.Run(name, func(t *testing.T) {
					output := c.run(t, b)
					if i+1 < len(all) && all[i+1].language == "text" {
						for line := range strings.Lines(all[i+1].text) {
							require.Contains(t, output, strings.TrimSpace(line))
						}
					}
				})
			}
		})
	}
}

// course is the environment in which the pages' commands run.
type course struct {
	root, dir, bin string
	bugged         string // the folder of a senkei with all bugs; built on first use
	whole          bool   // also run the blocks that take minutes
}

func newCourse(t *testing.T) *course {
	root, err := bugs.FindRoot(".")
	require.NoError(t, err)
	c := &course{root: root, dir: t.TempDir(), bin: t.TempDir(), whole: os.Getenv("SENKEI_COURSE") == "whole"}
	for _, name := range []string{"docs", "examples", "node"} {
		require.NoError(t, os.Symlink(filepath.Join(root, name), filepath.Join(c.dir, name)))
	}
	return c
}

// withBugs returns the folder of a senkei that has all bugs built in. A reader's senkei would build
// such a binary on every run.
func (c *course) withBugs(t *testing.T) string {
	if c.bugged == "" {
		dir := filepath.Join(c.dir, "with-bugs")
		require.NoError(t,
			binaries.Build(t.Context(), bugs.Every, "senkei", filepath.Join(dir, "senkei"), binaries.Host))
		c.bugged = dir
	}
	return c.bugged
}

// run executes a block in a shell, as a reader would, and returns its output.
func (c *course) run(t *testing.T, b codeBlock) string {
	if reason := skipReasons[b.kind]; reason != "" && (!c.whole || b.kind == "play") {
		t.Skip(reason)
	}
	if _, err := exec.LookPath("python3"); err != nil && strings.Contains(b.text, "python3") {
		t.Skip("it needs python3")
	}
	text, dir := strings.ReplaceAll(b.text, "../my-", filepath.Join(c.dir, "my-")), c.root
	bin := c.bin
	if (strings.Contains(text, "senkei run") || b.kind == "bug") && !c.whole {
		dir = c.dir // so that the runs' files are removed; real nodes are built from the source tree
	}
	if b.kind == "bug" && !c.whole {
		bin = c.withBugs(t)
	}
	if b.kind == "nodes" && !c.whole {
		text = strings.ReplaceAll(text, "senkei run", "senkei run --runtime sim --seed 1")
	}
	if strings.Contains(text, "docker compose") && exec.Command("docker", "compose", "version").Run() != nil {
		text = strings.ReplaceAll(text, "docker compose", "docker-compose") // its older name
	}
	shell := exec.CommandContext(t.Context(), "bash", "-ec", text)
	shell.Dir = dir
	shell.Env = append(os.Environ(), "PWD="+dir, "PATH="+bin+":"+os.Getenv("PATH"))
	if b.kind == "race" {
		if _, err := exec.LookPath(cmp.Or(os.Getenv("CC"), "gcc")); err != nil {
			t.Skip("the race detector needs a C compiler: apt-get install gcc libc6-dev")
		}
		shell.Env = append(shell.Env, "CGO_ENABLED=1")
	}
	output, err := shell.CombinedOutput()
	fails := b.kind == "fails" || b.kind == "race" || b.kind == "bug"
	require.Equal(t, fails, err != nil, "%v\n%s", err, output)
	return string(output)
}

// The page says that its first command finds every bug of its table.
func TestCourseCommandFindsEachListedBug(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	const path = "../../docs/course/3-raft.md"
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	rows := regexp.MustCompile("\\| `([a-z]+-[a-z-]+)` \\|").FindAllStringSubmatch(string(page), -1)
	require.Len(t, rows, 10)
	all := readCodeBlocks(t, path)
	search := all[slices.IndexFunc(all, func(b codeBlock) bool { return strings.HasPrefix(b.text, "senkei sim") })]
	c := newCourse(t)
	for _, row := range rows {
		b := search
		b.text = strings.Replace(b.text, "stale-leader-local-read", row[1], 1)
		require.Contains(t, b.text, "--bug "+row[1])
		t.Run(row[1], func(t *testing.T) {
			output := c.run(t, b)
			found, err := filepath.Glob(filepath.Join(c.dir, "store", "sim", "*-"+row[1], "failure.json"))
			require.NoError(t, err)
			require.Len(t, found, 1, output)
		})
	}
}

func TestCourseNamesOnlyKnownBugs(t *testing.T) {
	named := regexp.MustCompile("--bug ([a-z-]+)|\\| `([a-z]+-[a-z-]+)` \\|")
	for _, path := range coursePages(t) {
		page, err := os.ReadFile(path)
		require.NoError(t, err)
		for _, found := range named.FindAllStringSubmatch(string(page), -1) {
			_, err := bugs.Get(found[1] + found[2])
			require.NoError(t, err, path)
		}
	}
}
