package runsetup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/isolation"
)

func TestTransactionalRunStatesItsIsolationLevel(t *testing.T) {
	require.Equal(t, "Transactions ask for repeatable-read. They are checked against what postgresql promises for it: "+
		"strong snapshot isolation.",
		describeIsolation("postgresql", "repeatable-read", isolation.StrongSnapshotIsolation,
			isolation.StrongSnapshotIsolation))
	require.Equal(t, "Transactions ask for repeatable-read, for which postgresql promises strong snapshot "+
		"isolation. They are checked against another level: serializability.",
		describeIsolation("postgresql", "repeatable-read", isolation.StrongSnapshotIsolation, isolation.Serializable))
}
