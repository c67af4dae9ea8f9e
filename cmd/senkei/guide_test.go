package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testlevel"
)

// codeBlocks returns the page's code blocks in the given language.
func codeBlocks(page, language string) []string {
	var all []string
	for _, part := range strings.Split(page, "```"+language+"\n")[1:] {
		block, _, _ := strings.Cut(part, "```")
		all = append(all, block)
	}
	return all
}

// savedBlock matches a code block that follows the words "as NAME:".
var savedBlock = regexp.MustCompile("(?s)as\\s`([\\w.]+)`:\n\n```\\w+\n(.*?)```")

// savedFiles returns the code blocks that the page tells its reader to save, by file name.
func savedFiles(page string) map[string]string {
	files := map[string]string{}
	for _, found := range savedBlock.FindAllStringSubmatch(page, -1) {
		files[found[1]] = found[2]
	}
	return files
}

// quotedSourceLine matches a line of main.go as "senkei why" prints it, and captures its number and its code.
var quotedSourceLine = regexp.MustCompile(`(?m)main\.go:(\d+)  \| (.*?)(?:  <- .*)?$`)

func TestGuideQuotesTheExampleStoreAsItIs(t *testing.T) {
	page, err := os.ReadFile("../../docs/guide/diagnose.md")
	require.NoError(t, err)
	source, err := os.ReadFile("../../examples/gostore/main.go")
	require.NoError(t, err)

	sourceLines := strings.Split(string(source), "\n")
	quotes := quotedSourceLine.FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, quotes)
	for _, quote := range quotes {
		number, err := strconv.Atoi(quote[1])
		require.NoError(t, err)
		require.Equal(t, quote[2], strings.TrimSpace(sourceLines[number-1]), "line %d", number)
	}

	// The fix only adds lines, so the store still has its bug if the other lines of the diff are adjacent.
	var unfixed strings.Builder
	for line := range strings.Lines(codeBlocks(string(page), "diff")[0]) {
		if unchanged, ok := strings.CutPrefix(line, " "); ok {
			unfixed.WriteString(unchanged)
		}
	}
	require.NotEmpty(t, unfixed.String())
	require.Contains(t, string(source), unfixed.String())
}

func TestGuideWorksFromAnEmptyFolder(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	needsPython(t)
	page, err := os.ReadFile("../../docs/guide/systems.md")
	require.NoError(t, err)
	sequel, err := os.ReadFile("../../docs/guide/workload-programs.md")
	require.NoError(t, err)
	page = append(page, sequel...)
	failures := []string{"linearizability: stale read", "workload: failed assertion: a stored document is read whole"}

	t.Chdir(t.TempDir())
	for name, text := range savedFiles(string(page)) {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}
	commands := strings.Split(strings.Join(codeBlocks(string(page), "sh"), ""), "\n")
	var codes []int
	for _, command := range commands {
		words := strings.Fields(command)
		switch {
		case len(words) == 0:
		case words[0] == "senkei":
			// The first command shows that the store runs in containers. Local processes start sooner.
			if len(codes) > 0 && !strings.Contains(command, "--runtime") {
				words = append(words, "--runtime=local")
			}
			code, stdout, stderr := senkei(words[1:]...)
			t.Log(command, stdout, stderr)
			codes = append(codes, code)
			if code == cli.ExitInvalid {
				require.Contains(t, stdout, "Signature: "+failures[0])
				failures = failures[1:]
			}
		default:
			out, err := exec.Command("sh", "-c", command).CombinedOutput()
			require.NoError(t, err, "%s", out)
		}
	}
	require.Equal(t, []int{0, 0, cli.ExitInvalid, 0, 0, 0, cli.ExitInvalid}, codes, "%q", commands)
}

func TestSystemCheckRejectsTimeoutAsFailure(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	needsPython(t)
	page, err := os.ReadFile("../../docs/guide/systems.md")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	files := savedFiles(string(page))
	store := files["store.yaml"]
	require.NoError(t, os.WriteFile("server.py", []byte(files["server.py"]), 0o644))

	// wrong runs "senkei system check" on a description, and compares the mistakes that it reports.
	wrong := func(file string) {
		code, stdout, stderr := senkei("system", "check", file, "--runtime", "local")
		require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
		stdout = regexp.MustCompile(`senkei_[0-9a-f]+_`).ReplaceAllString(stdout, "") // the keys' random prefix
		conclusion := regexp.MustCompile(`(?ms)^(WRONG|SUSPECT): .*`).FindString(stdout)
		require.NotEmpty(t, conclusion, stdout)
		golden.Says(t, conclusion)
	}
	hasty := strings.Replace(store, "        - {status: 200, is: ok}\n",
		"        - {status: 200, is: ok}\n        - {status: 5xx, is: fail}\n", 1)
	require.NoError(t, os.WriteFile("hasty.yaml", []byte(hasty), 0o644))
	wrong("hasty.yaml")

	wrongValue := strings.Replace(store, "value: value}", "value: .}", 1)
	require.NoError(t, os.WriteFile("value.yaml", []byte(wrongValue), 0o644))
	wrong("value.yaml")

	// A user's client that times out by itself, and reports that as a definite failure. It times out at once on the key
	// that the trial sends to a paused node, and never on the others, so a slow node cannot change its answers.
	require.NoError(t, os.WriteFile("client.py", []byte(`
import http.client, json, sys
for line in sys.stdin:
    asked = json.loads(line)
    try:
        c = http.client.HTTPConnection(asked["ports"]["client"])
        if asked["f"] == "read":
            c.request("GET", "/" + asked["key"])
        else:
            c.request("PUT", "/" + asked["key"], json.dumps({"value": asked["value"]}))
        if asked["key"].endswith("silence"):
            raise TimeoutError("timed out")
        r = c.getresponse()
        print(json.dumps({"id": asked["id"], "is": "ok", "value": json.loads(r.read()).get("value")}), flush=True)
    except OSError as e:
        print(json.dumps({"id": asked["id"], "is": "fail", "error": str(e)}), flush=True)
`), 0o644))
	described, _, _ := strings.Cut(store, "objects:\n")
	described += "program:\n  run: [python3, client.py]\n  objects: {register: [read, write]}\n"
	require.NoError(t, os.WriteFile("program.yaml", []byte(described), 0o644))
	wrong("program.yaml")

	// A compare-and-set that expects no value, but does not check that the key is absent. The store really refuses
	// it, as a faulty store would, so the check names both causes.
	careless := strings.Replace(store, "\"expect\": {{or .Expect \"null\"}}", "\"expect\": {{or .Expect \"{}\"}}", 1)
	require.NoError(t, os.WriteFile("careless.yaml", []byte(careless), 0o644))
	wrong("careless.yaml")
}
