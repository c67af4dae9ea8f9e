package verdict

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record"
)

func TestUnfinishedRunIsOneOutage(t *testing.T) {
	require.Empty(t, outagesOf(record.Record{
		Test:    record.Test{Crash: record.KeepsNothing},
		Outcome: record.Outcome{Ended: time.Now()},
	}))
	require.Equal(t, []record.Outage{{To: math.MaxInt64}}, outagesOf(record.Record{Test: record.Test{Crash: record.KeepsNothing}}))
}
