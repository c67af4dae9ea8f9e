package transport

import (
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"github.com/stretchr/testify/require"

	"senkei/node/limits"
	"senkei/node/raft"
)

func FuzzHello(f *testing.F) {
	good, err := encodeHello(hello{From: "n2", To: "n1", ClientAddr: "127.0.0.1:1", PeerAddr: "127.0.0.1:2", Cluster: "senkei"})
	require.NoError(f, err)
	f.Add(good)
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := decodeHello(data)
		if err != nil || h.check("n1", "senkei") != nil {
			return
		}
		require.NotContains(t, []raft.ID{raft.None, "n1"}, h.From)
		require.LessOrEqual(t, len(h.From), limits.IDBytesMax)
		require.LessOrEqual(t, len(h.PeerAddr), limits.AddressBytesMax)
		require.LessOrEqual(t, len(h.ClientAddr), limits.AddressBytesMax)
		again, err := encodeHello(h)
		require.NoError(t, err)
		got, err := decodeHello(again)
		require.NoError(t, err)
		require.Equal(t, h, got)
	})
}

func TestEveryTextOfAHandshakeIsBounded(t *testing.T) {
	long := func(n int) string { return strings.Repeat("x", n) }
	for want, h := range map[string]hello{
		"a sender's name":        {From: raft.ID(long(limits.IDBytesMax + 1))},
		"a receiver's name":      {To: raft.ID(long(limits.IDBytesMax + 1))},
		"an address for clients": {ClientAddr: long(limits.AddressBytesMax + 1)},
		"an address for servers": {PeerAddr: long(limits.AddressBytesMax + 1)},
		"a cluster's name":       {Cluster: long(limits.IDBytesMax + 1)},
		"a disk's name of 65":    {Memory: Memory{Own: long(limits.IDBytesMax + 1)}},
		"a disk's name of 66":    {Memory: Memory{Yours: long(limits.IDBytesMax + 2)}},
	} {
		_, err := encodeHello(h)
		require.ErrorContains(t, err, "handshake with "+want)
	}
	_, err := encodeHello(hello{
		From: raft.ID(long(limits.IDBytesMax)), To: raft.ID(long(limits.IDBytesMax)), Cluster: long(limits.IDBytesMax),
		ClientAddr: long(limits.AddressBytesMax), PeerAddr: long(limits.AddressBytesMax),
		Memory: Memory{Own: long(limits.IDBytesMax), Yours: long(limits.IDBytesMax)},
	})
	require.NoError(t, err, "what fits the bounds fits the handshake")
}

// The field numbers are fixed, because two versions must understand each other during an upgrade.
func TestAHandshakeKeepsTheNumbersOfItsFields(t *testing.T) {
	fields := map[int]any{
		1: "senkei-peer", 2: 2, 3: "n2", 4: "n1", 5: "clients", 6: "peers", 7: "here",
		8: map[int]any{1: "own", 2: "yours", 3: 5, 4: 6, 5: 7}, 9: "of a later version",
	}
	data, err := cbor.Marshal(fields)
	require.NoError(t, err)
	h, err := decodeHello(data)
	require.NoError(t, err)
	require.Equal(t, hello{
		Protocol: protocol, Version: protocolVersion, From: "n2", To: "n1", ClientAddr: "clients", PeerAddr: "peers", Cluster: "here",
		Memory: Memory{Own: "own", Yours: "yours", Term: 5, Acknowledged: 6, Commands: 7},
	}, h)
	require.NoError(t, h.check("n1", "here"))

	for want, spoil := range map[string]func(*hello){
		"speaks version 1":          func(h *hello) { h.Version-- },
		`belongs to the cluster ""`: func(h *hello) { h.Cluster = "" },
		`looks for server ""`:       func(h *hello) { h.To = "" },
	} {
		spoilt := h
		spoil(&spoilt)
		require.ErrorContains(t, spoilt.check("n1", "here"), want)
	}
	_, err = decodeHello([]byte{0xa2, 3, 0x61, 'a', 3, 0x61, 'b'})
	require.ErrorContains(t, err, "duplicate map key", "it names two senders")
}
