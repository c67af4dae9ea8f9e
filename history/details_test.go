package history_test

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats/edn"
)

func TestTargetsAndKindsOfErrorsSurviveEveryEncoding(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.jsonl")
	r, err := history.Create(path)
	require.NoError(t, err)
	r.Aim([]history.NodeID{"n1"}, [][2]history.NodeID{{"n1", "n2"}, {"n2", "n1"}})
	require.NoError(t, r.Inject(1, "partition", "any words", nil, nil, 1))
	r.Aim(nil, nil)
	require.NoError(t, r.Inject(2, "noise", "any words", nil, nil, 2))
	require.NoError(t, r.Inject(3, "kill", "kill n3", nil, nil, 3))
	kinds := []history.ErrorKind{history.OtherError, history.DataGone, history.ReplyUnclear, history.NotAsked}
	for _, kind := range kinds {
		require.NoError(t, r.Invoke(0, "n1", history.Input{F: history.Read, Key: "k"}, 4))
		r.Classify(0, kind)
		// The text has the marker of another kind, as a store's own message might.
		_, err := r.Complete(0, history.Output{}, history.Failed, "the store may serve", 4)
		require.NoError(t, err)
	}
	require.NoError(t, r.Close())
	h, err := history.ReadFile(path)
	require.NoError(t, err)

	require.EqualValues(t, `["n1"]`, h.Faults[0].Targets)
	require.EqualValues(t, `[["n1","n2"],["n2","n1"]]`, h.Faults[0].Links)
	require.EqualValues(t, `[]`, h.Faults[1].Targets)
	require.Equal(t, history.Absent, h.Faults[2].Targets)
	for i, op := range h.Ops {
		for _, kind := range kinds {
			require.Equal(t, kind == kinds[i], op.EndedWith(kind))
		}
	}

	var text bytes.Buffer
	require.NoError(t, history.Encode(&text, h))
	again, err := history.Decode(&text)
	require.NoError(t, err)
	require.Equal(t, h, again)

	require.NoError(t, edn.Encode(&text, h))
	again, err = edn.Decode(&text, edn.Options{})
	require.NoError(t, err)
	require.Equal(t, h.Ops, again.Ops)
	require.Equal(t, h.Faults, again.Faults)

	type document struct {
		Ops    []history.Op
		Faults []history.FaultInterval
	}
	encoded, err := json.MarshalIndent(document{h.Ops, h.Faults}, "", " ")
	require.NoError(t, err)
	var decoded document
	require.NoError(t, json.Unmarshal(encoded, &decoded))
	require.Equal(t, document{h.Ops, h.Faults}, decoded)
}

func TestErrorsOfEarlierReleasesKeepTheirKinds(t *testing.T) {
	for text, want := range map[string]history.ErrorKind{
		"404 Not Found: what was stored is gone: the operation had no effect":      history.DataGone,
		"the store may serve: no rule fits the answer":                             history.ReplyUnclear,
		"the store was not asked: connection refused: the operation had no effect": history.NotAsked,
		"context deadline exceeded":                                                history.OtherError,
	} {
		h, err := history.Decode(strings.NewReader(`{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"fail","f":"read","error":"` + text + `"}`))
		require.NoError(t, err)
		for kind := history.OtherError; kind <= history.NotAsked; kind++ {
			require.Equal(t, kind == want, h.Ops[0].EndedWith(kind), text)
		}
	}
}
