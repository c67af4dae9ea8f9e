package stacktrace

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func reportsOf(output string) (all []Report) {
	s := NewScanner(func(r Report) { all = append(all, r) })
	for line := range strings.Lines(output) {
		s.Scan(strings.TrimSuffix(line, "\n"))
	}
	s.Flush()
	return all
}

func TestAPatternHasNeitherDataNorSecrets(t *testing.T) {
	mask := strings.NewReplacer("open-sesame", "$PASSWORD").Replace

	for line, want := range map[string]string{
		"12:00:01 AssertionError: wrote 4, read 3 from k7":  `AssertionError: wrote .* read .* from`,
		"AssertionError: login with open-sesame was denied": `AssertionError: login with`,
		"KeyError: 'term'":                               `\bKeyError(:|$)`,
		"result: KeyError('term')":                       `\bKeyError\(`,
		`{"exc":"Traceback\nKeyError: 7"}`:               `KeyError(:|$)`,
		"kv: log.c:7: cut: Assertion 'at < end' failed.": `Assertion 'at < end' failed`,
		"worker process 7 exited on signal 11":           `exited on signal 11`,
	} {
		reports := reportsOf(line)
		require.Len(t, reports, 1, line)
		require.Equal(t, want, reports[0].Pattern(mask))
		require.Regexp(t, want, line)
	}
}

func TestThePatternOfATypeHidesNoOtherDeath(t *testing.T) {
	assertion := reportsOf(pythonThread("AssertionError: gap"))[0]

	for _, exception := range []string{"Exception: 404", "Exception", "Error: 404", "Error"} {
		death := reportsOf(pythonThread(exception))[0]
		pattern := regexp.MustCompile(death.Pattern(strings.Clone))
		require.True(t, death.IsListed(pattern.MatchString), pattern)
		require.False(t, assertion.IsListed(pattern.MatchString), pattern)
	}
}

func TestThePatternOfALineOfJSONKeepsTheType(t *testing.T) {
	const line = `{"level":"error","err":{"name":"ReferenceError","message":"foo is not defined"}}`
	pattern := reportsOf(line + "\n")[0].Pattern(func(text string) string { return text })
	require.Regexp(t, pattern, line)
	require.NotRegexp(t, pattern, "AssertionError: the log is not sorted")
}

func TestThePatternOfAFailedRequestHidesNoErrorOfTheStore(t *testing.T) {
	pattern := reportsOf(pythonThread(pythonReset))[0].Pattern(strings.Clone)
	require.Regexp(t, pattern, "TimeoutError: timed out")
	require.NotRegexp(t, pattern, "LeaseTimeoutError: stuck")
	require.NotRegexp(t, pattern, "ConnectionTableError: n2 twice")
}

func FuzzAPatternMatchesItsLine(f *testing.F) {
	f.Add("Exception in thread T:\nTraceback (most recent call last):\n  File \"a\", line 1, in f\nkv.Gap: (1, 'a') [x]\n")
	f.Add("thread 'a' panicked at a.rs:1:2:\n\xff\n    at f (a.js:1)\n\nNode.js v1.2.3\ngoroutine 1 [running]:\npanic(1)\n")

	f.Fuzz(func(t *testing.T, output string) {
		for _, r := range reportsOf(output) {
			require.Regexp(t, r.Pattern(strings.Clone), r.Line)
		}
	})
}
