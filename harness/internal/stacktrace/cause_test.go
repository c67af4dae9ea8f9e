package stacktrace

import (
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	pythonReset   = "ConnectionResetError: [Errno 104] Connection reset by peer"
	pythonCause   = "\nThe above exception was the direct cause of the following exception:\n\n"
	pythonContext = "\nDuring handling of the above exception, another exception occurred:\n\n"
)

func pythonTraceback(exception string) string {
	return "Traceback (most recent call last):\n  File \"kv.py\", line 3, in _bootstrap_inner\n" + exception + "\n"
}

func pythonThread(exception string) string {
	return "Exception in thread Thread-1 (work):\n" + pythonTraceback(exception)
}

func javaThread(exception string) string {
	return `Exception in thread "apply" ` + exception + "\n\tat kv.Log.cut(Log.java:7)\n"
}

func nodeProcess(exception, properties string) string {
	return exception + "\n    at cut (/srv/kv.js:7:3)" + properties + "\n\nNode.js v22.1.0\n"
}

func rustThread(message string) string {
	return "thread 'apply' panicked at src/log.rs:8:9:\n" + message + "\n"
}

func goRequest(message string) string { return "http: panic serving 127.0.0.1:9: " + message + "\n" }

func rubyThread(message string) string {
	return "#<Thread:0x01 kv.rb:1 run> terminated with exception (report_on_exception is true):\nkv.rb:1:in 'cut': " + message + "\n"
}

func cppProcess(exception, message string) string {
	return "terminate called after throwing an instance of '" + exception + "'\n  what():  " + message + "\n"
}

// causeOfDeath returns the cause of the only death in output.
func causeOfDeath(t *testing.T, output string) Cause {
	reports := reportsOf(output)
	require.Len(t, reports, 1, output)
	require.True(t, reports[0].Died(), output)
	return reports[0].Cause
}

func TestATypeOrAnErrnoShowsANetworkError(t *testing.T) {
	for _, output := range []string{
		pythonThread(pythonReset),
		pythonThread("TimeoutError: timed out"),
		pythonThread("TimeoutError: [Errno 110] Connection timed out"),
		pythonThread("OSError: [Errno 113] Connect call failed ('127.0.0.1', 9)"),
		pythonThread("http.client.RemoteDisconnected: Remote end closed connection without response"),
		pythonThread("httpx.ConnectError: All connection attempts failed"),
		pythonThread("grpc._channel._InactiveRpcError: <_InactiveRpcError of RPC that terminated with:\n\tstatus = StatusCode.UNAVAILABLE"),
		pythonThread(pythonReset) + pythonContext + pythonTraceback("urllib.error.URLError: <urlopen error [Errno 104]>"),
		pythonThread(pythonReset) + pythonContext + pythonTraceback("requests.exceptions.ConnectionError: aborted"),
		pythonThread(pythonReset) + pythonCause + pythonTraceback("kv.PeerDown: n2"),
		pythonThread(pythonReset) + pythonCause + pythonTraceback("RuntimeError: n2 is down"),

		javaThread("java.net.ConnectException: Connection refused"),
		javaThread("java.io.IOException: Connection reset by peer"),
		javaThread("io.grpc.StatusRuntimeException: UNAVAILABLE: io exception"),
		javaThread("java.lang.IllegalStateException: n2 is down") + "Caused by: java.net.SocketException: Connection reset\n",

		nodeProcess("Error: connect ECONNREFUSED 127.0.0.1:9", ""),
		nodeProcess("Error: aborted", " {\n  code: 'ECONNRESET'\n}"),
		nodeProcess("TypeError: fetch failed", ""),

		rustThread(`called unwrap() on Os { code: 111, kind: ConnectionRefused, message: "Connection refused" }`),
		rustThread("cannot reach n2: Connection reset by peer (os error 104)"),
		goRequest("forward: dial tcp 127.0.0.1:9: connect: connection refused"),
		goRequest("read tcp 127.0.0.1:8->127.0.0.1:9: i/o timeout"),
		rubyThread("Connection refused - connect(2) (Errno::ECONNREFUSED)"),
		cppProcess("std::system_error", "connect: Connection refused"),
	} {
		require.Equal(t, Network, causeOfDeath(t, output), output)
	}
}

func TestWordsOfTheNetworkExcuseNoDeath(t *testing.T) {
	for _, output := range []string{
		pythonThread("LeaseTimeoutError: timed out"),
		pythonThread("ConnectionTableError: n2 twice"),
		pythonThread("kv.ConnectionError: n2 twice"),
		pythonThread("TimeoutError"),
		pythonThread("http.client.CannotSendRequest: Request-sent"),
		pythonThread("kv.Gap: no entry 7 after " + pythonReset),
		pythonThread(pythonReset) + pythonContext + pythonTraceback("kv.Gap: 7"),
		pythonThread(pythonReset) + pythonCause + pythonTraceback("kv.PeerDown") + pythonContext + pythonTraceback("kv.Gap: 7"),
		pythonThread(pythonReset) + pythonCause + pythonTraceback("KeyError: 7"),

		javaThread("java.lang.IllegalStateException: two leaders: Connection reset by peer"),
		javaThread("java.io.IOException: log torn after broken pipe"),
		nodeProcess("Error: vote lost after ECONNRESET", ""),
		rustThread("vote lost: connection refused"),
		goRequest("vote lost after connection reset by peer"),
		goRequest("dial: connection refused, and the vote is lost"),
		rubyThread("vote lost: Connection refused (Kv::Gap)"),
		cppProcess("std::logic_error", "vote lost: Connection refused"),
	} {
		require.NotEqual(t, Network, causeOfDeath(t, output), output)
	}
}

func TestAnExceptionThatReachesTheWebServerHasEndedItsHandler(t *testing.T) {
	caughtIn := func(file, function string) string {
		return "Error handling request\nTraceback (most recent call last):\n  File \"" + file + "\", line 3, in " + function + "\n"
	}

	for file, function := range map[string]string{
		"flask/app.py": "wsgi_app", "django/core/handlers/exception.py": "inner", "aiohttp/web_protocol.py": "_handle_request",
		"uvicorn/protocols/http/h11_impl.py": "run_asgi", "tornado/web.py": "_execute", "gunicorn/workers/sync.py": "handle",
	} {
		traceback := caughtIn("/usr/lib/python3/dist-packages/"+file, function)
		require.Equal(t, Bug, causeOfDeath(t, traceback+"KeyError: 'k1'\n"), file)
		require.Equal(t, Network, causeOfDeath(t, traceback+pythonReset+"\n"), file)
	}

	// The store's own code has caught these, or has registered a handler for them.
	for file, function := range map[string]string{"kv.py": "handle", "flask/app.py": "full_dispatch_request"} {
		require.False(t, reportsOf(caughtIn(file, function) + "KeyError: 'k1'\n")[0].Died(), file)
	}
}

func TestADiskErrorDoesNotExcuseItsHandler(t *testing.T) {
	failed := pythonThread("OSError: [Errno 5] Input/output error")
	require.Equal(t, Other, causeOfDeath(t, failed+pythonContext+pythonTraceback("kv.Gap: 7")))
	require.Equal(t, Resource, causeOfDeath(t, failed+pythonCause+pythonTraceback("kv.DiskFailed")))
}

func TestInvalidJSONIsABugOnlyIfNobodyHandlesIt(t *testing.T) {
	const exception = "SyntaxError: Unexpected end of JSON input"
	require.Equal(t, Bug, causeOfDeath(t, nodeProcess(exception, "")))
	require.Equal(t, Other, reportsOf(exception + "\n    at ask (/srv/kv.js:7:3)\n")[0].Cause)
}

func TestAnAbortWithACauseStaysAnAbort(t *testing.T) {
	for _, cause := range []string{"read: connection refused", "java.net.ConnectException", "KeyError: 7", "AssertionError"} {
		reports := reportsOf("panic: gap\nCaused by: " + cause + "\n")
		require.Len(t, reports, 1, cause)
		require.True(t, reports[0].IsAbort, cause)
		require.Equal(t, "panic: gap", reports[0].Line)
	}
}
