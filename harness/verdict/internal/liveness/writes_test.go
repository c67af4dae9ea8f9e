package liveness

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestOnlyRequestsThatChangeDataCountAsWrites(t *testing.T) {
	for in, want := range map[history.Input]bool{
		{F: history.Write, Value: "1"}:                          true,
		{F: history.Txn, Value: `[["r","x",null],["w","x",1]]`}: true,
		{F: history.Txn, Value: `[["r","x",null]]`}:             false,
		{F: history.Read}:                                       false,
		{F: history.Poll, Value: "0"}:                           false,
		{F: history.Watch, Value: "0"}:                          false,
	} {
		op := history.Op{In: in, Outcome: history.OK, Start: 1, End: 2}
		r := runData{keys: maps.All(map[string][]history.Op{"x": {op}})}
		_, acknowledged := r.firstWrite(0, 3)
		require.Equal(t, want, acknowledged, in)
		require.Equal(t, want, r.writeAttempted(0, 3), in)
	}
}
