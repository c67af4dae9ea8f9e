package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/replica"
	"senkei/node/storage/memory"
	"senkei/node/storage/storagetest"
)

func TestAnInstallationNamesTheSnapshotThatReplacedItsChunks(t *testing.T) {
	s := &referenceStorage{Store: memory.New()}
	require.NoError(t, s.Stage(replica.Stage{Meta: storagetest.Meta(9, 2)}))

	err := s.Persist(storagetest.Install(storagetest.Meta(8, 2), false))
	require.EqualError(t, err,
		"it tried to install the snapshot of entry 8 when the disk held the chunks of another snapshot, of entry 9, instead")
}
