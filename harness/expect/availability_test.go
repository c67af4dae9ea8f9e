package expect

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func TestAStoreThatHadNoTimeIsNotSaidNeverToRecover(t *testing.T) {
	const s = time.Second
	stats := serviceStats{
		periods:     []Period{{0, 9 * s, Healthy}, {9 * s, 14 * s, Lost}, {14 * s, 20 * s, Healthy}},
		faultEvents: []faultEvent{{effectiveAt: 9 * s}}, lastServed: 8 * s, lastAsked: 14 * s,
	}
	require.Empty(t, stats.neverRecovered())
	stats.lastAsked = 20 * s
	require.Len(t, stats.neverRecovered(), 1)
}

func TestWritesOnImpairedNodesAreCounted(t *testing.T) {
	e := &checker.Availability{Healthy: checker.Service{Time: 20 * time.Millisecond, Asked: 4, Acknowledged: 4}}
	impaired := checker.Service{Time: 6 * time.Second, Asked: 562, Acknowledged: 554}
	require.Equal(t, []string{"With impaired nodes or links (6.0 s): 554 of 562 writes succeeded."},
		describeAvailability(e, impaired, 0, nil))
	require.Equal(t, []string{"Besides, too many nodes were down, starting or cut off for about 6.0 s."},
		describeAvailability(e, checker.Service{}, 6*time.Second, nil))
}
