package local

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestALinkTestThatBeginsWhileAFlappingLinkIsCutIsRepeated(t *testing.T) {
	l := newLink()
	l.shaped.Store(&shape{traffic: cluster.Traffic{Flap: time.Second}})
	l.sever()
	mender := time.AfterFunc(100*time.Millisecond, l.mend)
	defer mender.Stop()

	result, err := testLinkAcrossFlaps(t.Context(), l, cluster.LinkTest{Packets: 1, Bytes: 64, Wait: time.Minute})
	require.NoError(t, err)
	require.Equal(t, 1, result.Received)
}

func TestALinkTestOfACutLinkReceivesNothing(t *testing.T) {
	for _, traffic := range []cluster.Traffic{{}, {Flap: time.Second}} {
		l := newLink()
		l.shaped.Store(&shape{traffic: traffic})
		l.sever()

		result, err := testLinkAcrossFlaps(t.Context(), l, cluster.LinkTest{Packets: 1, Bytes: 64, Wait: time.Millisecond})
		require.NoError(t, err)
		require.Zero(t, result.Received)
	}
}
