//go:build linux && !portable

package defects

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster/docker"
	"senkei/harness/cluster/faultfs"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/workloads"
)

// commandCells is the sample of the table that runs through the senkei command, on one node and in real time.
var commandCells = []struct {
	defect            Defect
	workload, promise string
}{
	{None, "txn-append", "linearizable"},
	{KeepsNothing, "register", "eventual"},
	{Wiped, "set", "stale"},
	{ReadsStale, "register", "eventual"},
	{ReadsStale, "counter", "linearizable"},
	{Garbles, "register", "eventual"},
}

// project is a folder with the senkei command, its agent and the store's server.
type project string

func buildProject(t *testing.T) project {
	folder := t.TempDir()
	for _, pkg := range []string{"senkei/internal/dev/defects/server", "senkei/cmd/senkei", "senkei/cmd/senkei-agent"} {
		testprogram.BuildIn(t, folder, pkg)
	}
	return project(folder)
}

func (p project) write(t *testing.T, name, text string) {
	require.NoError(t, os.WriteFile(filepath.Join(string(p), name), []byte(text), 0o644))
}

// run runs senkei on a description, and returns its exit code and its output.
func (p project) run(t *testing.T, description string, w workloads.Workload, args ...string) (code int, output string) {
	p.write(t, "store.yaml", "system: store\ntimes: {recover: 2s}\n"+description+Objects(w))
	cmd := exec.Command(filepath.Join(string(p), "senkei"), append([]string{
		"run", "--system", "store.yaml", "--workload", w.Name, "--time", RunTime.String(), "--rate", "200",
		"--clients", "4", "--keys", "1", "--ops-per-key", "100",
	}, args...)...)
	cmd.Dir = string(p)
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		require.NoError(t, err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

const served = "ports: {client: 8080}\nready: [{tcp: client}]\n"

func (p project) asLocalProcess(_ *testing.T, d Defect) (description string, args []string) {
	return served + fmt.Sprintf("nodes: 1\nprocesses: {server: {binary: %q, args: ['{{.Listen \"client\"}}', %s]}}\n",
		filepath.Join(string(p), "server"), d), []string{"--runtime", "local"}
}

func (p project) asEndpoint(t *testing.T, d Defect) (description string, args []string) {
	firstRequest := sync.OnceValue(time.Now)
	server := httptest.NewServer(Handler(NewStore(d), func() time.Duration { return time.Since(firstRequest()) }))
	t.Cleanup(server.Close)
	return "endpoints: " + server.Listener.Addr().String() + "\n", nil
}

func (p project) asComposeService(t *testing.T, d Defect) (description string, args []string) {
	if err := docker.Available(t.Context()); err != nil {
		t.Skipf("needs Docker: %v", err)
	}
	p.write(t, "Dockerfile", "FROM scratch\nCOPY server /server\nENTRYPOINT [\"/server\"]\n")
	p.write(t, ".dockerignore", "*\n!server\n")
	p.write(t, "compose.yaml", fmt.Sprintf("services: {db1: {build: ., command: [':8080', %s]}}\n", d))
	return served, []string{"--compose", "compose.yaml"}
}

func TestCommand(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	p := buildProject(t)
	for _, way := range []struct {
		name  string
		start func(*testing.T, Defect) (description string, args []string)
	}{{"local", p.asLocalProcess}, {"endpoints", p.asEndpoint}, {"compose", p.asComposeService}} {
		for _, c := range commandCells {
			t.Run(fmt.Sprintf("%s/%s/%s/%s", way.name, c.defect, c.workload, c.promise), func(t *testing.T) {
				w, err := workloads.Named(c.workload)
				require.NoError(t, err)
				cells := cellsOf(t, c.defect, w)
				cell := cells[slices.IndexFunc(cells, func(cell cell) bool { return cell.name == c.promise })]
				description, args := way.start(t, c.defect)
				promised := cell.test.PromisedModel
				if cell.test.StaleReads {
					promised += ", reads: stale"
				}
				description += "promise: {consistency: " + promised + "}\n"

				code, output := p.run(t, description, w, append(args, "--nemesis", "none")...)
				if cell.breaks {
					require.Equal(t, checker.Invalid.ExitCode(), code, output)
					require.Contains(t, output, "senkei system check store.yaml")
				} else {
					require.Contains(t, []int{checker.Valid.ExitCode(), checker.Unknown.ExitCode()}, code, output)
					t.Log("exit code:", code)
				}
			})
		}
	}

	t.Run("a power cut of an unused disk does not count", func(t *testing.T) {
		if err := faultfs.Available(); err != nil {
			t.Skip(err)
		}
		description, args := p.asLocalProcess(t, None)
		p.write(t, "power.yaml", "[{at: 1s, for: 500ms, fault: power, targets: all}]")
		code, output := p.run(t, description+"promise: {consistency: linearizable, crash: keeps-nothing}\n",
			workloads.Register(), append(args, "--schedule", "power.yaml")...)
		require.Equal(t, checker.Unknown.ExitCode(), code, output)
		require.Contains(t, output, "never wrote")
		require.Contains(t, output, "keep its data in {{.Data}}")
	})
}
