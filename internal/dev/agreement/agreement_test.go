//go:build linux && (amd64 || arm64) && !portable

package agreement

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/senkeitest/storetest"
)

const valid, invalid, unknown, diskFull = 0, 1, 2, 253

// A failure is a row of the table. Every command must end with its exit code, and name its cause.
type failure struct {
	name  string // see testdata/pair
	code  int
	cause string // a regular expression
}

var failures = []failure{
	{"none", valid, ""},
	{"violation", invalid, "(?i)acknowledged write|not linearizable"},
	{"never-restarts", invalid, "n2.*unknown format"},
	{"read-only", invalid, "never accepted another write"},
	{"exits-once", unknown, "n2.*an invariant is broken"},
	{"deadlocked-replica", unknown, "n2 did not report its state"},
	{"starved", unknown, "hardly served"},
	{"full-host-disk", diskFull, "disk is full|no space left"},
}

// A command is a column of the table.
type command struct {
	name, args string
	simulated  bool
}

const runFlags = "--system=pair.yaml --runtime=local --seed=1 --profile=kill-all-twice --time=8s"

var (
	liveHunt = command{"live hunt", "hunt --system=pair.yaml --runtime=local --seed=1 --nodes=2 --workload=register --budget=2m", false}
	liveRuns = []command{
		{"run", "run " + runFlags, false},
		{"storetest", "-test.run=^TestStore$ -test.v -- --results=store " + runFlags, false},
		{"matrix", "matrix --system=pair.yaml --runtime=local --nemesis=kill-all-twice --time=8s", false},
	}
	simulations = []command{
		{"sim", "sim --system=pair.yaml --profile=kill-all-twice --seeds=4-5", true},
		{"simulated hunt", "hunt --system=pair.yaml --runtime=sim --seed=1 --nodes=2 --workload=register --budget=1s", true},
		{"campaign", "campaign run campaign.yaml", true},
	}
)

const campaign = "{name: pair, simulations: [{system: pair.yaml, profile: kill-all-twice, seeds: 4-5, shards: 2}]}"

func TestEveryCommandAgreesOnEveryFailure(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	senkei := testprogram.Build(t, "senkei/cmd/senkei")
	play := func(c command, f failure) {
		t.Run(c.name+"/"+f.name, func(t *testing.T) { playCell(t, senkei, c, f) })
	}
	// Real nodes mostly wait, so their rows run at once. Simulations would take the processors from them.
	var rows sync.WaitGroup
	for _, f := range failures {
		rows.Go(func() { play(liveHunt, f) })
		rows.Go(func() {
			for _, c := range liveRuns {
				play(c, f)
			}
		})
	}
	rows.Wait()
	for _, f := range failures {
		for _, c := range simulations {
			play(c, f)
		}
	}
}

// runCell runs a command on a new project, and returns the ended process and its output.
func runCell(t *testing.T, senkei string, c command, f failure) (*exec.Cmd, []byte) {
	cmd := exec.Command(senkei, append(strings.Fields(c.args), "--junit=junit.xml")...)
	if c.name == "storetest" {
		self, err := os.Executable()
		require.NoError(t, err)
		cmd = exec.Command(self, strings.Fields(c.args)...)
	}
	source, err := filepath.Abs("../../..")
	require.NoError(t, err)
	cmd.Dir = writeProject(t, c, f)
	cmd.Env = append(cmd.Environ(), "SENKEI_SOURCE="+source)
	cmd.Env = append(cmd.Env, "TMPDIR="+mountDisk(t, c, f), "GOTMPDIR="+t.TempDir())
	out, _ := cmd.CombinedOutput()
	return cmd, out
}

// lackOfTime matches the output of a hunt whose budget was too small for this machine.
var lackOfTime = regexp.MustCompile(`exceeded\s+the\s+budget|needs\s+about\s+--budget`)

func playCell(t *testing.T, senkei string, c command, f failure) {
	cmd, out := runCell(t, senkei, c, f)

	// A hunt that finds nothing uses its whole budget, so the budgets are small. If one is too small for a busy machine,
	// the hunt must say so and stay undecided. It then gets more time, as it would from a user.
	for _, budget := range []string{"4m", "12m"} {
		isExpected := f.code == unknown && regexp.MustCompile(f.cause).Match(out)
		if cmd.ProcessState.ExitCode() != unknown || isExpected || !lackOfTime.Match(out) {
			break
		}
		t.Logf("again with a budget of %s, after:\n%s", budget, out)
		c.args += " --budget=" + budget
		cmd, out = runCell(t, senkei, c, f)
	}

	code := cmd.ProcessState.ExitCode()
	if c.name == "storetest" {
		require.Equal(t, f.code == valid, code == 0, "%s", out)
		if f.code != diskFull {
			require.Contains(t, string(out), fmt.Sprintf("exit code %d\n", f.code))
		}
	} else {
		require.Equal(t, f.code, code, "%s", out)
		junit, err := os.ReadFile(filepath.Join(cmd.Dir, "junit.xml"))
		require.NoError(t, err)
		require.Equal(t, f.code == invalid, strings.Contains(string(junit), "<failure"), "%s", junit)

		// On an overloaded machine, a hunt may leave a run undecided before it finds the violation. That run gets a case
		// of its own, behind the one with the verdict.
		verdict := string(junit)
		if c.name == liveHunt.name && f.code == invalid {
			verdict, _, _ = strings.Cut(verdict, "</testcase>")
		}
		require.Equal(t, f.code >= unknown, strings.Contains(verdict, "<error"), "%s", junit)
		if f.code != diskFull {
			requireShortVerdict(t, f.code, string(out))
		}
	}
	require.Regexp(t, f.cause, string(out))
	if f.code == invalid {
		reports, _ := exec.Command("find", cmd.Dir, "-name", "bug-report.md").Output()
		require.NotEmpty(t, reports, "%s", out)
	}
}

// linkLabel begins a line with a path or a command, which counts as one line however long it is.
var linkLabel = regexp.MustCompile(`^(Report|Reproduce|Diagnose|Signature|Result|Test a fix): `)

// requireShortVerdict requires that out ends in the verdict of the exit code, within its limit on lines of 100 columns.
func requireShortVerdict(t *testing.T, code int, out string) {
	start := strings.LastIndex(out, "\n"+[]string{"VALID", "INVALID", "UNKNOWN"}[code]+": ")
	require.GreaterOrEqual(t, start, 0, out)
	t.Log(out[start:])
	lines := 0
	for line := range strings.SplitSeq(out[start:], "\n") {
		switch {
		case strings.HasPrefix(line, "Warning: "), strings.HasPrefix(line, "Not tested: "): // on top of the limit
		case linkLabel.MatchString(line):
			lines++
		default:
			lines += (len([]rune(line)) + 99) / 100
		}
	}
	require.LessOrEqual(t, lines, []int{5, 12, 12}[code], out)
}

// TestStore is the user's test in the column "storetest". It is a process of its own, so that it can fail.
func TestStore(t *testing.T) {
	if flag.NArg() > 0 {
		t.Logf("exit code %d", storetest.RunFlags(t, nil, flag.Args()...).ExitCode)
	}
}

// writeProject returns a new folder with the store's module, its description and a campaign.
func writeProject(t *testing.T, c command, f failure) string {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/pair")))
	description, err := os.ReadFile(filepath.Join(dir, "pair.yaml"))
	require.NoError(t, err)
	marks := dir // so a node exits once in a whole hunt, and the retry passes
	if c.simulated {
		marks = "{{.Data}}"
	}
	for name, text := range map[string]string{
		"pair.yaml":     strings.NewReplacer("FAILURE", f.name, "MARKS", marks).Replace(string(description)),
		"go.mod":        "module pair\n\ngo 1.26\n",
		"campaign.yaml": campaign,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

// mountDisk returns a folder in memory for the nodes' data. On the machine's own disk, the writes of other tests can hold
// up a sync for most of a run, and the correct store then hardly serves. For the row of a full disk, the folder has room
// for the executables of c, and for little more.
func mountDisk(t *testing.T, c command, f failure) string {
	var options string
	switch {
	case f.code == diskFull && c.simulated:
		options = "size=128m"
	case f.code == diskFull:
		options = "size=48m"
	}

	dir := t.TempDir()
	err := unix.Mount("tmpfs", dir, "tmpfs", 0, options)
	switch {
	case err == nil:
		t.Cleanup(func() { require.NoError(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	case f.code == diskFull:
		t.Skipf("no small disk can be mounted here: %v", err)
	}
	return dir
}
