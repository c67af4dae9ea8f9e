package docker

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProcessNamesDoNotClashWithOtherContainers(t *testing.T) {
	c, n := &Cluster{run: "r"}, &node{id: "n1"}
	db := program{container: c.programContainerName(n, "db")}
	require.Equal(t, "senkei-r-n1-db", db.container)
	require.NotEqual(t, c.netName(n), c.programContainerName(n, "net"))
	require.NotEqual(t, db.inactiveContainer(), c.programContainerName(n, "db-other"))
}
