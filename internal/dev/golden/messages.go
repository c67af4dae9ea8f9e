package golden

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testdir"
)

// These patterns match the parts of a message that differ between runs: ports and log timestamps. The [Says] function
// masks them, as it does temporary directories.
var (
	portPattern      = regexp.MustCompile(`127\.0\.0\.1:\d+`)
	timestampPattern = regexp.MustCompile(`\b\d\d:\d\d:\d\d\.\d{6}\b`)
)

var (
	mu       sync.Mutex
	messages = map[testing.TB][]message{}
)

// message is the text of one call of Says.
type message struct {
	lines []int // the line numbers of the calls on the stack, outermost first
	text  string
}

func compareMessages(a, b message) int {
	return cmp.Or(slices.Compare(a.lines, b.lines), cmp.Compare(a.text, b.text))
}

// callerLines returns the line numbers of the calls that led to its caller, outermost first.
func callerLines() (lines []int) {
	for depth := 2; ; depth++ {
		_, _, line, ok := runtime.Caller(depth)
		if !ok {
			slices.Reverse(lines)
			return lines
		}
		lines = append(lines, line)
	}
}

// Says checks a message, such as an error, against the file testdata/said.golden, which has one section for
// each test.
//
// The check is deferred: a call only records the message. When the test ends, its messages are compared with
// its section, in the order in which their calls stand in the source. A message that repeats the one before
// it is left out.
//
// The messages of one call in a loop are sorted, so that the loop may range over a map. Unless they quote their
// input, begin each with the name of its case: otherwise two cases could swap their messages unnoticed.
//
// Running with -update keeps the sections of deleted tests. To drop them, remove the file and regenerate it.
func Says(t testing.TB, said any) {
	mu.Lock()
	defer mu.Unlock()
	if messages[t] == nil {
		t.Cleanup(func() {
			mu.Lock()
			defer mu.Unlock()
			all := messages[t]
			delete(messages, t)
			if !t.Failed() && !t.Skipped() {
				compareSection(t, formatSection(all))
			}
		})
	}
	if lines, ok := said.([]string); ok {
		said = strings.Join(lines, "\n")
	}
	text := testdir.Mask(fmt.Sprint(said))
	text = portPattern.ReplaceAllString(text, "127.0.0.1:PORT")
	text = timestampPattern.ReplaceAllString(text, "TIME")
	messages[t] = append(messages[t], message{callerLines(), text})
}

// formatSection sorts the messages, and joins them. It indents all lines of a message but the first.
func formatSection(all []message) string {
	slices.SortFunc(all, compareMessages)
	all = slices.CompactFunc(all, func(a, b message) bool { return a.text == b.text })
	var section strings.Builder
	for _, m := range all {
		section.WriteString(strings.ReplaceAll(strings.TrimRight(m.text, "\n"), "\n", "\n    ") + "\n")
	}
	return section.String()
}

// compareSection compares text with the test's section of said.golden. If -update is set, it replaces the
// section instead.
func compareSection(t testing.TB, text string) {
	const head = "== "
	path := filepath.Join(packageDir, "testdata", "said.golden")
	file, err := os.ReadFile(path)
	if !*update {
		require.NoError(t, err)
	}
	sections := map[string]string{}
	for _, s := range strings.Split("\n"+string(file), "\n"+head)[1:] {
		name, rest, _ := strings.Cut(s, "\n")
		sections[name] = strings.TrimRight(rest, "\n") + "\n"
	}
	if !*update {
		require.Equal(t, sections[t.Name()], text, "if the new text is right, run the tests with -update")
		return
	}
	sections[t.Name()] = text
	var all []string
	for _, name := range slices.Sorted(maps.Keys(sections)) {
		all = append(all, head+name+"\n"+sections[name])
	}
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(all, "\n")), 0o644))
}
