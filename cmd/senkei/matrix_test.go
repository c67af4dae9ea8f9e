package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/dev/golden"
)

func TestMatrixSkipsUnsupportedCellsAndResumes(t *testing.T) {
	binary := builtSenkei(t)
	file := filepath.Join(t.TempDir(), "small.yaml")
	require.NoError(t,
		os.WriteFile(file,
			[]byte("systems: [node]\nworkloads: [register]\nfaults: [none, kill, replace]\nruntimes: [local, "+
				"sim]\ntime: 2s\n"), 0o600))
	junit := filepath.Join(t.TempDir(), "junit.xml")
	command := func() *exec.Cmd {
		return exec.Command(binary, "matrix", file, "--results", t.TempDir(), "--argument=--nodes=3", "--junit", junit)
	}
	cmd := command()
	store := cmd.Args[4]
	out, err := cmd.CombinedOutput()
	text := string(out)
	code := cmd.ProcessState.ExitCode()
	require.Contains(t, []int{0, cli.ExitUnknown}, code, "%v: %s", err, text) // two seconds may be too short for a fault
	// The verdicts of the other keys depend on how much time they got.
	_, refused, _ := strings.Cut(text, "[5/6] ")
	refused, _, _ = strings.Cut(refused, "[6/6] ")
	golden.Says(t, refused)
	require.FileExists(t, junit)

	again := command()
	again.Args[4] = store
	out, _ = again.CombinedOutput()
	require.Positive(t, strings.Count(string(out), "run before"), "%s", out)
	require.Equal(t, code, again.ProcessState.ExitCode())
}

func TestMatrixRejectsUnknownNamesUpFront(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("m.yaml", []byte("systems: [node]\nworkload: register\n"), 0o600))
	s := newTranscript(t)
	for _, args := range [][]string{
		{"--system", "oracle", "--seeds", "1"}, {"--nemesis", "none", "--nemesis", "fire"}, {"--seeds", "9-3"}, {"m.yaml"}, {"none.yaml"}, {"--junit", "m.yaml"},
	} {
		s.senkei(cli.ExitUsage, append([]string{"matrix"}, args...)...)
	}
	require.NoDirExists(t, "store")
}

func TestMatrixRunsAgainIfTheStoresScriptChanged(t *testing.T) {
	binary, dir := builtSenkei(t), t.TempDir()
	needsPython(t)
	const description = `{system: script, promise: {consistency: linearizable}, nodes: 1, ports: {http: 0},
processes: {server: {binary: python3, args: ["{{.Folder}}/server.py", '{{.Port "http"}}']}}, ready: [{tcp: http}],
objects: {register: {read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: .}]},
write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}}}}`
	const server = `import sys
from http.server import *
held = {}
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(held.get(self.path, b"null"))
    def do_PUT(self):
        held[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()
HTTPServer.request_queue_size = 100
HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "store.yaml"), []byte(description), 0o600))
	runWith := func(script string) (code int, output string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "server.py"), []byte(script), 0o600))
		cmd := exec.Command(binary, "matrix", "--system", "store.yaml", "--runtime", "local", "--nemesis", "none",
			"--time", "1s")
		cmd.Dir = dir
		out, _ := cmd.CombinedOutput()
		return cmd.ProcessState.ExitCode(), string(out)
	}
	code, output := runWith(server)
	require.Contains(t, []int{0, cli.ExitUnknown}, code, output) // a second may be too short to prove anything
	_, output = runWith(server)
	require.Contains(t, output, "run before")

	code, output = runWith("raise SystemExit(3)")
	require.NotContains(t, output, "run before")
	require.Equal(t, cli.ExitFailed, code, output)
}
