package serve

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLiveViewFollowsAFaultUntilItsNodesAreBack(t *testing.T) {
	c := newCounter()
	fault := func(second int, phase string) {
		c.count(fmt.Appendf(nil, `{"time":%d,"process":"nemesis","type":"info","f":"kill","fault":1,"phase":%q,`+
			`"text":"kill n1","targets":["n1"]}`, time.Duration(second)*time.Second, phase))
	}
	shows := func(want string) {
		t.Helper()
		m := c.snapshot()
		require.Equal(t, want, fmt.Sprintf("faults %v, down %v, leader %q", m.Faults, m.Down, m.Leader))
	}

	c.count([]byte(`{"time":1,"process":"poller","type":"info","f":"leader","value":4,"node":"n1"}`))
	c.state.addPoll([]byte(`{"node":"n1","leads":true}`))
	shows(`faults [], down [], leader "n1 in term 4"`)

	fault(1, "begin")
	shows(`faults [kill n1 (under way)], down [], leader "n1 in term 4"`)
	fault(2, "inject")
	shows(`faults [kill n1], down [n1], leader ""`)

	c.state.addPoll([]byte(`{"node":"n1","silent":true}`))
	fault(3, "heal")
	c.state.addProbe([]byte(`{"time":4000000000,"fault":1,"want":"healed","error":"no answer"}`))
	shows(`faults [healing kill n1], down [n1], leader ""`)

	c.state.addPoll([]byte(`{"node":"n1"}`))
	c.state.addProbe([]byte(`{"time":5000000000,"fault":1,"want":"healed"}`))
	shows(`faults [], down [], leader ""`)

	fault(6, "inject")
	fault(7, "heal")
	shows(`faults [healing kill n1], down [], leader ""`)
}

func TestLiveChartCoversTheWholeRun(t *testing.T) {
	c := newCounter()
	complete := func(at time.Duration, outcome string) {
		c.count(fmt.Appendf(nil, `{"time":%d,"process":0,"type":%q,"f":"read"}`, at, outcome))
	}
	for second := range 400 {
		complete(time.Duration(second)*time.Second, map[bool]string{true: "ok", false: "fail"}[second < 100])
	}

	m := c.snapshot()
	require.Equal(t, 2.0, m.RateInterval)
	require.Len(t, m.Rates, 199)
	require.Equal(t, []float64{1, 1, 0}, []float64{m.Rates[0], m.Rates[49], m.Rates[50]})

	complete(-time.Hour, "ok")
	complete(math.MaxInt64, "ok")
	require.LessOrEqual(t, len(c.snapshot().Rates), rateBucketsMax)
}
