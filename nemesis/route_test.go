package nemesis

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/internal/dev/golden"
)

func TestDelayInTwoParts(t *testing.T) {
	for n, first := range map[int]int{3: 1, 4: 1, 5: 2, 9: 4} {
		delay := Delay{Route: Route{Targets: leader, Direction: In, Part: Half}, Delay: Duration(time.Second)}
		v := view(n, 1)
		half, err := delay.Bind(v)
		require.NoError(t, err)
		require.Len(t, half.Damage().Shaped, first)
		v.Held = []Damage{half.Damage()}
		delay.Part = Rest
		rest, err := delay.Bind(v)
		require.NoError(t, err)
		var others []cluster.Link
		for _, name := range nodes(n) {
			if name != "n2" {
				others = append(others, cluster.Link{From: name, To: "n2"})
			}
		}
		require.ElementsMatch(t, others, append(half.Damage().Shaped, rest.Damage().Shaped...))
		// The recorded fault lists its links, so that it can be replayed.
		again := reread(t, Schedule{{At: time.Second, For: time.Second, Fault: half}})[0].Fault
		bound, err := again.Bind(view(n, 2))
		require.NoError(t, err)
		require.Equal(t, half.Damage(), bound.Damage())
	}
	_, err := Delay{Route: Route{Targets: leader, Part: Half}, Delay: Duration(time.Second)}.Bind(view(2, 1))
	require.ErrorContains(t, err, "part: half selects none of the links of n2")
	golden.Says(t, Route{Targets: leader, Part: "some"}.Check())
	golden.Says(t, Route{Links: []Link{{"n1", "n2"}}, Part: Half}.Check())
}
