package terminal

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/output"
)

func TestDiskUseEstimate(t *testing.T) {
	night := harness.Test{Time: harness.Duration(8 * time.Hour), Rate: 1000, Nodes: []history.NodeID{"n1", "n2", "n3"}}
	require.Equal(t, "Disk: the history may need 7.4 GB; 80 GB are free", DescribeDiskUse(night, 80e9))
	require.Equal(t,
		"Disk: the history may need 7.4 GB; 5.0 GB are free, so the run may end early; "+
			"--compress needs a seventh of that", DescribeDiskUse(night, 5e9))
	night.Compress = true
	require.Equal(t, "Disk: the history may need 1.2 GB; 5.0 GB are free", DescribeDiskUse(night, 5e9))
	night.Rate = 0
	require.Equal(t,
		"Disk: the history may need 5.2 GB at 5000 operations a second; 800 MB are free, so the run may end early", DescribeDiskUse(night, 8e8))
	require.NotZero(t, output.FreeSpace(t.TempDir()))
}
