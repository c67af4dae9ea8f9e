package promise

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/nemesis"
)

func TestFindOutages(t *testing.T) {
	kill := func(begun, at, until time.Duration, nodes ...history.NodeID) nemesis.Step {
		return nemesis.Step{Begun: begun * time.Second, At: at * time.Second, For: (until - at) * time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: nodes}}}
	}
	pause := nemesis.Step{Begun: time.Second, At: time.Second, For: time.Hour, Fault: nemesis.Pause{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}}
	for _, c := range []struct {
		applied nemesis.Schedule
		want    []Outage
	}{
		{nemesis.Schedule{kill(1, 2, 9, "n1"), kill(3, 4, 8, "n2")}, []Outage{{3 * time.Second, 8 * time.Second}}},
		{nemesis.Schedule{kill(1, 2, 3, "n1"), kill(4, 5, 6, "n2")}, nil},
		{nemesis.Schedule{pause, kill(3, 4, 8, "n2")}, nil},
		{nemesis.Schedule{kill(1, 2, 3, "n1", "n2"), kill(5, 6, 7, "n2", "n1")}, []Outage{{time.Second, 3 * time.Second}, {5 * time.Second, 7 * time.Second}}},
	} {
		require.Equal(t, c.want, FindOutages(c.applied, []history.NodeID{"n1", "n2"}))
	}
}

func TestDefinedFaultIsAnOutageByItsEffect(t *testing.T) {
	for d, outages := range map[nemesis.Definition]int{{Name: "kill"}: 0, {Name: "stop", Effect: nemesis.Crashes}: 1} {
		text := "- {at: 1s, for: 1s, targets: [n1], fault: " + d.Name + "}"
		applied, err := nemesis.ReadSchedule(strings.NewReader(text), nemesis.Kinds().With(d))
		require.NoError(t, err)
		require.Len(t, FindOutages(applied, []history.NodeID{"n1"}), outages, d.Name)
	}
}

func TestUnboundedOutageMakesWritesUnknown(t *testing.T) {
	ops := []history.Op{
		{In: history.Input{F: history.Write, Value: "1"}, Outcome: history.OK, Complete: 1, End: time.Second},
		{In: history.Input{F: history.Read}, Outcome: history.OK, Invoke: 2, Complete: 3, Start: 2 * time.Second, End: 3 * time.Second},
	}
	left := opsOfPeriod(ops, []Outage{{To: math.MaxInt64}}, 1)
	require.Len(t, left, 1, "the write, which may be lost")
	require.Equal(t, history.Unknown, left[0].Outcome)
}

func TestAnErasedUpdateDoesNotComeBack(t *testing.T) {
	manyAdds := strings.Repeat("add 1; add 5; add 3; ", 12)
	for _, c := range []struct {
		spec   specs.Spec
		script string
		want   checker.Status
	}{
		{specs.Register, "write 1; write 2; kill; heal; read", checker.Valid},
		{specs.Register, "write 1; write 2; kill; heal; read 1", checker.Valid},
		{specs.Register, "write 1; kill; heal; read; read 1", checker.Invalid},
		{specs.Register, "write 1; kill; heal; write 2; read 1", checker.Invalid},
		{specs.Counter, manyAdds + "kill; heal; read 96; add 2; read 98", checker.Valid},
		{specs.Counter, manyAdds + "kill; heal; read 0; add 2; read 7", checker.Invalid},
		{specs.Mutex, "acquire; kill; heal; acquire", checker.Valid},
		{specs.Mutex, "acquire; release; kill; heal; acquire; acquire", checker.Invalid},
	} {
		require.Equal(t, c.want, judgeScript(t, c.spec.Property, KeepsNothing, c.script).Status, c.script)
	}
}
