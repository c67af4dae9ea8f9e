package textfile

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

func TestOnlyAByteOrderMarkSelectsAnEncoding(t *testing.T) {
	for content, want := range map[string]string{
		"":                        "",
		"a":                       "a",
		"é\r\n":                   "é\r\n",
		"\ufeff":                  "",
		"\ufeffé":                 "é",
		"a\ufeff":                 "a\ufeff",
		"\xff\xfea\x00\xe9\x00":   "aé",
		"\xfe\xff\x00a\x00\xe9":   "aé",
		"\xff\xfea\x00\xe9":       "a\ufffd",
		"a\x00b\x00":              "a\x00b\x00",
		"caf\xe9 is not repaired": "caf\xe9 is not repaired",
	} {
		require.Equal(t, want, string(Decode([]byte(content))), "%q", content)

		text, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(content))))
		require.NoError(t, err)
		require.Equal(t, want, string(text), "%q", content)
	}
}
