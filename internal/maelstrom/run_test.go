package maelstrom

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/internal/base/processes"
	"senkei/internal/dev/testlevel"
	"senkei/internal/maelstrom/network"
	"senkei/internal/maelstrom/workload"
	"senkei/nemesis"
)

// trial is a short run of testNode.
type trial struct {
	t        *testing.T
	test     harness.Test
	settings Settings
	schedule nemesis.Schedule
	dir      harness.Dir
}

func newTrial(t *testing.T, name, habit string, nodes ...history.NodeID) *trial {
	t.Parallel()
	program, err := os.Executable()
	require.NoError(t, err)
	dir, err := harness.NewDir(t.TempDir(), name, time.Now())
	require.NoError(t, err)
	return &trial{
		t: t, dir: dir,
		test: harness.Test{
			Name: name, System: "test", Runtime: record.Maelstrom, Workload: name, Direct: true, Nodes: nodes,
			Clients: len(nodes), Keys: 1, OpsPerKey: 1, Time: harness.Duration(time.Second), Seed: 1,
			Started: time.Now(),
		},
		settings: Settings{
			Program: program, Args: []string{"node", habit},
			Workload: workload.Options{Nodes: nodes, Rate: 200, Settle: 500 * time.Millisecond, Topology: "grid"},
		},
	}
}

// withFaults sets the schedule, and leaves time for it.
func (t *trial) withFaults(steps ...string) *trial {
	testlevel.Slow(t.t, testlevel.Cluster)
	var err error
	t.schedule, err = nemesis.ReadSchedule(strings.NewReader("- "+strings.Join(steps, "\n- ")), nemesis.Kinds())
	require.NoError(t.t, err)
	t.test.Nemesis, t.test.Time = t.schedule.Kinds(), harness.Duration(3*time.Second)
	return t
}

func (t *trial) run() error {
	return Run(t.t.Context(), t.test, t.settings, t.schedule, t.dir, Hooks{})
}

// check returns the verdict with its explanation.
func (t *trial) check() string {
	result, err := Check(t.t.Context(), t.dir, verdict.Options{})
	require.NoError(t.t, err)
	return fmt.Sprint(result.Verdict, ": ", result.Checks.Summary, ": ", strings.Join(result.Checks.Because(), " "))
}

func (t *trial) verdict() string {
	require.NoError(t.t, t.run())
	return t.check()
}

func (t *trial) file(name string) string {
	text, err := os.ReadFile(pathOf(t.dir, name))
	require.NoError(t.t, err)
	return string(text)
}

func TestAnEchoPasses(t *testing.T) {
	r := newTrial(t, workload.Echo, "none", "n0", "n1")
	require.Regexp(t, "^valid: every text came back", r.verdict())
	require.True(t, strings.HasSuffix(r.file(resultsFile), "\n :valid? true}\n"))
	require.Contains(t, r.file(historyFile), ":type :ok")
	require.Equal(t, "the node is up\n", r.file("nodes/n1.log"))
}

func TestAWrongEchoIsDrawn(t *testing.T) {
	r := newTrial(t, workload.Echo, "shout", "n0")
	require.Regexp(t, `^invalid: .* sent "hello \d+" to n0, and got "HELLO \d+" back`, r.verdict())
	require.Contains(t, r.file("trace.json"), "HELLO")
	require.NotContains(t, r.file("result.json"), `"consistency"`)
	require.True(t, strings.HasSuffix(r.file(resultsFile), "\n :valid? false}\n"))
}

func TestMessagesAreCountedAsMaelstromDoes(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "none", "n0", "n1", "n2")
	r.test.Clients = 1
	require.Regexp(t, "^valid", r.verdict())
	h, err := history.ReadFile(r.dir.History())
	require.NoError(t, err)
	adds := 0
	for _, op := range h.Ops {
		if op.In.F == history.Add {
			adds++
		}
	}
	rec, err := readRecord(r.dir)
	require.NoError(t, err)
	const setUp = 3 * 2 // init and topology
	requests := len(h.Ops) + setUp
	require.Equal(t, network.Stats{
		Clients: network.Counts{Sent: 2 * requests, Received: 2 * requests},
		Servers: network.Counts{Sent: 3 * adds, Received: 3 * adds},
	}, rec.Messages)
	require.Contains(t, r.file(resultsFile), ":msgs-per-op "+ednFloat(float64(3*adds)/float64(len(h.Ops)))+"}")
	require.Contains(t, r.file(resultsFile), ":stable-latencies {0 0, 0.5 ")
}

func TestALostBroadcastIsFollowed(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "none", "n0", "n1", "n2").
		withFaults("{at: 0s, for: 2s, fault: partition, shape: links, links: [n0>n2]}")
	require.Regexp(t,
		`^invalid: .* reached only n0, n1\. It stopped at n0, whose gossip to n2 at .* \(the link was cut\)`,
		r.verdict())
	require.Contains(t, r.file("report.html"), "never: the link was cut")
}

func TestDuplicatesReachTheNodes(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "none", "n0", "n1").
		withFaults("{at: 0s, for: 2s, fault: duplicate, targets: all, percent: 100}")
	require.Regexp(t, `^invalid: .*(twice|more than once)`, r.verdict())
}

func TestAKilledNodeStartsWithNothing(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "none", "n0", "n1").
		withFaults("{at: 1s, for: 100ms, fault: kill, targets: [n1]}")
	require.Regexp(t, `^invalid: an element is missing at the end: .* n1`, r.verdict())
	require.Equal(t, "the node is up\nthe node is up\n", r.file("nodes/n1.log"))
	require.Equal(t, 3, strings.Count(r.file(journalFile), `"type":"topology"`))
}

func TestAPausedNodeCatchesUp(t *testing.T) {
	if err := processes.CanStop(); err != nil {
		t.Skip(err)
	}
	r := newTrial(t, workload.Broadcast, "none", "n0", "n1").
		withFaults("{at: 0s, for: 1s, fault: pause, targets: [n1]}")
	require.Regexp(t, `^valid`, r.verdict())
}

func TestNoMessageIsLostWhileTheNodesStart(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "greet", "n0", "n1", "n2", "n3", "n4", "n5", "n6", "n7")
	require.Regexp(t, `^valid`, r.verdict())
	journal := r.file(journalFile)
	require.NotContains(t, journal, `"lost"`)
	require.Equal(t, 2*8*8, strings.Count(journal, `"type":"hello"`))
	require.Less(t, strings.LastIndex(journal, `"type":"init_ok"`), strings.Index(journal, `"type":"topology"`))
}

func TestOnlyTheTypeOfTheReplyToInitCounts(t *testing.T) {
	require.Regexp(t, `^valid`, newTrial(t, workload.Echo, "copy-init", "n0").verdict())
}

func TestEveryKindOfRequestMustSucceed(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "refuse-reads", "n0")
	require.Regexp(t, `^invalid: no read succeeded: .*error 10 \(not-supported\)`, r.verdict())
}

func TestAvailabilityIsCheckedOnRequest(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "refuse-some", "n0")
	require.Regexp(t, `^valid`, r.verdict())
	rec, err := readRecord(r.dir)
	require.NoError(t, err)
	rec.Availability = 1
	require.NoError(t, rec.write(r.dir))
	require.Regexp(t, `^invalid: too few requests succeeded: .* asks for 100%.*error 13`, r.check())
}

func TestAStricterVerdictSaysSo(t *testing.T) {
	r := newTrial(t, workload.LinKV, "none", "n0")
	require.Regexp(t, `^invalid: .*Maelstrom does not check this`, r.verdict())
}

func TestABadNodeEndsTheRun(t *testing.T) {
	for habit, want := range map[string]string{
		"crash":        `(?s)^n0 exited on its own: exit status 3\nIts last log lines:.*\n  \| last \S+words$`,
		"chat":         `^n0 printed a line that is no message, as it is not a JSON object:\n  \| got a request\n`,
		"misaddress":   `^n0 printed .* its dest "n9" is no node`,
		"endless-line": `^n0 printed a line of more than 8 MiB`,
		"flood":        `^the nodes flood the network: more than 128 MiB`,
		"ignore-init":  `(?s)^n0 sent no reply to init within 10s.*the node is up`,
	} {
		t.Run(habit, func(t *testing.T) {
			if habit == "flood" || habit == "ignore-init" {
				testlevel.Slow(t, testlevel.Process)
			}
			r := newTrial(t, workload.Echo, habit, "n0")
			r.test.Time = harness.Duration(time.Hour)
			err := r.run()
			require.ErrorAs(t, err, new(NodeError))
			require.Regexp(t, want, err.Error())
			require.NotContains(t, err.Error(), "\x1b")
			require.NotRegexp(t, "^valid", r.check())
		})
	}
}

func TestALongLogKeepsItsBeginningAndItsEnd(t *testing.T) {
	dir, err := harness.NewDir(t.TempDir(), "log", time.Now())
	require.NoError(t, err)
	lines := 0
	l := newNodeLog(dir, "n0", logBytesMax/1000, func(history.NodeID, string) { lines++ })
	log := strings.NewReader("first\n" + strings.Repeat("filler\n", 100_000) + "last\n")
	l.copyFrom(iotest.HalfReader(log), nil) // in pieces, as from a pipe
	require.NoError(t, l.close())
	require.Equal(t, 100_002, lines)
	text, err := os.ReadFile(filepath.Join(dir.NodeLogs(), "n0.log"))
	require.NoError(t, err)
	require.Regexp(t, `(?s)^first\n.*bytes are left out here\n.*\nlast\n$`, string(text))
	require.Less(t, len(text), 4*logTailBytes)
}

func TestANumberIsFoundOnlyAsAWhole(t *testing.T) {
	for body, want := range map[string]bool{
		`{"message":17}`: true, `{"a":[[3,17]]}`: true, `{"seen":{"17":true}}`: true,
		`{"msg_id":17,"in_reply_to":17}`: false, `{"a":[117,170],"n17":1}`: false,
	} {
		require.Equal(t, want, hasNumber([]byte(body), []byte("17")) && len(fieldsWith([]byte(body), "17")) > 0, body)
	}
}
