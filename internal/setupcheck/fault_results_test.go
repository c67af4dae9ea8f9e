package setupcheck

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/setupcheck/proving"
)

func TestAnUnsupportedFaultIsNeitherTriedNorFailed(t *testing.T) {
	var totals FaultTotals
	totals.Add(proving.Row{Unsupported: errors.ErrUnsupported})
	totals.Add(proving.Row{Failed: errors.New("it had no effect"), Inject: time.Minute})
	totals.Add(proving.Row{Inject: time.Second})

	require.Equal(t, 3, totals.Rows)
	require.Equal(t, 2, totals.Tried())
	require.Equal(t, 1, totals.Failures)
	_, longest, _ := totals.InjectTimes()
	require.Equal(t, time.Second, longest)
}
