package verdict

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestLostWriteIsReportedBeforeStaleRead(t *testing.T) {
	write := func(v history.Value) history.Input { return history.Input{F: history.Write, Value: v} }
	read := history.Input{F: history.Read}
	r, page := checkScript(t, record.Record{}, func(s *script) {
		do := func(p history.Process, key string, in history.Input, out history.Output) {
			in.Key = key
			s.do(p, in, out, history.OK)
		}
		require.NoError(t, s.Leader("n1", 1, s.now))
		do(0, "stale", write("1"), history.Output{})
		do(1, "stale", read, history.Output{})
		do(0, "lost", write("2"), history.Output{})
		s.kill(func() { require.NoError(t, s.Leader("n2", 2, s.now+8*time.Millisecond)) })
		s.now += 5 * time.Second
		do(0, "stale", read, history.Output{Value: "1"})
		s.node = "n2"
		do(1, "lost", read, history.Output{})
		s.node = "n1"
		do(0, "lost", read, history.Output{})
	})
	golden.Says(t, r.Checks.Summary)
	golden.Says(t, r.Checks.Because())
	requireInReport(t, page, r.Checks)
}

func TestWriteThatTheProbeFindsIsNotLost(t *testing.T) {
	read := history.Input{F: history.Read, Key: "x"}
	judge := func(probed history.Value) record.Result {
		r, _ := checkScript(t, record.Record{}, func(s *script) {
			s.do(0, history.Input{F: history.Write, Key: "x", Value: "1"}, history.Output{}, history.OK)
			s.now += 5 * time.Second
			for _, s.node = range []history.NodeID{"n2", "n1"} {
				s.do(1, read, history.Output{}, history.OK)
			}

			recorder, err := s.dir.Files().CreateProbe()
			require.NoError(t, err)
			probe := &script{Recorder: recorder, t: t, now: 9 * time.Second, node: "n1"}
			probe.do(0, read, history.Output{Value: probed}, history.OK)
			require.NoError(t, probe.Close())
		})
		return r
	}

	late, lost := judge("1"), judge(history.Absent)
	require.Equal(t, "the history is not linearizable", late.Checks.Summary)
	require.Contains(t, late.Signature.String(), "stale read")
	require.Contains(t, lost.Checks.Summary, "lost for good")
}
