package cijobs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
)

const scenariosHeading = "Keep each bug as a test"

// garbles makes a node store a value that nobody wrote, so that every try fails in the same way.
var garbles = defect{"copies.go", `c\.Key = key`, `c.Key, c.Value = key, "-1"`}

func TestABugOnRealNodesBecomesAStepOfTheJob(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	if _, err := exec.LookPath("make"); err != nil || runtime.GOOS == "windows" {
		t.Skip("the steps need make and a Unix shell")
	}
	commands := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section(t, "guide/ci.md", scenariosHeading), -1)
	require.Len(t, commands, 2)
	beforeFix, afterFix := commands[0][1], commands[1][1]
	var steps []struct{ Run string }
	require.NoError(t, yaml.Unmarshal([]byte(yamlBlock(t, "guide/ci.md", scenariosHeading)), &steps))

	bin := t.TempDir()
	require.NoError(t, os.Symlink(testprogram.Build(t, "senkei/cmd/senkei"), filepath.Join(bin, "senkei")))
	r := newRunner(t, bin, garbles)
	r.env["PATH"] = bin + ":" + r.env["PATH"]
	broken := readFile(t, r.workspace, garbles.file)
	edit := func(source string) {
		require.NoError(t, os.WriteFile(filepath.Join(r.workspace, garbles.file), []byte(source), 0o644))
	}

	// The steps make over fifty tries. So a short run stands in for that of a hunt, and it has no restart, after which
	// Senkei would watch the node for seconds.
	require.False(t, r.shell("make; senkei run store.yaml --runtime local --nodes 1 --rate 300 --time 200ms --nemesis none "+
		"--results senkei-runs"))
	failed, err := filepath.EvalSymlinks(filepath.Join(r.workspace, "senkei-runs/latest"))
	require.NoError(t, err)
	r.env["RUN"] = failed

	require.False(t, r.shell(beforeFix), "this build has the failure")
	edit(readFile(t, r.senkei, "docs/extending/quorum", garbles.file))
	require.True(t, r.shell(afterFix))

	// The job has only the saved file.
	require.True(t, r.shell("rm -r senkei-runs; mkdir senkei-runs"))
	require.True(t, r.shell(steps[0].Run))
	require.Contains(t, readFile(t, r.workspace, "senkei-runs/replay.xml"), `tests="1" failures="0" errors="0"`)

	edit(broken)
	require.False(t, r.shell("make\n"+steps[0].Run))
	require.Contains(t, readFile(t, r.workspace, "senkei-runs/replay.xml"), `tests="1" failures="1" errors="0"`)
}
