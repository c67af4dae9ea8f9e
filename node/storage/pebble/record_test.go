package pebble

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/codec"
	"senkei/node/storage"
)

// FuzzRecord checks that no record makes the decoder panic, and that every accepted record survives
// a round trip.
func FuzzRecord(f *testing.F) {
	f.Fuzz(func(t *testing.T, key, value []byte) {
		d := newDecoder()
		d.staging = &storage.Staging{} // so that records of both generations are accepted
		if d.add(key, value) != nil {
			return
		}
		written := reencode(d, key, value)
		again := newDecoder()
		again.staging = &storage.Staging{}
		require.NoError(t, again.add(key, written))
		require.Equal(t, written, reencode(again, key, written))
	})
}

// reencode encodes the record that d has just decoded, and returns its value.
func reencode(d *decoder, key, value []byte) []byte {
	name := func() string { return string(key[9:]) }
	state := d.disk.State
	if len(d.staged.Items)+len(d.staged.Sessions) > 0 {
		state = d.staged
	}
	switch key[0] {
	case statePrefix:
		return encodeState(d.generation, d.disk.State.Applied)
	case basePrefix:
		return codec.Marshal(d.disk.Base)
	case hardPrefix:
		return codec.Marshal(d.disk.Hard)
	case stagingPrefix:
		return codec.Marshal(*d.staging)
	case logPrefix:
		return appendEntry(nil, d.disk.Entries[0])
	case itemPrefix:
		return appendItem(nil, state.Items[name()])
	case sessionPrefix:
		return codec.Marshal(state.Sessions[name()])
	default:
		return value // the format, which Open reads
	}
}
