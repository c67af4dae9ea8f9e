package verdict

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

func TestCrashIsAViolationUnlessExcused(t *testing.T) {
	n2 := nemesis.Targets{Names: []history.NodeID{"n2"}}
	disk := nemesis.Schedule{{At: time.Second, For: time.Second, Fault: nemesis.Disk{Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}, Trouble: "full"}}}
	for _, c := range []struct {
		log     string
		applied nemesis.Schedule
		status  checker.Status
		reason  string
	}{
		{"level=INFO msg=\"no panic: all is well\"\n", nil, checker.Valid, ""},
		{"started\npanic: index out of range [3]\n\ngoroutine 1 [running]:\n", nil, checker.Invalid, `n2 crashed: it logged "panic: index out of range [3]" in line 2 of n2.log.`},
		{"panic: no space left\n", disk, checker.Valid, ""},
		{"panic: write log: no space left on device\n", nil, checker.Unknown, "died"},
		{"panic: bind: address already in use\n", nil, checker.Valid, ""},
		{"panic: time went back\n", nemesis.Schedule{{Fault: nemesis.Clock{Targets: n2, Jump: -nemesis.Duration(time.Second)}}}, checker.Valid, ""},
		{"panic: slow\n", nemesis.Schedule{{Fault: nemesis.Disk{Targets: n2, Trouble: "slow"}, For: time.Second}}, checker.Invalid, "slow"},
		{strings.Repeat("x", 3<<20) + "\npanic: late\n", nil, checker.Invalid, "line 2 of n2.log"},
		{"12:00:00 http: panic serving 127.0.0.1:9: nil map\n", nil, checker.Unknown, "logs: {allow: ['panic serving .* nil map']}"},
		{"INFO self-test: Assertion checks: 12 passed, 0 failed\n", nil, checker.Valid, ""},
		{"fatal error: runtime: out of memory\n", nil, checker.Unknown, "died"},
		{"server: log.c:7: cut: Assertion `at < end' failed.\n", nil, checker.Invalid, "line 1 of n2.log"},
		{"senkei-node: server \"n1\" reports that this server has lost Raft state: it had another disk before\n", nil, checker.Valid, ""},
		{"senkei-node: server \"n1\" reports that this server has lost Raft state: it had acknowledged entry 7\n", nil, checker.Invalid, "entry 7"},
		{"senkei-node: the disk of this server is not what it was, says server \"n1\": it had acknowledged entry 7\n", nil, checker.Invalid, "entry 7"},
		{"senkei-node: load: storage in /data/n2: log entry 9: its term 2 is below term 7 of the entry before\n", nil, checker.Invalid, "log entry 9"},
		{"2026-12-23 12:00:00 UTC [7] PANIC:  could not locate a valid checkpoint record\n", nil, checker.Invalid, "PANIC"},
	} {
		dir := record.Dir(t.TempDir())
		require.NoError(t, os.MkdirAll(dir.NodeLogs(), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir.NodeLogs(), "n2.log"), []byte(c.log), 0o600))
		require.NoError(t, dir.Files().WriteSchedule(c.applied))
		p, err := noCrashes(nemesis.Kinds())(Recorded{Dir: dir, Test: record.Record{Test: record.Test{Nodes: []history.NodeID{"n1", "n2"}}}})
		require.NoError(t, err)
		v := p.Check(t.Context(), history.History{}, checker.Limits{})
		require.Equal(t, c.status, v.Status, c.log)
		require.Contains(t, v.Reason, c.reason)
	}
}
