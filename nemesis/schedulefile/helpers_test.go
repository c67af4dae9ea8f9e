package schedulefile

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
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

func view(n int, seed uint64) nemesis.View {
	return nemesis.View{Nodes: nodes(n), Leader: "n2", Rand: rand.New(rand.NewPCG(seed, 0))}
}

func minuteOnFiveNodes() nemesis.Profile {
	return nemesis.Profile{Kinds: nemesis.Kinds(), Nodes: []history.NodeID{"n1", "n2", "n3", "n4", "n5"}, Duration: time.Minute}
}

// readSteps reads steps that are written without braces, and separated by semicolons.
func readSteps(p nemesis.Profile, steps string) (nemesis.Schedule, error) {
	return Read(p, strings.NewReader("- {"+strings.ReplaceAll(steps, "; ", "}\n- {")+"}\n"), nil)
}

func formatSchedule(t require.TestingT, s nemesis.Schedule) string {
	var text bytes.Buffer
	require.NoError(t, nemesis.WriteSchedule(&text, s))
	return text.String()
}
