package python

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/sim/nodesweep"
	"senkei/internal/sim/simulation"
	"senkei/machine/program"
	"senkei/workloads"
)

// interpreter finds the Python executable once. On the PATH there may be a wrapper script, such as pyenv's, which
// costs more than the interpreter itself, and these tests start hundreds of nodes.
var interpreter = sync.OnceValues(func() (string, error) {
	path, err := exec.Command("python3", "-c", "import sys; print(sys.executable)").Output()
	return strings.TrimSpace(string(path)), err
})

// try runs a Python node on some seeds of a profile.
func try(t *testing.T, file, profile string, nodes int, seeds uint64) (simulation.Counts, *nodesweep.Failure) {
	return run(t, pythonCommand(t, file), profile, nodes, seeds)
}

func pythonCommand(t *testing.T, file string) string {
	testlevel.Slow(t, testlevel.Python)
	python, err := interpreter()
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip("python3 is not installed")
	}
	require.NoError(t, err)
	return `"` + python + `" -S "` + file + `"`
}

func run(t *testing.T, command, profile string, nodes int, seeds uint64) (simulation.Counts, *nodesweep.Failure) {
	return newSweep(t, command, profile, nodes, 2, seeds+1).Run(t.Context())
}

// newSweep returns what "senkei sim --node command --profile profile --nodes nodes --seeds first-last" runs.
func newSweep(t *testing.T, command, profile string, nodes int, first, last uint64) *nodesweep.Sweep {
	host, err := program.New(command)
	require.NoError(t, err)
	t.Cleanup(host.Close)
	p, err := simulation.FindProfile(profile)
	require.NoError(t, err)
	return &nodesweep.Sweep{
		Options: simulation.Options{Node: host.Node}, Workload: workloads.Register(),
		Profiles: []simulation.Profile{p.ForOwn(nodes)}, First: first, Last: last,
		Jobs: 1, // a second job would only run seeds beyond the first failure
	}
}

func TestRaftPassesAllStages(t *testing.T) {
	for _, stage := range simulation.Stages() {
		t.Run(stage.Name, func(t *testing.T) {
			all := newSweep(t, pythonCommand(t, "raft.py"), stage.Name, 0, 2, 4)
			counts, failed := all.Run(t.Context())
			if failed != nil {
				t.Fatalf("seed %d: %s", failed.Seed, failed.Text())
			}
			require.NotZero(t, counts.Leaders)
			require.Empty(t, all.Unchecked())
			require.Equal(t, stage.Name == "elect", counts.OK == 0)
		})
	}
}

func TestMistakesAreFoundInTheirStageByTheNameOfTheRule(t *testing.T) {
	source, err := os.ReadFile("raft.py")
	require.NoError(t, err)
	for _, c := range []struct{ stage, right, wrong, class, says string }{
		{"elect", "self.vote in (None, candidate) and complete",
			"complete", "elected by a majority", "given in its own term (§5.2)"},
		{"elect", "self.enter(self.term + 1, self.id)", "return", "liveness", "no node says that it leads"},
		{"restart", `{"term": term, "vote": vote})`, `{"term": term})`, "durable before sent", "its vote"},
		{"change-members", "return self.changed <= self.commit and self.term_of(self.commit) == self.term",
			"return True", "one change at a time", "had committed no entry of that term"},
		{"write", `complete = (m["last_term"], m["last"]) >= mine`,
			"complete = True", "leader completeness", "who leads a term holds every entry"},
	} {
		t.Run(c.stage+" "+c.class, func(t *testing.T) {
			at := strings.LastIndex(string(source), c.right)
			require.Positive(t, at, c.right)
			file := filepath.Join(t.TempDir(), "raft.py")
			wrong := string(source[:at]) + c.wrong + string(source[at+len(c.right):])
			require.NoError(t, os.WriteFile(file, []byte(wrong), 0o644))
			_, failed := try(t, file, c.stage, 0, 20)
			require.NotNil(t, failed, c.right)
			require.Equal(t, c.class, failed.Class(), failed.Text())
			require.Contains(t, failed.Text(), c.says)
		})
	}
}

func TestTheFirstNodeOfThePageServesAloneAndNotInCompany(t *testing.T) {
	source, err := os.ReadFile("first.py")
	require.NoError(t, err)
	page, err := os.ReadFile("../../docs/raft/simulate-node.md")
	require.NoError(t, err)
	require.Contains(t, string(page), "```python\n"+string(source)+"```\n")
	counts, failed := try(t, "first.py", "restart", 1, 3)
	require.Nil(t, failed)
	require.NotZero(t, counts.OK)
	_, failed = try(t, "first.py", "restart", 2, 20)
	require.NotNil(t, failed)
	require.Equal(t, simulation.ClassLinearizability, failed.Class(), failed.Text())
}

func TestTheTemplatesOfTheCourseFailTheFirstStage(t *testing.T) {
	const folder = "../../docs/course/raft/"
	for language, first := range map[string]func(t *testing.T) *nodesweep.Failure{
		"python": func(t *testing.T) *nodesweep.Failure {
			_, failed := try(t, folder+"raft.py", "elect", 0, 1)
			return failed
		},
		"go": func(t *testing.T) *nodesweep.Failure {
			built := filepath.Join(t.TempDir(), "raft")
			output, err := exec.Command("go", "build", "-o", built, folder+"raft.go").CombinedOutput()
			require.NoError(t, err, string(output))
			_, failed := run(t, `"`+built+`"`, "elect", 0, 1)
			return failed
		},
	} {
		t.Run(language, func(t *testing.T) {
			failed := first(t)
			require.NotNil(t, failed)
			require.Contains(t, failed.Text(), "no node says that it leads")
		})
	}
}

func TestTheTemplatesOfTheCourseReportEverythingFromTheStart(t *testing.T) {
	testlevel.Slow(t, testlevel.Python)
	const folder = "../../docs/course/raft/"
	const start = `{"event":"start","id":"n1","members":["n1","n2"],"seed":1,"now":0,"disk":{}}` + "\n"
	for _, command := range [][]string{{"python3", folder + "raft.py"}, {"go", "run", folder + "raft.go"}} {
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Stdin = strings.NewReader(start)
		answer, err := cmd.Output()
		if errors.Is(err, exec.ErrNotFound) {
			continue
		}
		require.NoError(t, err)
		for _, field := range []string{"term", "vote", "leader", "log", "commit", "members"} {
			require.Contains(t, string(answer), `"`+field+`":`, command[0])
		}
	}
}
