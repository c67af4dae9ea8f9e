package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/volume"
	"github.com/docker/docker/client"
	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/testscope"
	"senkei/internal/dev/testlevel"
	"senkei/internal/gosim/simcontainer"
	"senkei/internal/run/binaries"
	"senkei/senkeitest/storetest"
)

// containerUserID belongs to no account.
const containerUserID = 61234

// containerUser is a user who is not root, and who simulates a copy of examples/gostore in a container.
type containerUser struct {
	*testing.T
	docker       *client.Client
	home, module string
	dockerGroup  uint32
}

func newContainerUser(t *testing.T) *containerUser {
	testlevel.Slow(t, testlevel.Containers)
	_, missing := exec.LookPath("docker")
	var socket syscall.Stat_t
	if os.Getuid() != 0 || missing != nil || dockerapi.Available(t.Context()) != nil ||
		syscall.Stat(strings.TrimPrefix(client.DefaultDockerHost, "unix://"), &socket) != nil || socket.Mode&0o060 == 0 {
		t.Skip("needs root, and a Docker daemon that a group may use")
	}
	binary := builtSenkei(t)
	testscope.Enter(t)

	home, err := os.MkdirTemp("", "senkei user ") // t.TempDir is only for its owner
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	docker, err := dockerapi.Connect()
	require.NoError(t, err)
	t.Cleanup(func() { _ = docker.Close() })
	u := &containerUser{T: t, docker: docker, home: home, module: filepath.Join(home, "kv"), dockerGroup: socket.Gid}

	require.NoError(t, os.CopyFS(u.module, os.DirFS("../../examples/gostore")))
	require.NoError(t, os.WriteFile(filepath.Join(u.module, "go.mod"), []byte("module kv\n\ngo 1.26\n"), 0o644))
	require.NoError(t, binaries.LinkOrCopy(binary, filepath.Join(home, "senkei")))
	require.NoError(t, os.Chmod(filepath.Join(home, "senkei"), 0o755))
	u.lendCaches()
	u.importGoImage()

	// The linked files are root's own, and must stay so.
	require.NoError(t, filepath.WalkDir(home, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.IsDir() || strings.HasPrefix(path, u.module)) {
			err = os.Chown(path, containerUserID, containerUserID)
		}
		return err
	}))
	t.Cleanup(func() { senkei("heal") })
	return u
}

func (u *containerUser) shell(script string, args ...string) string {
	u.Helper()
	out, err := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...).CombinedOutput()
	require.NoError(u, err, "%s", out)
	return strings.TrimSpace(string(out))
}

// lendCaches gives the user and the containers hard links to this machine's compiled packages, which saves minutes, and
// to its modules, as a proxy.
func (u *containerUser) lendCaches() {
	// Other tests add and rename files meanwhile, and a file that cannot be linked is only built again.
	u.shell(`mkdir "$1/builds"
		cp -al "$(go env GOCACHE)" "$1/builds/go-build" || true
		rm -f "$1/builds/go-build/trim.txt"
		downloads="$(go env GOMODCACHE)/cache/download"
		cp -al "$downloads" "$1/proxy" || cp -an "$downloads/." "$1/proxy" || true`, u.home)

	for _, user := range []int{containerUserID, 0} {
		suffix := fmt.Sprintf("-%d-%s", user, testscope.Current())
		_, err := u.docker.VolumeCreate(u.Context(), volume.CreateOptions{
			Name:       "senkei-builds" + suffix,
			DriverOpts: map[string]string{"type": "none", "o": "bind", "device": filepath.Join(u.home, "builds")},
		})
		require.NoError(u, err)
		u.Cleanup(func() {
			for _, name := range []string{"senkei-builds", "senkei-modules"} {
				require.NoError(u, u.docker.VolumeRemove(context.Background(), name+suffix, true))
			}
		})
	}
}

// importGoImage makes the base image from this machine's Go and shell, because tests pull nothing.
func (u *containerUser) importGoImage() {
	name := dockerapi.ScopedImageName("golang")
	u.shell(`root="$1/root"
		mkdir -p "$root/bin" "$root/usr/local" "$root/var"
		mkdir -m 1777 "$root/tmp" "$root/var/tmp"
		for program in /bin/sh /bin/mkdir; do
			cp -L "$program" "$root/bin"
			cp -L --parents $(ldd "$program" | grep -o '/[^ ]*') "$root"
		done
		ln -s "$(go env GOROOT)" "$root/usr/local/go"
		tar -ch -C "$root" --exclude=./usr/local/go/test --exclude=testdata --exclude='*_test.go' . |
			docker import -c 'ENV PATH=/usr/local/go/bin:/usr/local/bin:/bin' - "$2"`, u.home, name)

	u.Setenv(simcontainer.ImageVariable, name)
	u.Cleanup(func() {
		u.shell(`docker images --format '{{.Repository}}:{{.Tag}}' "$1" | xargs docker rmi`, filepath.Dir(name)+"/*")
	})
}

// command returns a senkei command of the user in the module, and the buffer for all its output.
func (u *containerUser) command(args ...string) (*exec.Cmd, *bytes.Buffer) {
	cmd := exec.Command(filepath.Join(u.home, "senkei"), args...)
	cmd.Dir = u.module
	cmd.Env = append(cmd.Environ(), "HOME="+u.home, "XDG_CACHE_HOME=", "XDG_CONFIG_HOME=", "XDG_STATE_HOME=", "GOPATH=",
		"GOMODCACHE=", "GOCACHE="+filepath.Join(u.home, "builds", "go-build"), "GOPROXY=file://"+filepath.Join(u.home, "proxy"))
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Credential: &syscall.Credential{Uid: containerUserID, Gid: containerUserID, Groups: []uint32{u.dockerGroup}},
	}

	output := new(bytes.Buffer)
	cmd.Stdout, cmd.Stderr = output, output
	return cmd, output
}

func (u *containerUser) run(code int, args ...string) string {
	u.Helper()
	cmd, output := u.command(args...)
	err := cmd.Run()
	require.Equal(u, code, cmd.ProcessState.ExitCode(), "%v\n%s", err, output)
	return output.String()
}

// containers returns the containers that this test's commands have left, or still use.
func (u *containerUser) containers() (ids []string) {
	labelled := filters.NewArgs(filters.Arg("label", dockerapi.OwnerLabel))
	all, err := u.docker.ContainerList(context.Background(), container.ListOptions{All: true, Filters: labelled})
	require.NoError(u, err)
	for _, c := range all {
		if strings.Contains(c.Labels[dockerapi.OwnerLabel], testscope.Current()) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// startSweep starts a sweep that passes and goes on for hours. It returns once the sweep's seeds are under way.
func (u *containerUser) startSweep() (*exec.Cmd, *bytes.Buffer) {
	cmd, output := u.command("sim", "gostore.yaml", "--seeds=1-1000000", "--skip=power", "--jobs=1")
	require.NoError(u, cmd.Start())
	u.Cleanup(func() { _ = cmd.Process.Kill() })

	require.Eventually(u, func() bool {
		for _, id := range u.containers() {
			top, _ := u.docker.ContainerTop(u.Context(), id, nil) // it may not have started yet
			return strings.Contains(fmt.Sprint(top.Processes), "/programs ")
		}
		return false
	}, 5*time.Minute, 100*time.Millisecond)
	return cmd, output
}

// The steps share one test, because its image and caches take a while to make.
func TestAUserSimulatesInAnUnprivilegedContainer(t *testing.T) {
	u := newContainerUser(t)
	var run string

	step := func(name string, do func(t *testing.T)) {
		passed := t.Run(name, func(step *testing.T) {
			u.T = step
			defer func() { u.T = t }()
			do(step)
		})
		if !passed {
			t.FailNow()
		}
	}

	step("a missing image is named", func(t *testing.T) {
		t.Setenv(simcontainer.ImageVariable, "senkei-test/missing")
		output := u.run(cli.ExitUsage, "sim", "gostore.yaml", "--junit=missing.xml")
		require.Regexp(t, `docker pull --platform linux/\w+ senkei-test/missing\n`, output)
		require.Contains(t, u.shell(`cat "$1/missing.xml"`, u.module), "docker pull")
	})

	step("a hunt finds the missing sync", func(t *testing.T) {
		output := u.run(cli.ExitInvalid, "hunt", "gostore.yaml", "--runtime=sim", "--seed=1", "--junit=hunt.xml")
		require.Equal(t, 1, strings.Count(output, "Senkei: hunting in gostore"), output)
		require.Contains(t, output, "across a power cut")
		require.Contains(t, u.shell(`cat "$1/hunt.xml"`, u.module), "<failure")

		run = filepath.Join("store", u.shell(`readlink "$1/store/latest"`, u.module))
		recorded, err := harness.Dir(filepath.Join(u.module, run)).ReadTest()
		require.NoError(t, err)
		require.Equal(t, u.module, recorded.WorkDir)
	})

	step("why names the line", func(t *testing.T) {
		output := u.run(0, "why", run)
		require.Contains(t, output, "1. main.(*store).put main.go:78")
		require.Contains(t, output, "Sources:   "+u.module)
	})

	step("standard error stays apart from the JSON", func(t *testing.T) {
		cmd, progress := u.command("replay", run, "--json")
		cmd.Stdout = nil
		result, _ := cmd.Output()
		require.True(t, json.Valid(result), "%s", result)
		require.Contains(t, progress.String(), "The run repeated exactly")
	})

	step("the scenario is saved in the module", func(t *testing.T) {
		require.Contains(t, u.run(0, "replay", run, "--save=lost-write.yaml"), "Saved.")
		require.Empty(t, u.shell(`find "$1" ! -uid "$2"`, u.module, fmt.Sprint(containerUserID)))
	})

	step("Ctrl-C ends a sweep", func(t *testing.T) {
		cmd, output := u.startSweep()
		running, err := u.docker.ContainerInspect(t.Context(), u.containers()[0])
		require.NoError(t, err)
		require.Equal(t, fmt.Sprintf("%d:%[1]d", containerUserID), running.Config.User)
		require.False(t, running.HostConfig.Privileged)
		require.Empty(t, running.HostConfig.CapAdd)
		require.Contains(t, u.shell(`docker exec "$1" sh -c 'echo >>main.go' 2>&1 || true`, running.ID), "Read-only file system")

		require.NoError(t, cmd.Process.Signal(os.Interrupt))
		_ = cmd.Wait()
		require.Equal(t, cli.ExitUnknown, cmd.ProcessState.ExitCode(), "%s", output)
		require.Equal(t, 1, strings.Count(output.String(), "senkei: stopping"), "%s", output)
		require.Empty(t, u.containers())
	})

	step("heal removes the container of a killed senkei", func(t *testing.T) {
		cmd, _ := u.startSweep()
		rootsRun, err := owner.TempDir("of-root")
		require.NoError(t, err)
		defer rootsRun.Remove()

		spared := u.run(0, "heal")
		require.Contains(t, spared, "still running")
		require.NotContains(t, spared, rootsRun.Run, "the user could not remove its folder")
		require.Len(t, u.containers(), 1)

		require.NoError(t, cmd.Process.Kill())
		_ = cmd.Wait()
		require.Contains(t, u.run(0, "heal"), "removed container senkei-sim-")
		require.Empty(t, u.containers())
	})

	// The remaining steps run in this process, as root.
	t.Chdir(u.module)

	step("the host repeats the container's run", func(t *testing.T) {
		if t.Setenv(simcontainer.ImageVariable, ""); simcontainer.IsNeeded() {
			t.Skip("this host cannot simulate")
		}
		code, stdout, stderr := senkei("replay", run, "--results", t.TempDir())
		require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
		require.Contains(t, stdout, "The run repeated exactly")
	})

	step("a Go test fails until the bug is fixed", func(t *testing.T) {
		t.Setenv("TMPDIR", t.TempDir()) // for the failed runs
		flags := []string{"--system=gostore.yaml", "--runtime=sim", "--nemesis=power", "--time=20s"}
		broken := &failureRecorder{TB: t}
		storetest.Replay(broken, "lost-write.yaml")
		require.Contains(t, broken.failure, "the failure is not fixed")
		require.FileExists(t, storetest.RunFlags(broken, nil, flags...).Report)
		require.Contains(t, broken.failure, "INVALID: the history is not linearizable")

		u.shell(`sed -i 's/^\ts.values\[key\] = value/\tcheck(s.file.Sync())\n&/' main.go`)
		storetest.Replay(t, "lost-write.yaml")
		require.Equal(t, "valid", storetest.RunFlags(t, nil, flags...).Verdict)
	})
}

// failureRecorder is a test that keeps its latest failure, and does not fail.
type failureRecorder struct {
	testing.TB
	failure string
}

func (r *failureRecorder) Errorf(format string, args ...any) {
	r.failure = fmt.Sprintf(format, args...)
}
