package runner

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestAnInjectionNamesItsNodesOrItsFailure(t *testing.T) {
	n1 := []history.NodeID{"n1"}
	require.Equal(t, "kill n1", describeInjection("kill n1", n1, "n2", nil))
	require.Equal(t, "delay: n1>n2", describeInjection("delay: n1>n2", []history.NodeID{"n1", "n2"}, "n3", nil))
	require.Equal(t, "compact on n1", describeInjection("compact", n1, "", nil))
	require.Equal(t, "kill n1 failed: no such process", describeInjection("kill n1", nil, "n1", errors.New("kill n1: no such process")))
}

func TestFaultsAreListedInTheOrderInWhichTheyBegan(t *testing.T) {
	slow, quick := history.FaultInterval{Start: time.Second, Text: "restart n1"}, history.FaultInterval{Start: 2 * time.Second, Text: "kill n2"}
	f := faultFeed{injecting: map[int]injection{1: {FaultInterval: slow}}, injected: []history.FaultInterval{quick}}
	require.Empty(t, f.take())

	f.abandon()
	slow.Text += " (not confirmed)"
	require.Equal(t, []history.FaultInterval{slow, quick}, f.take())
	require.Empty(t, f.take())
}
