package scenes

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/nemesis"
)

func nodes(n int) []history.NodeID {
	var all []history.NodeID
	for i := range n {
		all = append(all, history.NodeID(fmt.Sprintf("n%d", i+1)))
	}
	return all
}

func minuteOnFiveNodes() nemesis.Profile {
	return nemesis.Profile{Kinds: nemesis.Kinds(), Nodes: []history.NodeID{"n1", "n2", "n3", "n4", "n5"}, Duration: time.Minute}
}

func formatSchedule(t require.TestingT, s nemesis.Schedule) string {
	var text bytes.Buffer
	require.NoError(t, nemesis.WriteSchedule(&text, s))
	return text.String()
}

// reread writes s to a schedule file, and reads it back.
func reread(t *testing.T, s nemesis.Schedule) nemesis.Schedule {
	back, err := nemesis.ReadSchedule(strings.NewReader(formatSchedule(t, s)), nemesis.Kinds())
	require.NoError(t, err)
	return back
}

func share(part, whole int) float64 { return float64(part) / float64(whole) }
