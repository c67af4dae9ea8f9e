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
)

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
