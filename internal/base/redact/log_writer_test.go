package redact

import (
	"crypto/sha256"
	"encoding/base64"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// maskLog writes log through a LogWriter, in pieces of the given size.
func maskLog(t *testing.T, r *Redactor, log string, size int) string {
	var out strings.Builder
	w := r.NewLogWriter(&out)
	for piece := range slices.Chunk([]byte(log), size) {
		_, err := w.Write(piece)
		require.NoError(t, err)
	}
	require.NoError(t, w.Flush())
	return out.String()
}

func TestALogIsMaskedHoweverItArrives(t *testing.T) {
	r := New(Set{"KEY": "sesame/42\n", "TOKEN": "hunter2", "PASSWORD": "1"})
	const log = "saw sesame/42\r\n\x1b[1mhunter2 \x1b[2mpassword=\x1b[0m1\n\xff n1 has token=1\nsesame%2F42"
	const want = "saw $KEY\r\n\x1b[1m$TOKEN \x1b[2mpassword=\x1b[0m$PASSWORD\n\xff n1 has token=1\n$KEY"
	for size := 1; size <= len(log); size++ {
		require.Equal(t, want, maskLog(t, r, log, size))
	}
	require.Equal(t, log, maskLog(t, nil, log, 3))
}

func TestASecretIsMaskedWhereAnEndlessLineIsCut(t *testing.T) {
	filler := strings.Repeat("x", lineBytesMax-2)
	require.True(t, filler+"$KEY" == maskLog(t, New(Set{"KEY": "sesame42"}), filler+"sesame42", lineBytesMax+1))
}

func TestMaskingDoesNotChangeWhichPatternsMatchALine(t *testing.T) {
	var patterns []*regexp.Regexp
	for _, expression := range []string{`cluster \w+-\d+ split$`, `blue-42 .* split`, `(?i)token`, `split`, `"(calm|blue-42)"`} {
		patterns = append(patterns, regexp.MustCompile(expression))
	}
	r := New(Set{"TOKEN": "blue-42"}).WithLogPatterns(patterns)

	for _, line := range []string{"cluster blue-42 split", "blue-42 has split", "saw blue-42", `"calm"`, `"blue-42"`, "a token"} {
		saved := r.LogLine(line)
		require.NotContains(t, saved, "blue-42")
		require.Equal(t, r.Text(line), TrimNote(saved))
		for _, pattern := range patterns {
			stored := regexp.MustCompile(r.Text(pattern.String()))
			require.Equal(t, pattern.MatchString(line), MatchesLine([]*regexp.Regexp{stored}, saved), "%s in %s", pattern, saved)
		}
	}
}

func TestAPatternFromAReportMatchesItsMaskedLine(t *testing.T) {
	patterns := []*regexp.Regexp{regexp.MustCompile(`bad \$TOKEN`)}
	saved := New(Set{"TOKEN": "blue-42"}).WithLogPatterns(patterns).LogLine("bad blue-42")
	require.Equal(t, "bad $TOKEN", saved)
	require.True(t, MatchesLine(patterns, saved))
}

func BenchmarkLogWriter(b *testing.B) {
	sixteen := Set{}
	for i := range 16 {
		sum := sha256.Sum256([]byte{byte(i)})
		sixteen.Insert("TOKEN", base64.RawURLEncoding.EncodeToString(sum[:15]))
	}
	sets := map[string]Set{"none": nil, "one": {"PASSWORD": "made-up-pass-1"}, "ordinary": {"PASSWORD": "1"}, "sixteen": sixteen}
	lines := map[string]string{
		"plain":   "2027/01/08 12:15:31 n1 applied entry 1234 of term 11 in 1.5ms\n",
		"escaped": `{"level":"info","msg":"applied \"entry\" 1234, 15% full...","node":"n1"}` + "\n",
		"leaking": "2027/01/08 12:15:31 n1 accepted made-up-pass-1 and " + sixteen["TOKEN"] + "\n",
	}
	patterns := []*regexp.Regexp{regexp.MustCompile(`cluster \w+ has split`), regexp.MustCompile(`checksum mismatch in entry \d+`)}

	for _, line := range slices.Sorted(maps.Keys(lines)) {
		for _, set := range slices.Sorted(maps.Keys(sets)) {
			b.Run(line+"/"+set, func(b *testing.B) {
				block := []byte(strings.Repeat(lines[line], 500))
				w := New(sets[set]).WithLogPatterns(patterns).NewLogWriter(io.Discard)
				b.SetBytes(int64(len(block)))
				for b.Loop() {
					_, _ = w.Write(block)
				}
			})
		}
	}
}
