package table_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/history"
	"senkei/history/formats/table"
)

// timed decodes the client and times from an operation's value: client 1 writes 10305 from 3 to 5.
func timed(op history.Op) (client, start, end int) {
	var n int
	fmt.Sscan(string(op.In.Value), &n)
	return n / 10000, n / 100 % 100, n % 100
}

// TestOrderFollowsTimes draws clients with a coarse clock, and checks that one
// operation on a key precedes another exactly if their times say so.
func TestOrderFollowsTimes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var rows []string
		for client := range rapid.IntRange(1, 4).Draw(t, "clients") {
			now := 0
			for range rapid.IntRange(0, 5).Draw(t, "operations") {
				start := now + rapid.IntRange(0, 1).Draw(t, "pause")
				now = start + rapid.IntRange(0, 2).Draw(t, "lasts")
				rows = append(rows, fmt.Sprintf("%d,put,%s,%d,%d,%d\n", client, rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key"), 10000*(client+1)+100*start+now, start, now))
			}
		}
		text := "client,op,key,value,start,end\n" + strings.Join(rapid.Permutation(rows).Draw(t, "rows"), "")
		h, err := table.Decode(strings.NewReader(text), table.Options{})
		require.NoError(t, err, text)
		require.Len(t, h.Ops, len(rows))
		for _, a := range h.Ops {
			for _, b := range h.Ops {
				one, _, end := timed(a)
				other, start, _ := timed(b)
				switch came := a.Complete < b.Invoke; {
				case end < start:
					require.True(t, came, "%v came before %v\n%s", a, b, text)
				case end > start:
					require.False(t, came, "%v did not come before %v\n%s", a, b, text)
				case one != other && a.In.Key == b.In.Key:
					require.False(t, came, "nobody knows whether %v came before %v\n%s", a, b, text)
				}
			}
		}
	})
}

func TestAClientDoesOneThingAfterTheOther(t *testing.T) {
	h := read(t, "client,op,key,value,start,end\n0,put,a,1,10,20\n0,get,a,1,20,30\n1,put,a,2,15,20\n1,get,b,,20,20\n", table.Options{})
	require.Less(t, h.Ops[0].Complete, h.Ops[3].Invoke) // client 0's operations
	require.Equal(t, "0 write of 1 to a\n1 write of 2 to a\n0 read of a = 1\n1 read of b = nothing", describeOps(h))
}
