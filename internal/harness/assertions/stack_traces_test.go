package assertions

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// traceback returns what Python prints for an exception that came as far out as the given function.
func traceback(function, exception string) string {
	return "Traceback (most recent call last):\n  File \"<string>\", line 3, in " + function + "\n    get()\n    ^^^^^\n" +
		"  File \"<string>\", line 9, in get\n" + exception + "\n"
}

const (
	pythonCause = "\nThe above exception was the direct cause of the following exception:\n\n"
	javaTrace   = "java.io.IOException: boom\n\tat Load.get(Load.java:7)\nCaused by: java.net.ConnectException\n" +
		"\tat Load.dial(Load.java:9)\n\t... 1 more\n"
	nodeTrace = "Error: boom\n    at get (/load.js:7:3)\n    at /load.js:9:1 {\n  code: 'ECONNREFUSED'\n}\n"
	goFrames  = "main.get()\n\t/load.go:7 +0x1d\n"
)

func TestAHandledExceptionIsAWarningAndADeathIsADoubt(t *testing.T) {
	inFunction := traceback("ask", "OSError: boom")

	for _, text := range []string{
		inFunction,
		"ERROR:root:boom\n" + inFunction,
		"ERROR:root:failed\n" + traceback("<module>", "OSError: boom"),
		traceback("dial", "OSError: boom") + pythonCause + traceback("ask", "URLError: boom"),
		"Process 7 failed:\n" + inFunction,
		javaTrace,
		nodeTrace,
		"recovered: boom\ngoroutine 7 [running]:\nmain.work.func1()\n\t/load.go:3 +0x1d\n" + goFrames,
		"panic: boom\n\ngoroutine 7 [running]:\nruntime/debug.Stack()\n\t/stack.go:26 +0x5e\n" + goFrames,
	} {
		checks := checksOfOutput(t, text+"going on\n"+text)
		require.Empty(t, checks.Doubt, text)
		require.Regexp(t, `printed 2 stack traces.*logs\.allow.*boom`, checks.Warning, text)

		require.Zero(t, checksOfOutput(t, strings.Replace(text, "boom", "harmless", 1)), text)
		require.NotEmpty(t, checksOfOutput(t, text+"harmless\n").Warning, "a later line is no part of %s", text)
	}

	for _, text := range []string{
		"Exception in thread Thread-1 (work):\n" + inFunction,
		"Exception ignored in thread started by: <function work at 0x7f>\n" + inFunction,
		"Exception ignored in atexit callback: <function check at 0x7f>\n" + inFunction,
		"WARNING:root:starting\n" + traceback("<module>", "KeyError: boom"),
		"Process reader:\n" + traceback("_bootstrap", "KeyError: boom"),
		"ERROR:asyncio:Task exception was never retrieved\nfuture: <Task finished>\n" + inFunction,
		"Exception in callback work() at load.py:2\nhandle: <Handle work()>\n" + inFunction,
		traceback("<module>", "KeyError: boom"),
		traceback("_run_module_as_main", "KeyError: boom"),
		inFunction + pythonCause + traceback("<module>", "KeyError: boom"),
		"  + Exception Group Traceback (most recent call last):\n  |   File \"<string>\", line 4, in <module>\n" +
			"  | ExceptionGroup: boom (1 sub-exception)\n",
		`Exception in thread "Thread-0" ` + javaTrace,
		nodeTrace + "\nNode.js v20.1.0\n",
		"panic: boom\n[signal SIGSEGV]\n\ngoroutine 1 [running]:\n" + goFrames,
		"fatal error: boom\n\ngoroutine 1 [chan receive]:\n" + goFrames,
		"thread '<unnamed>' (61) panicked at load.rs:1:89:\nboom\n",
	} {
		text = strings.ReplaceAll(text, "boom", "harmless") + "going on\n" + inFunction
		require.Contains(t, checksOfOutput(t, text).Doubt, "crashed", text)
	}
}

func TestAScriptShowsWhetherItsTopLevelCaughtAnException(t *testing.T) {
	const tried = "while True:\n    try:\n        if ready:\n\n            get()\n# comment\n"

	for _, c := range []struct {
		script, exception string
		isCaught          bool
	}{
		{tried + "    except OSError:\n        traceback.print_exc()\nraise SystemExit\n", "ConnectionResetError", true},
		{tried + "    except OSError:\n        traceback.print_exc()\n", "TypeError", false},
		{tried + "    except OSError:\n        raise\n    except (KeyError, TypeError):\n        log()\n", "TypeError", true},
		{tried + "    except Exception:\n        log()\n", "TypeError", true},
		{tried + "    except Exception:\n        log()\n        raise\n", "TypeError", false},
		{tried + "    finally:\n        close()\n", "OSError", false},
		{tried + "    except KeyboardInterrupt:\n        pass\n", "ConnectionResetError", false},
		{tried + "    except TimeoutError as e:\n        pass\n", "json.decoder.JSONDecodeError", false},
		{tried + "    except ValueError as e:\n        log()\n", "json.decoder.JSONDecodeError", true},
		{tried + "    except (\n        OSError,\n        LookupError,\n    ):\n        log()\n", "KeyError", true},
		{tried + "    except store.Error:\n        log()\n", "store.errors.NoLeader", true},
		{tried + "    except OSError:\n        log()\n        sys.exit(1)\n", "OSError", false},
		{"try: get()\nexcept: log()\n", "KeyError", true},
		{"try:\n    put()\nexcept OSError:\n    get()\n", "OSError", false},
		{"try:\n    put()\nexcept OSError:\n    log()\nget()\n", "OSError", false},
	} {
		path := filepath.Join(t.TempDir(), "load.py")
		require.NoError(t, os.WriteFile(path, []byte(c.script), 0o644))
		above, _, _ := strings.Cut(c.script, "get()")

		checks := checksOfOutput(t, fmt.Sprintf("Traceback (most recent call last):\n  File \"%s\", line %d, in <module>\n%s: x\n",
			path, strings.Count(above, "\n")+1, c.exception))
		require.Equal(t, c.isCaught, checks.Doubt == "", c.script)
		require.Equal(t, c.isCaught, checks.Warning != "", c.script)
	}
}

func TestALogRecordSettlesWhetherAHandlerRaisedAgain(t *testing.T) {
	path := filepath.Join(t.TempDir(), "load.py")
	script := "try:\n    get()\nexcept OSError:\n    if last:\n        raise\n    logging.exception('again')\n"
	require.NoError(t, os.WriteFile(path, []byte(script), 0o644))
	trace := fmt.Sprintf("Traceback (most recent call last):\n  File \"%s\", line 2, in <module>\nOSError: boom\n", path)

	require.Empty(t, checksOfOutput(t, "ERROR:root:again\n"+trace).Doubt)
	require.Zero(t, checksOfOutput(t, strings.Replace(trace, "boom", "harmless", 1)))
	require.NotEmpty(t, checksOfOutput(t, "ERROR:root:again\n"+trace+trace).Doubt)
}
