package report

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func TestThePlotHasADotForEachOutageAndEachFault(t *testing.T) {
	var a availability
	a.plot(pausesOf(&checker.Availability{
		Outages: []checker.Outage{{At: time.Second, Took: 2 * time.Second}, {At: time.Minute, Took: 40 * time.Second}},
		Recoveries: []checker.Recovery{
			{Kind: "kill", Took: 20 * time.Millisecond}, {Kind: "kill", Took: 2 * time.Second, Impaired: true},
		},
	}))

	require.Len(t, a.Rows, 2)
	require.Len(t, a.Rows[0].Dots, 2)
	require.Equal(t, []bool{false, true}, []bool{a.Rows[1].Dots[0].Hollow, a.Rows[1].Dots[1].Hollow})
	require.Equal(t, "100 s", a.Ticks[len(a.Ticks)-1].Text, "the axis covers the longest outage")
}
