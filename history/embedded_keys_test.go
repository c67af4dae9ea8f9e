package history_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestKeyEmbeddedInValue(t *testing.T) {
	const write = `{"process":0,"type":"invoke","f":"write","value":{"key":"a","value":1}}
{"process":0,"type":"ok","f":"write","value":{"key":"a","value":1}}
`
	const cas = `{"process":0,"type":"invoke","f":"cas","value":{"k":"a","old":1,"new":2}}
{"process":0,"type":"ok","f":"cas"}
`
	h, err := history.Decode(strings.NewReader(write + cas + `{"process":1,"type":"invoke","f":"read","value":{"key":"a"}}
{"process":1,"type":"ok","f":"read","value":{"key":"a","value":2}}`))
	require.NoError(t, err)
	require.Equal(t, "write of 1 to a", h.Ops[0].String())
	require.Equal(t, "compare-and-set of a from 1 to 2", h.Ops[1].String())
	require.Equal(t, "read of a = 2", h.Ops[2].String())

	// A read without a key refers to the only object.
	h, err = history.Decode(strings.NewReader(write + `{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":{"key":"a","value":2}}`))
	require.NoError(t, err)
	require.Equal(t, history.Value(`{"key":"a","value":1}`), h.Ops[0].In.Value)
	require.Empty(t, h.Ops[1].In.Key)
}
