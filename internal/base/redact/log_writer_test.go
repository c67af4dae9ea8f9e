package redact

import (
	"io"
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

func TestAMaskedLogKeepsItsOffsets(t *testing.T) {
	r := New(Set{"KEY": "sesame/42\n", "LONG_NAME": "hunter2", "PIN": "1"})
	const log = "saw sesame/42\r\n\x1b[1mhunter2 \x1b[2mpassword=\x1b[0m1\n\xff n1 term 1\nsesame%2F42"
	const want = "saw $KEY*****\r\n\x1b[1m$****** \x1b[2mpassword=\x1b[0mx\n\xff n1 term 1\n$KEY*******"
	for size := 1; size <= len(log); size++ {
		require.Equal(t, want, maskLog(t, r, log, size))
	}
	require.Equal(t, log, maskLog(t, nil, log, 3))
}

func TestASecretIsMaskedAnywhereInAnEndlessLine(t *testing.T) {
	log := strings.Repeat("sesame42 ", 2*lineBytesMax/9)
	require.True(t, strings.ReplaceAll(log, "sesame42", "$KEY****") == maskLog(t, New(Set{"KEY": "sesame42"}), log, 4099))
}

func TestMasksAreShortenedForQuotationAndSpelledForPatterns(t *testing.T) {
	const line = "a=$KEY**** b=$**** costs $5 ** $*"
	require.Equal(t, "a=$KEY b=$**** costs $5 ** $*", TrimPadding(line))
	require.Equal(t, "a=xxxxxxxx b=xxxxx costs $5 ** $*", MasksAsLetters(line))
}

func BenchmarkLogWriter(b *testing.B) {
	for name, line := range map[string]string{
		"plain":   "2027/01/08 12:15:31 n1 applied entry 1234 of term 11 in 1.5ms\n",
		"escaped": `{"level":"info","msg":"applied \"entry\" 1234, 15% full...","node":"n1"}` + "\n",
	} {
		for _, secret := range []string{"made-up-pass-1", "1"} {
			b.Run(name+"/"+secret, func(b *testing.B) {
				block := []byte(strings.Repeat(line, 500))
				w := New(Set{"PASSWORD": secret}).NewLogWriter(io.Discard)
				b.SetBytes(int64(len(block)))
				for b.Loop() {
					_, _ = w.Write(block)
				}
			})
		}
	}
}
