package schema

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTextAcceptsEditorEncodings(t *testing.T) {
	for name, file := range map[string]string{
		"old Mac": "a: é\r",
		"plain":   "a: é\n", "marked": "\ufeffa: é\n", "UTF-16": "\xff\xfea\x00:\x00 \x00\xe9\x00\n\x00", "the other UTF-16": "\xfe\xff\x00a\x00:\x00 \x00\xe9\x00\n",
	} {
		text, err := Text([]byte(file))
		require.NoError(t, err, name)
		require.Equal(t, "a: é\n", string(text), name)
	}
	for file, want := range map[string]string{
		"": "it is empty", "\ufeff": "it is empty", "# nothing yet\n\n---\n": "it is empty", "a: \xe9\n": "save it as UTF-8",
		"a\x00:\x00": "save it as UTF-8", "a:\u00a0b": "line 1 has a no-break space", "a:\r\u00a0 - b": "line 2 has a no-break space",
	} {
		_, err := Text([]byte(file))
		require.ErrorContains(t, err, want, "%q", file)
	}
}

func TestANoBreakSpaceBesideAValueIsRefused(t *testing.T) {
	for _, line := range []string{`b: [c,_"d"]`, "b: [_c]", "b: [c_]", "b: {c: d_}", "b: c_# d", "b: c_", "b: c_ ", "_b: c"} {
		for _, space := range []string{"\u00a0", "\u2007", "\u202f"} {
			_, err := Text([]byte("a: a\n" + strings.ReplaceAll(line, "_", space) + "\n"))
			require.ErrorContains(t, err, "line 2 has a no-break space", line)
		}
	}
}

func TestANoBreakSpaceWithinAValueStays(t *testing.T) {
	const file = "a:\n  - b\u00a0c  \n  - \"d\u00a0: e\"\n"
	text, err := Text([]byte(file))
	require.NoError(t, err)
	require.Equal(t, file, string(text))
}
