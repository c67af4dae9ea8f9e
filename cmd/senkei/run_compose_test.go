package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/cluster/docker"
	"senkei/internal/dev/testlevel"
	"senkei/internal/run/runsetup"
)

// copyComposeProject copies a project, and builds the program of testdata/compose into the copy. The result resolves
// names in the copy.
func copyComposeProject(t *testing.T, project string) (in func(name string) string) {
	testlevel.Slow(t, testlevel.Containers)
	if err := docker.Available(t.Context()); err != nil {
		t.Skipf("needs Docker: %v", err)
	}
	folder := t.TempDir()
	in = func(name string) string { return filepath.Join(folder, name) }
	require.NoError(t, os.CopyFS(folder, os.DirFS(project)))
	build := exec.Command("go", "build", "-o", in("server"), "./testdata/compose/program")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return in
}

func TestComposeServicesAreTested(t *testing.T) {
	in := copyComposeProject(t, "testdata/compose")

	// run tests a variant of the compose file.
	run := func(t *testing.T, override string, flags ...string) (code int, output string) {
		require.NoError(t, os.WriteFile(in("override.yaml"), []byte(override), 0o644))

		args := []string{
			"run", "--system", in("system.yaml"), "--results", in("runs"),
			"--compose", in("compose.yaml"), "--compose", in("override.yaml"),
			"--keys", "8", "--ops-per-key", "10000", "--op-timeout", "30s",
		}
		code, stdout, stderr := senkei(append(args, flags...)...)
		return code, stdout + stderr
	}

	// The leader is the node that db_2 and db_1 both identify by host name. A busy Docker daemon may take the rest of
	// the run to restart it. So the store must have served enough before the kill, or the verdict would be that it
	// hardly served.
	schedule := "[{after: [write, 3s], for: 500ms, fault: kill, targets: leader}]"
	require.NoError(t, os.WriteFile(in("schedule.yaml"), []byte(schedule), 0o644))
	killLeader := []string{"--schedule", in("schedule.yaml"), "--time", "7s", "--rate", "200", "--reads", "0.9", "--verbose"}

	// Jobs matter only while the services start, so their tests need not depend on how soon a node is restarted.
	noFaults := []string{"--nemesis", "none", "--time", "2s"}

	t.Run("a correct store is valid, and the user's files stay", func(t *testing.T) {
		code, output := run(t, "services: {}", killLeader...)
		require.Equal(t, 0, code, output)
		require.Contains(t, output, "Nodes: db_1:8000, db_2:8000 (a guess")
		require.Contains(t, output, "Faults that hit the leader: 1 kill")
		require.Contains(t, output, "changed IP addresses")
		require.NoDirExists(t, in("data"))
		seed, err := os.ReadFile(in("seed/primary"))
		require.NoError(t, err)
		require.Equal(t, "first", string(seed))
	})
	t.Run("data in memory is lost", func(t *testing.T) {
		code, output := run(t, "services: {db_1: {volumes: [{type: tmpfs, target: /data}]}}", killLeader...)
		require.Equal(t, 1, code, output)
	})
	t.Run("a failed job is named with its log", func(t *testing.T) {
		_, output := run(t, "services: {init: {command: [fail]}}", noFaults...)
		require.Contains(t, output, "db_1 depends on init, but that exited with code 1")
		require.Contains(t, output, "this job fails")
	})
	t.Run("a failed job that nothing waits for is named, and its log is kept", func(t *testing.T) {
		code, output := run(t, "services: {late: {build: ., command: [fail], depends_on: [db_2]}}", noFaults...)
		require.Equal(t, 0, code, output)
		require.Regexp(t, "late exited with code 1.*this job fails", output)
		log, err := os.ReadFile(in("runs/latest/nodes/late.log"))
		require.NoError(t, err)
		require.Contains(t, string(log), "this job fails")
	})
	t.Run("a job is retried, and finds a volume that a later service's image has filled", func(t *testing.T) {
		code, output := run(t, `
services:
  job:
    build: .
    command: [second-try, /filled/primary]
    volumes: ["filled:/filled"]
    deploy: {restart_policy: {condition: on-failure, max_attempts: 2}}
  filler:
    build: {dockerfile_inline: "FROM scratch\nCOPY server /\nCOPY server /filled/primary"}
    command: [/server, prepare]
    volumes: ["filled:/filled"]
    depends_on: {job: {condition: service_completed_successfully}}
volumes: {filled: {}}`, noFaults...)
		require.Equal(t, 0, code, output)
	})
	t.Run("a missing image is named", func(t *testing.T) {
		code, output := run(t, "services: {extra: {image: senkei-test/absent}}", noFaults...)
		require.Equal(t, cli.ExitUsage, code, output)
		require.Contains(t, output, "docker pull senkei-test/absent")
		require.Contains(t, output, "does not need extra, leave it out")
	})
}

func TestComposeNeedsAStoreAndDocker(t *testing.T) {
	for want, args := range map[string][]string{
		"with --system":       {"--compose", "testdata/compose"},
		"needs Docker":        {"--system", "testdata/compose/system.yaml", "--runtime", "local"},
		"need --compose FILE": {"--system", "etcd", "--compose-port", "1"},
		"the services are":    {"--system", "etcd", "--compose", "testdata/compose", "--compose-nodes", "db"},
	} {
		code, _, stderr := senkei(append([]string{"run", "--results", t.TempDir()}, args...)...)
		require.Equal(t, 254, code, stderr)
		require.Contains(t, stderr, want)
	}
}

func TestNodesThatAreKnownByAddressNeverSwap(t *testing.T) {
	const fixed = `
services: {db_1: {networks: {default: {ipv4_address: 10.9.0.11}}}}
networks: {default: {ipam: {config: [{subnet: 10.9.0.0/24}]}}}`
	description, err := os.ReadFile("testdata/compose/system.yaml")
	require.NoError(t, err)
	joining := string(description) + `form: [{for: others, http: 'POST /join/{{.Announced "client" .Other}}'}]`

	for _, c := range []struct{ file, text, want string }{
		{"compose.override.yaml", fixed, "ipv4_address"},
		{"system.yaml", joining, ".Announced"},
	} {
		folder := t.TempDir()
		require.NoError(t, os.CopyFS(folder, os.DirFS("testdata/compose")))
		require.NoError(t, os.WriteFile(filepath.Join(folder, c.file), []byte(c.text), 0o644))

		code, _, stderr := senkei("run", filepath.Join(folder, "system.yaml"), "--compose", folder, "--dry-run",
			"--profile", "swap-all-addresses")
		require.Equal(t, cli.ExitUsage, code, stderr)
		require.Contains(t, stderr, c.want)
	}
}

func TestSystemNewStartsFromTheComposeFileAndOverwritesNothing(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.CopyFS(folder, os.DirFS("testdata/compose")))
	t.Chdir(folder)
	code, _, stderr := senkei("system", "new")
	require.Equal(t, 254, code)
	require.Contains(t, stderr, "system.yaml exists already")

	code, _, stderr = senkei("system", "new", "mine.yaml")
	require.Equal(t, 0, code, stderr)
	var o runsetup.Options
	o.System = "mine.yaml"
	sys, err := o.ResolveSystem(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{"Nodes: db_1:8000, db_2:8000", "Also started: init"}, sys.Layout.Describe())
}
