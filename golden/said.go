package golden

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// The folder of a test, the ports of its servers and the times in their logs differ each time.
var (
	temporary = regexp.MustCompile(regexp.QuoteMeta(os.TempDir()) + `/Test\w+/\d+`)
	port      = regexp.MustCompile(`127\.0\.0\.1:\d+`)
	logged    = regexp.MustCompile(`\b\d\d:\d\d:\d\d\.\d{6}\b`)
)

var (
	saying sync.Mutex
	says   = map[testing.TB][]string{}
)

// Says collects a sentence that a test has met, such as an error. At the end of the test all of them, sorted, are
// compared with its section of testdata/said.golden. To drop the sections of tests that are gone, delete the file and
// write it anew.
func Says(t testing.TB, said any) {
	saying.Lock()
	defer saying.Unlock()
	if says[t] == nil {
		t.Cleanup(func() {
			saying.Lock()
			defer saying.Unlock()
			all := says[t]
			delete(says, t)
			if !t.Failed() && !t.Skipped() {
				slices.Sort(all)
				all = slices.Compact(all)
				section(t, strings.Join(all, ""))
			}
		})
	}
	if lines, ok := said.([]string); ok {
		said = strings.Join(lines, "\n")
	}
	text := temporary.ReplaceAllString(fmt.Sprint(said), "TEMP")
	text = port.ReplaceAllString(text, "127.0.0.1:PORT")
	text = logged.ReplaceAllString(text, "TIME")
	says[t] = append(says[t], strings.ReplaceAll(strings.TrimRight(text, "\n"), "\n", "\n    ")+"\n")
}

// section compares text with what the file holds for this test.
func section(t testing.TB, text string) {
	const head = "== "
	path := filepath.Join(folder, "testdata", "said.golden")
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
