package recording

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/base/checkout"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
)

const descriptionFormat = `system: %s
promise: {consistency: linearizable}
ports: {http: 0}
processes: {kv: {package: ., args: ['{{.Listen "http"}}']}}
ready: [{tcp: http}]
objects:
  register:
    read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]}
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
`

// tree makes a folder with the checkouts "old" and "new" of one store, the checkout "unbuilt" without its executable,
// another store, and an empty folder. It returns a function that gives the absolute form of a path in that folder.
func tree(t *testing.T) func(string) string {
	root, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	in := func(path string) string { return filepath.Join(root, path) }
	write := func(path, text string) {
		require.NoError(t, os.MkdirAll(filepath.Dir(in(path)), 0o755))
		require.NoError(t, os.WriteFile(in(path), []byte(text), 0o644))
	}
	for folder, store := range map[string]string{"old": "kv", "new": "kv", "unbuilt": "kv", "other": "queue"} {
		write(folder+"/.git", "")
		write(folder+"/test/system.yaml", fmt.Sprintf(descriptionFormat, store))
	}
	for _, path := range []string{"old/bin/kv", "new/bin/kv", "other/bin/kv", "usr/bin/kv", "new/node.py", "empty/.git"} {
		write(path, "")
	}
	_, err = systems.Find(in("old/test/system.yaml"))
	require.NoError(t, err)
	return in
}

func saveRun(t *testing.T, dir string, test harness.Test) string {
	require.NoError(t, os.MkdirAll(dir, 0o755))
	test.Name = "kv-register"
	require.NoError(t, harness.Dir(dir).WriteTest(record.Record{Test: test}))
	return dir
}

func TestARunFindsItsStoreInTheCurrentCheckout(t *testing.T) {
	in := tree(t)
	recordings := map[string]harness.Test{
		"relative": {
			System: "test/system.yaml", Binaries: []string{"kv=bin/kv"}, Provenance: record.Provenance{WorkDir: in("old")},
		},
		"absolute": {
			System: in("old/test/system.yaml"), Binaries: []string{"kv=" + in("old/bin/kv")}, Provenance: record.Provenance{WorkDir: in("old")},
		},
		"subfolder": {
			System: "system.yaml", Binaries: []string{"kv=../bin/kv"}, Provenance: record.Provenance{WorkDir: in("old/test")},
		},
		"gone": {
			System: in("ci/test/system.yaml"), Binaries: []string{"kv=bin/kv"}, Provenance: record.Provenance{WorkDir: in("ci")},
		},
		"old relative": {System: "test/system.yaml", Binaries: []string{"kv=bin/kv"}},
		"old absolute": {System: in("old/test/system.yaml"), Binaries: []string{"kv=" + in("old/bin/kv")}},
	}
	for _, c := range []struct {
		workDir, run, want string
		warns              bool
	}{
		{"new", "new", "new", false},
		{"new", "old", "new", false},
		{"new", "empty", "new", false},
		{"new/bin", "old", "new", false},
		{"new/test", "old", "new", false},
		{"old", "new", "old", false},
		{".", "new", "new", false},
		{"empty", "new", "new", true},
		{"other", "new", "new", true},
	} {
		t.Chdir(in(c.workDir))
		for name, test := range recordings {
			r, err := Open(saveRun(t, in(c.run+"/store/run"), test), runsetup.Options{})
			require.NoError(t, err, "%s %v", name, c)
			require.Equal(t, in(c.want+"/test/system.yaml"), checkout.Absolute(r.Setup.System), "%s %v", name, c)
			require.Equal(t, in(c.want+"/bin/kv"), checkout.Absolute(strings.TrimPrefix(r.Setup.Binaries[0], "kv=")), "%s %v", name, c)
			require.Equal(t, c.warns, r.Warning != "", "%s %v", name, c)
		}
	}
}

func TestAMissingFileNamesItsFlag(t *testing.T) {
	in := tree(t)
	run := saveRun(t, in("empty/run"), harness.Test{
		System: "test/system.yaml", Binaries: []string{"kv=bin/kv"}, Provenance: record.Provenance{WorkDir: in("ci")},
	})
	given := runsetup.Options{Test: harness.Test{System: in("new/test/system.yaml"), Binaries: []string{"kv=" + in("usr/bin/kv")}}}
	for workDir, flag := range map[string]string{"empty": "--system", "other": "--system", "unbuilt": "--binary kv="} {
		t.Chdir(in(workDir))
		_, err := Open(run, runsetup.Options{})
		require.ErrorContains(t, err, flag)
		r, err := Open(run, given)
		require.NoError(t, err)
		require.Equal(t, given.Test, r.Setup.Test)
	}
}

func TestComposeFilesComeFromTheCurrentCheckout(t *testing.T) {
	in := tree(t)
	for _, path := range []string{"old/compose.yaml", "old/test/ci.yaml", "new/compose.yaml", "new/test/ci.yaml"} {
		require.NoError(t, os.WriteFile(in(path), nil, 0o644))
	}
	test := harness.Test{
		System: "etcd", Compose: []string{in("old/compose.yaml"), "test/ci.yaml"}, Provenance: record.Provenance{WorkDir: in("old")},
	}
	t.Chdir(in("new/bin"))
	r, err := Open(saveRun(t, in("old/store/run"), test), runsetup.Options{})
	require.NoError(t, err)
	require.Equal(t, in("new/compose.yaml"), checkout.Absolute(r.Setup.Compose[0]))
	require.Equal(t, in("new/test/ci.yaml"), checkout.Absolute(r.Setup.Compose[1]))
}

func TestAnInstalledProgramStaysWhereItIs(t *testing.T) {
	in := tree(t)
	t.Chdir(in("new"))
	for _, system := range []string{"etcd", "test/system.yaml"} {
		test := harness.Test{
			System: system, Binaries: []string{"kv=" + in("usr/bin/kv")}, Provenance: record.Provenance{WorkDir: in("old")},
		}
		r, err := Open(saveRun(t, "run", test), runsetup.Options{})
		require.NoError(t, err)
		require.Equal(t, test.Binaries, r.Setup.Binaries)
	}
}

func TestAPlanFindsTheProgramOfItsNodes(t *testing.T) {
	in := tree(t)
	t.Chdir(in("empty"))
	r := Recording{Dir: harness.Dir(in("new/store/run"))}
	command, err := r.NodeCommand("python3 node.py --loss 0.5")
	require.NoError(t, err)
	require.Equal(t, `python3 "`+in("new/node.py")+`" --loss 0.5`, command)
	_, err = r.NodeCommand("python3 gone.py")
	require.ErrorContains(t, err, "--node")
}

func TestAProgramMovesWithoutASharedDescription(t *testing.T) {
	in := tree(t)
	t.Chdir(in("other"))
	test := harness.Test{
		System: in("unbuilt/test/system.yaml"), Binaries: []string{"kv=bin/kv"}, Provenance: record.Provenance{WorkDir: in("old")},
	}
	r, err := Open(saveRun(t, "run", test), runsetup.Options{})
	require.NoError(t, err)
	require.Equal(t, test.System, r.Setup.System)
	require.Equal(t, []string{"kv=" + filepath.FromSlash("./bin/kv")}, r.Setup.Binaries)
}

func TestAReplayTakesTheTimeToRecoverFromThePresentDescription(t *testing.T) {
	recorded := harness.Test{Recover: harness.Duration(time.Second)}
	for times, want := range map[string]time.Duration{"": time.Second, "times: {recover: 3m}": 3 * time.Minute} {
		path := filepath.Join(t.TempDir(), "system.yaml")
		require.NoError(t, os.WriteFile(path, []byte(fmt.Sprintf(descriptionFormat, "kv")+times), 0o644))
		sys, err := systems.Find(path)
		require.NoError(t, err)
		require.Equal(t, harness.Duration(want), timeToRecover(recorded, sys))
	}
}

func TestVariablesMayNotWeakenThePromise(t *testing.T) {
	path := filepath.Join(t.TempDir(), "system.yaml")
	text := strings.Replace(descriptionFormat, "linearizable}", `linearizable, crash: "{{.Vars.crash}}"}`, 1)
	require.NoError(t, os.WriteFile(path, fmt.Appendf(nil, text+"vars: {crash: keeps-acknowledged}\n", "kv"), 0o644))
	dir := saveRun(t, t.TempDir(), harness.Test{System: path})

	for crash, isRefused := range map[string]bool{"keeps-nothing": true, "keeps-acknowledged": false, "keeps-all": false} {
		r, err := Open(dir, runsetup.Options{Test: harness.Test{Set: []string{"crash=" + crash}}})
		require.NoError(t, err)
		sys, err := r.Setup.ResolveSystem(t.Context())
		require.NoError(t, err)
		require.Equal(t, isRefused, r.CheckPromise(t.Context(), sys) != nil, crash)
	}
}
