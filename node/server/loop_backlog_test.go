package server

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

func TestTheBacklogDoesNotWaitForTicks(t *testing.T) {
	const valueBytes = 512 << 10
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		command := kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("x", valueBytes)}
		var log []raft.Entry
		for i := range uint64(4 * limits.ApplyBytesMax / valueBytes) {
			log = append(log, raft.Entry{Index: 2 + i, Term: 1, Kind: raft.Command, Data: kv.Encode(command)})
			command = kv.Command{Op: kv.Append, Key: "k", Value: "y"}
		}
		disk := newVirtualDisk()
		require.NoError(t, disk.Bootstrap(replica.Founding(voters("n1"))))
		require.NoError(t, disk.Persist([]replica.Persist{{Entries: log}}))

		s := v.start("n1", disk)
		for s.is().Commit == 1 {
			advanceTime(time.Millisecond)
		}
		require.Equal(t, s.is().LastIndex, s.is().Applied)
	})
}
