package history_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestOKWithErrorIsNoted(t *testing.T) {
	const begin = `{"process":0,"type":"invoke","f":"acquire","value":null}
{"process":0,"type":"ok","f":"acquire","value":null,"error":"no answer"}
`
	const text = begin + `{"process":1,"type":"invoke","f":"acquire","value":null}
{"process":1,"type":"info","f":"acquire","value":null,"error":"timeout"}
`
	h, err := history.Decode(strings.NewReader(text))
	require.NoError(t, err)
	require.Len(t, h.Notes, 1)
	golden.Says(t, h.Notes[0])
	h, err = history.Decode(strings.NewReader(strings.Repeat(begin, 25)))
	require.NoError(t, err)
	golden.Says(t, h.Notes[0])
	h, err = history.Decode(strings.NewReader(strings.Replace(text, "no answer", "", 1)))
	require.NoError(t, err)
	require.Empty(t, h.Notes)
}

func TestKeysThatDifferOnlyInTheirQuotesAreNoted(t *testing.T) {
	read := func(key string) string {
		return `{"process":0,"type":"invoke","f":"read","key":` + key + `}` + "\n" + `{"process":0,"type":"ok","f":"read","key":` + key + `,"value":null}` + "\n"
	}
	h, err := history.Decode(strings.NewReader(read("1") + read(`"2"`) + read(`"1"`) + read("2") + read(`"3"`) + read("4")))
	require.NoError(t, err)
	require.Len(t, h.Notes, 1)
	golden.Says(t, h.Notes[0])
	h, err = history.Decode(strings.NewReader(read("1") + read(`"a"`) + read(`"3"`)))
	require.NoError(t, err)
	require.Empty(t, h.Notes)
}
