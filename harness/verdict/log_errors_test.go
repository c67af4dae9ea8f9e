package verdict

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/assertions"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/nemesis"
)

// pythonTraceback returns what Python prints for an exception that came as far out as the given function.
func pythonTraceback(function, exception string) string {
	return "Traceback (most recent call last):\n  File \"/srv/kv.py\", line 3, in " + function + "\n    step()\n    ^^^^^^\n" +
		"  File \"/srv/kv.py\", line 9, in step\n    raise KeyError(key)\n" + exception + "\n"
}

func pythonThread(exception string) string {
	return "Exception in thread Thread-1 (work):\n" + pythonTraceback("_bootstrap_inner", exception)
}

func rustThread(message string) string {
	return "\nthread 'apply' (61) panicked at src/log.rs:88:9:\n" + message + "\nnote: run with `RUST_BACKTRACE=1`\n"
}

const (
	pythonRefused = "ConnectionRefusedError: [Errno 111] Connection refused"
	pythonRequest = "Exception occurred during processing of request from ('127.0.0.1', 4242)\n"
	pythonContext = "\nDuring handling of the above exception, another exception occurred:\n\n"
	pythonCause   = "\nThe above exception was the direct cause of the following exception:\n\n"
	javaFrames    = "\n\tat kv.Log.cut(Log.java:7)\n\tat java.base/java.lang.Thread.run(Thread.java:840)\n"
	javaThread    = `Exception in thread "apply" `
	nodeFrames    = "\n    at cut (/srv/kv.js:7:3)\n    at /srv/kv.js:9:1"
	nodeExit      = "\nNode.js v22.1.0\n"
	goStack       = "goroutine 7 [running]:\nmain.work.func1()\n\t/kv.go:3 +0x1d\n"
	goPanicFrames = "panic({0x4a1c20?, 0x4e2b70?})\n\t/go/src/runtime/panic.go:783 +0x132\nmain.cut()\n\t/kv.go:7 +0x1d\n"
)

func TestErrorsInTheOutputOfNodesAndWorkloadPrograms(t *testing.T) {
	const valid, unknown, invalid = checker.Valid, checker.Unknown, checker.Invalid

	for name, c := range map[string]struct {
		output        string
		node, program checker.Status
	}{
		"a Python thread asserts": {pythonThread("AssertionError: index 8 is beyond the log"), invalid, unknown},
		"a Python worker asserts": {"Process applier:\n" + pythonTraceback("_bootstrap", "AssertionError"), invalid, unknown},
		"a Python task asserts": {
			"Task exception was never retrieved\nfuture: <Task finished exception=AssertionError()>\n" +
				pythonTraceback("apply", "AssertionError"), invalid, unknown,
		},
		"a Java thread asserts": {javaThread + "java.lang.AssertionError: gap" + javaFrames, invalid, unknown},
		"a Java thread dies of a wrapped assertion": {
			javaThread + "java.util.concurrent.CompletionException" + javaFrames + "Caused by: java.lang.AssertionError" + javaFrames,
			invalid, unknown,
		},
		"a Rust thread asserts": {rustThread("assertion `left == right` failed\n  left: 1\n right: 2"), invalid, unknown},
		"Node.js asserts": {
			"AssertionError [ERR_ASSERTION]: Expected values to be strictly equal:\n\n1 !== 2\n" + nodeFrames +
				" {\n  code: 'ERR_ASSERTION'\n}\n" + nodeExit, invalid, unknown,
		},
		"Rust panics at a taken port": {
			"thread 'main' panicked at src/main.rs:8:9:\nOs { code: 98, message: \"Address already in use\" }\n", unknown, unknown,
		},
		"C asserts":              {"kv: log.c:7: cut: Assertion `at < end' failed.\nAborted\n", invalid, unknown},
		"C asserts with musl":    {"Assertion failed: at < end (log.c: cut: 7)\n", invalid, unknown},
		"Go panics":              {"panic: gap\n\n" + goStack, invalid, unknown},
		"Go panics with a cause": {"panic: gap\nCaused by: java.net.ConnectException: refused\n\n" + goStack, invalid, unknown},

		"Python logs an assertion":    {"ERROR:root:retrying\n" + pythonTraceback("loop", "AssertionError: wrote 4, read 3"), unknown, unknown},
		"JSON has an assertion":       {`{"level":"error","exc":"Traceback\nAssertionError: gap"}` + "\n", unknown, unknown},
		"Java logs an assertion":      {"WARN failed\njava.lang.AssertionError: gap" + javaFrames, unknown, unknown},
		"a line reports an assertion": {"12:00:01 ERROR assertion failed: term 3 < 4\n", unknown, unknown},

		"a Python thread dies":  {pythonThread("KeyError: 'term'"), unknown, unknown},
		"a Python request dies": {pythonRequest + pythonTraceback("process_request_thread", "kv.NoTerm"), unknown, unknown},
		"a thread dies in its handler of a network error": {
			pythonThread(pythonRefused) + pythonContext + pythonTraceback("_bootstrap_inner", "NameError: name 'lgo' is not defined"),
			unknown, unknown,
		},
		"a thread's handler of a network error misses a file": {
			pythonThread(pythonRefused) + pythonContext + pythonTraceback("_bootstrap_inner", "FileNotFoundError: [Errno 2] No such file"),
			unknown, unknown,
		},
		"Node.js dies of bad JSON": {"SyntaxError: Unexpected end of JSON input" + nodeFrames + "\n" + nodeExit, unknown, unknown},
		"a thread dies after harmless ones": {
			strings.Repeat(pythonThread(pythonRefused), 3) + pythonThread("RuntimeError: gap") + pythonThread("IndexError: 7"),
			unknown, unknown,
		},
		"a thread dies of a disk without a fault": {pythonThread("OSError: [Errno 5] Input/output error"), unknown, unknown},
		"a request dies while others lose their clients": {
			pythonRequest + "Traceback (most recent call last):\n" + pythonRequest + "Traceback (most recent call last):\n" +
				"Exception occurred during processing of request fromKeyError: 7\n" + pythonRefused + "\n" +
				pythonTraceback("process_request_thread", pythonRefused), unknown, unknown,
		},
		"a Python child may have died": {"ERROR:root:failed\n" + pythonTraceback("<module>", "RuntimeError: gap"), unknown, unknown},
		"a task of a Python pool dies": {
			strings.Replace(pythonTraceback("run", "kv.NotFound: k1"), "/srv/kv.py", "/lib/concurrent/futures/thread.py", 1),
			unknown, unknown,
		},
		"a Java thread dies":   {javaThread + "java.lang.IllegalStateException: gap" + javaFrames, unknown, unknown},
		"a Rust thread dies":   {rustThread("called `Option::unwrap()` on a `None` value"), unknown, unknown},
		"a Go request dies":    {"2027/01/02 03:04:05 http: panic serving 127.0.0.1:9: gap\n" + goStack + goPanicFrames, unknown, unknown},
		"a Node.js child dies": {"Error: no term" + nodeFrames + "\n" + nodeExit, unknown, unknown},
		"a Ruby thread dies": {
			"#<Thread:0x0001 kv.rb:1 run> terminated with exception (report_on_exception is true):\n" +
				"kv.rb:1:in 'cut': undefined method 'term' for nil (NoMethodError)\n", unknown, unknown,
		},
		"C++ terminates":             {"terminate called after throwing an instance of 'std::out_of_range'\n  what():  at\n", unknown, unknown},
		"dash reports a signal":      {"Segmentation fault (core dumped)\n", unknown, unknown},
		"bash reports a signal":      {"run.sh: line 3: 16060 Aborted                 ./kv\n", unknown, unknown},
		"a shell reports a kill":     {"Killed\n", unknown, unknown},
		"a supervisor sees a signal": {"WARN exited: kv (terminated by SIGSEGV; not expected)\n", unknown, unknown},
		"a worker exits with 1":      {"[ERROR] Worker (pid:7) exited with code 1\n", unknown, unknown},

		"a Python thread loses its peer": {pythonThread(pythonRefused) + pythonCause + pythonTraceback("_bootstrap_inner", "kv.PeerDown: n2"), valid, unknown},
		"Python requests lose their clients at once": {
			pythonRequest + pythonRequest + "Traceback (most recent call last):\n" +
				pythonTraceback("process_request_thread", "BrokenPipeError: [Errno 32] Broken pipe") +
				"  File \"/srv/kv.py\", line 3, in process_request_thread\n----ConnectionResetError: [Errno 104]\n", valid, unknown,
		},
		"a Java thread loses its peer": {
			javaThread + "java.io.UncheckedIOException" + javaFrames + "Caused by: java.net.SocketException: Socket closed" + javaFrames,
			valid, unknown,
		},
		"a Rust thread loses its peer":    {rustThread(`called unwrap() on Os { code: 32, kind: BrokenPipe }`), valid, unknown},
		"a Python child may have lost it": {pythonTraceback("<module>", pythonRefused), valid, unknown},

		"Python handles a bug":        {"ERROR:root:a task ended\n" + pythonTraceback("check", "KeyError: 'typo'"), valid, unknown},
		"Python logs a RuntimeError":  {pythonTraceback("check", "RuntimeError: Set changed size during iteration"), valid, unknown},
		"Python logs a StopIteration": {pythonTraceback("check", "StopIteration"), valid, unknown},
		"Java logs an illegal state":  {"java.lang.IllegalStateException: Queue full" + javaFrames, valid, unknown},
		"Python prints a bug's name":  {"result: TypeError(\"object of type 'NoneType' has no len()\")\n", valid, unknown},
		"Java handles a bug":          {"java.lang.ArrayIndexOutOfBoundsException: Index 3" + javaFrames, valid, unknown},
		"Node.js handles a bug":       {"TypeError: Cannot read properties of null" + nodeFrames + "\n", valid, unknown},
		"Go recovers from a panic":    {"recovered: no term\n" + goStack + goPanicFrames, valid, unknown},

		"Python logs a failed request":  {"ERROR:root:retrying\n" + pythonTraceback("ask", pythonRefused), valid, valid},
		"Python logs a refused request": {pythonTraceback("ask", "kv.errors.DuplicateKeyError: k1"), valid, valid},
		"Python logs a timeout":         {pythonTraceback("ask", "TimeoutError") + pythonTraceback("ask", "TimeoutError: timed out"), valid, valid},
		"Python logs a wrapped failure": {
			pythonTraceback("dial", pythonRefused) + pythonCause + pythonTraceback("ask", "RuntimeError: no answer"), valid, valid,
		},
		"Node.js logs a short answer": {"SyntaxError: Unexpected end of JSON input" + nodeFrames + "\n", valid, valid},
		"a request fails after a miss in a cache": {
			pythonTraceback("dial", "KeyError: 'n2'") + pythonContext + pythonTraceback("ask", pythonRefused), valid, valid,
		},
		"Java logs a failed request": {"java.io.IOException: status 503" + javaFrames, valid, valid},
		"Node.js logs a failed request": {
			"TypeError: fetch failed" + nodeFrames + " {\n  [cause]: Error: connect ECONNREFUSED 127.0.0.1:9\n}\n", valid, valid,
		},
		"Go dumps its goroutines":       {"slow request\n" + goStack, valid, valid},
		"a version":                     {nodeExit, valid, valid},
		"a version after a stack trace": {"Error: status 503" + nodeFrames + nodeExit, valid, valid},
		"a worker exits with 0":         {"Worker (pid:7) exited with code 0\n", valid, valid},
		"words of errors in settings": {
			"-XX:+HeapDumpOnOutOfMemoryError retry_on=[KeyError, OSError]\nassertion failures: 0\nAborted transaction 7\n", valid, valid,
		},
	} {
		t.Run(name, func(t *testing.T) {
			output := "started\n" + c.output + "going on\n"

			node := checkNodeLog(t, output, record.Record{}, nil)
			require.Equal(t, c.node, node.Status, node.Reason)
			if c.node == unknown {
				allowed := record.Record{Derived: record.Derived{Logs: cluster.LogChecks{Allow: namedPatterns(t, node.Reason, "allow")}}}
				require.Equal(t, valid, checkNodeLog(t, output, allowed, nil).Status, node.Reason)
				forbidden := record.Record{Derived: record.Derived{Logs: cluster.LogChecks{Fail: namedPatterns(t, node.Reason, "fail")}}}
				require.Equal(t, invalid, checkNodeLog(t, output, forbidden, nil).Status, node.Reason)
			}

			doubt := doubtOfProgram(t, output, nil)
			require.Equal(t, c.program == unknown, doubt != "", doubt)
			if c.program == unknown {
				require.Empty(t, doubtOfProgram(t, output, namedPatterns(t, doubt, "allow")))
			}
		})
	}
}

func TestAFaultExcusesOnlyTheErrorsThatItCauses(t *testing.T) {
	n1 := nemesis.Targets{Names: []history.NodeID{"n1"}}
	failingDisk := nemesis.Disk{Targets: n1, Trouble: cluster.DiskFailing}
	diskError := pythonThread("OSError: [Errno 5] Input/output error")

	for _, c := range []struct {
		fault nemesis.Fault
		log   string
		want  checker.Status
	}{
		{failingDisk, diskError, checker.Valid},
		{failingDisk, pythonTraceback("<module>", "ValueError: short record"), checker.Valid},
		{nemesis.Kill{Targets: n1}, "Killed\n", checker.Valid},
		{failingDisk, pythonThread("KeyError: 'term'"), checker.Unknown},
		{failingDisk, pythonThread("AssertionError"), checker.Unknown},
		{nemesis.Disk{Targets: n1, Trouble: cluster.DiskSlow}, diskError, checker.Unknown},
		{nemesis.Disk{Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}, Trouble: cluster.DiskFailing}, diskError, checker.Unknown},
		{nemesis.Clock{Targets: n1, Rate: 80}, diskError, checker.Unknown},
		{nemesis.Kill{Targets: n1}, "Segmentation fault\n", checker.Unknown},
	} {
		v := checkNodeLog(t, c.log, record.Record{}, nemesis.Schedule{{At: time.Second, For: time.Second, Fault: c.fault}})
		require.Equal(t, c.want, v.Status, "%v: %s", c.fault, c.log)
	}
}

func TestAForbiddenLineAfterAHarshFaultNamesTheLineThatAllowsIt(t *testing.T) {
	const log = "12:00:01 FATAL: cannot sync page 7\n"
	fault := nemesis.Disk{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}, Trouble: cluster.DiskFailing}
	applied := nemesis.Schedule{{At: time.Second, For: time.Second, Fault: fault}}

	test := record.Record{Derived: record.Derived{Logs: cluster.LogChecks{Fail: []string{"FATAL"}}}}
	v := checkNodeLog(t, log, test, applied)
	require.Equal(t, checker.Unknown, v.Status)
	require.Contains(t, v.Reason, "`allow: ['(?:FATAL): cannot sync page']` under logs")

	test.Logs.Allow = []string{"(?:FATAL): cannot sync page"}
	require.Equal(t, checker.Valid, checkNodeLog(t, log, test, applied).Status)
}

func TestAConnectionThatOnlySenkeiClosedMayExplainAForbiddenLine(t *testing.T) {
	test := record.Record{
		Derived: record.Derived{Logs: cluster.LogChecks{Fail: []string{"was cut"}}},
		Outcome: record.Outcome{ClosedConnections: 3},
	}
	const log = "the stream was cut\n"

	v := checkNodeLog(t, log, test, nil)
	require.Equal(t, checker.Unknown, v.Status)
	require.Contains(t, v.Reason, "closed 3 idle connections")

	for fault, want := range map[string]checker.Status{
		"pause": checker.Unknown, "kill": checker.Invalid, "terminate": checker.Invalid, "power": checker.Invalid,
		"partition": checker.Invalid, "reset": checker.Invalid, "flap, period: 200ms": checker.Invalid,
	} {
		applied, err := nemesis.ReadSchedule(strings.NewReader("- {at: 1s, for: 1s, fault: "+fault+", targets: [n1]}"), nemesis.Kinds())
		require.NoError(t, err)
		require.Equal(t, want, checkNodeLog(t, log, test, applied).Status, fault)
	}

	require.Equal(t, checker.Valid, checkNodeLog(t, "started\n", test, nil).Status)
	require.Equal(t, checker.Invalid, checkNodeLog(t, pythonThread("AssertionError"), test, nil).Status)
}

func TestAFaultExcusesNoEarlierError(t *testing.T) {
	fault := nemesis.Disk{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}, Trouble: cluster.DiskFailing}
	log := pythonThread("OSError: [Errno 5] Input/output error")

	for loggedAt, want := range map[time.Duration]checker.Status{time.Second: checker.Unknown, 3 * time.Second: checker.Valid} {
		r := recordNodeLog(t, log, record.Record{Outcome: record.Outcome{Began: time.Now()}}, nemesis.Schedule{{At: 2 * time.Second, For: time.Second, Fault: fault}})
		marker := nodelog.StartMarker(rundir.Dir(r.Dir), func() time.Duration { return loggedAt })
		marker.Stop()
		marker.Mark("n1", int64(len(log)), loggedAt)
		marker.Close()

		p, err := noCrashes(nemesis.Kinds())(r)
		require.NoError(t, err)
		h := history.History{Faults: []history.FaultInterval{{Kind: fault.Kind(), Start: 2 * time.Second}}}
		require.Equal(t, want, p.Check(t.Context(), h, checker.Limits{}).Status, loggedAt)
	}
}

func TestAnExitShowsThatAnAssertionWasNotHandled(t *testing.T) {
	var test record.Record
	test.Recovery.Exits = []cluster.ExitError{{Node: "n1", Line: "AssertionError: gap"}}
	require.Equal(t, checker.Invalid, checkNodeLog(t, pythonTraceback("<module>", "AssertionError: gap"), test, nil).Status)
}

func TestNoPartOfALogIsSkippedInSilence(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)

	for _, gap := range []string{
		"senkei: the log is too long, so lines are left out here",
		nodelog.DroppedWords + " these earlier lines",
		"dump of " + strings.Repeat("page ", 4<<20),
	} {
		v := checkNodeLog(t, "started\n"+gap+"\n", record.Record{}, nil)
		require.Equal(t, checker.Unknown, v.Status)

		allowed := record.Record{Derived: record.Derived{Logs: cluster.LogChecks{Allow: namedPatterns(t, v.Reason, "allow")}}}
		require.Equal(t, checker.Valid, checkNodeLog(t, "started\n"+gap+"\n", allowed, nil).Status)
	}

	forbidden := record.Record{Derived: record.Derived{Logs: cluster.LogChecks{Fail: []string{"corrupt"}}}}
	long := strings.Repeat("page ", 1<<19)
	require.Equal(t, checker.Valid, checkNodeLog(t, long+"\n", forbidden, nil).Status)
	require.Equal(t, checker.Invalid, checkNodeLog(t, long+"corrupt\n", forbidden, nil).Status)
}

func TestTheNamedLineKeepsThePatternsOfTheDescription(t *testing.T) {
	test := record.Record{Derived: record.Derived{Logs: cluster.LogChecks{Allow: []string{"it's fine"}}}}
	v := checkNodeLog(t, pythonThread("KeyError: 7"), test, nil)
	require.Contains(t, v.Reason, "`allow: ['it''s fine', '\\bKeyError(:|$)']` under logs")
}

func TestTheStackTracesOfAStoredProgramAreReadAgain(t *testing.T) {
	for exception, want := range map[string]checker.Status{pythonRefused: checker.Valid, "KeyError: 7": checker.Unknown} {
		r := Recorded{Dir: record.Dir(t.TempDir()), Test: record.Record{Derived: record.Derived{WorkloadProgram: true}}}
		r.Test.ProgramOutcome = record.ProgramOutcome{ProgramChecks: cluster.ProgramChecks{Warning: "1 stack trace"}, ExitedAt: 2, FinalAt: 1}
		require.NoError(t, os.WriteFile(filepath.Join(string(r.Dir), "workload.log"), []byte(pythonTraceback("ask", exception)), 0o600))

		p, err := programChecksHeld(r)
		require.NoError(t, err)
		require.Equal(t, want, p.Check(t.Context(), history.History{}, checker.Limits{}).Status)
	}
}

// recordNodeLog returns a run whose only node has written log.
func recordNodeLog(t *testing.T, log string, test record.Record, applied nemesis.Schedule) Recorded {
	dir := record.Dir(t.TempDir())
	require.NoError(t, os.MkdirAll(dir.NodeLogs(), 0o755))
	require.NoError(t, os.WriteFile(dir.Files().NodeLog("n1"), []byte(log), 0o600))
	require.NoError(t, dir.Files().WriteSchedule(applied))

	test.Nodes = []history.NodeID{"n1"}
	return Recorded{Dir: dir, Test: test}
}

// checkNodeLog returns the verdict of the checks of logs on the run of recordNodeLog.
func checkNodeLog(t *testing.T, log string, test record.Record, applied nemesis.Schedule) checker.Verdict {
	table := []RunProperty{noCrashes(nemesis.Kinds()), noForbiddenLines(nemesis.Kinds())}
	properties, err := propertiesOf(recordNodeLog(t, log, test, applied), table)
	require.NoError(t, err)

	var parts []checker.Verdict
	for _, p := range properties {
		parts = append(parts, p.Check(t.Context(), history.History{}, checker.Limits{}))
	}
	return checker.Merge("logs", parts...)
}

// doubtOfProgram returns the doubt that a workload program raises by printing output.
func doubtOfProgram(t *testing.T, output string, allow []string) string {
	allowed, err := nodelog.Compile(allow)
	require.NoError(t, err)
	tally := assertions.Tally{
		FailPattern: func(string) string { return "" }, IsAllowed: allowed.Match, Mask: strings.Clone,
	}

	reporter := tally.NewReporter(false, io.Discard)
	_, err = io.WriteString(reporter.NewStream(), output)
	require.NoError(t, err)
	reporter.Close()
	return tally.Checks().Doubt
}

// namedPatterns returns the patterns that a reason advises for a field of logs.
func namedPatterns(t *testing.T, reason, field string) []string {
	match := regexp.MustCompile(`logs: \{` + field + `: \['(.*?)'\]\}`).FindStringSubmatch(reason)
	require.NotNil(t, match, reason)
	return strings.Split(strings.ReplaceAll(match[1], "''", "'"), "', '")
}
