package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/volume"
	"github.com/docker/docker/client"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/owner"
	"senkei/history"
	"senkei/internal/base/dockerapi"
	"senkei/internal/dev/testlevel"
)

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "senkei-docker-test-")
	if err != nil {
		panic(err)
	}
	agentBinary = sync.OnceValues(func() (string, error) {
		path := filepath.Join(dir, "senkei-agent")
		build := exec.Command("go", "build", "-o", path, "senkei/cmd/senkei-agent")
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		out, err := build.CombinedOutput()
		if err != nil {
			err = fmt.Errorf("build senkei-agent: %w\n%s", err, out)
		}
		return path, err
	})
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		_ = os.RemoveAll(dir)
		os.Exit(code)
	}))
}

// agentBinary builds the agent once and returns its path.
var agentBinary func() (string, error)

// runs names the runs of one test, and holds a daemon client to inspect their resources.
type runs struct {
	cli    *client.Client
	prefix string
	count  int
	agent  string
}

func newRuns(t testing.TB) *runs {
	t.Helper()
	testlevel.Slow(t, testlevel.Containers)
	if err := Available(t.Context()); err != nil {
		t.Skipf("needs Docker: %v", err)
	}
	cli, err := dockerapi.Connect()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cli.Close()) })
	agent, err := agentBinary()
	require.NoError(t, err)
	return &runs{cli: cli, prefix: "test-" + strings.ToLower(rand.Text()[:8]), agent: agent}
}

func (r *runs) options() Options {
	r.count++
	return Options{
		Run:         fmt.Sprintf("%s-%d", r.prefix, r.count),
		AgentBinary: r.agent,
		OpTimeout:   2 * time.Second,
	}
}

// leftovers lists the remaining resources of these runs.
func (r *runs) leftovers(t testing.TB) []string {
	t.Helper()
	ctx := context.Background()
	f := filters.NewArgs(filters.Arg("label", dockerapi.OwnerLabel))
	var found []string
	keep := func(kind, name string, labels map[string]string) {
		if strings.HasPrefix(labels[dockerapi.RunLabel], r.prefix) {
			found = append(found, kind+" "+name)
		}
	}
	containers, err := r.cli.ContainerList(ctx, container.ListOptions{All: true, Filters: f})
	require.NoError(t, err)
	for _, c := range containers {
		keep("container", containerName(c), c.Labels)
	}
	networks, err := r.cli.NetworkList(ctx, network.ListOptions{Filters: f})
	require.NoError(t, err)
	for _, n := range networks {
		keep("network", n.Name, n.Labels)
	}
	volumes, err := r.cli.VolumeList(ctx, volume.ListOptions{Filters: f})
	require.NoError(t, err)
	for _, v := range volumes.Volumes {
		keep("volume", v.Name, v.Labels)
	}
	return found
}

func TestContract(t *testing.T) {
	r := newRuns(t)
	clustertest.Run(t, clustertest.Subject{
		Runtime:   func(*testing.T) cluster.Runtime { return New(r.options()) },
		System:    clustertest.System(t),
		Leftovers: func(t *testing.T) []string { return r.leftovers(t) },
	})
}

var two = []history.NodeID{"n1", "n2"}

func TestTwoNodes(t *testing.T) {
	r := newRuns(t)
	sys := clustertest.System(t)
	opts := r.options()
	started, err := New(opts).Start(t.Context(), sys, history.OnRegister, two)
	require.NoError(t, err)
	t.Cleanup(func() { _ = started.Close() }) // the last subtest checks Close's error
	c := started.(*Cluster)

	t.Run("have no privilege, and ports that are open on this machine only", func(t *testing.T) {
		testUnprivileged(t, c)
	})
	t.Run("publish no port but those of the store", func(t *testing.T) {
		containers, err := r.cli.ContainerList(t.Context(), container.ListOptions{
			Filters: filters.NewArgs(filters.Arg("label", dockerapi.RunLabel+"="+opts.Run)),
		})
		require.NoError(t, err)
		var published []int
		for _, one := range containers {
			for _, port := range one.Ports {
				published = append(published, int(port.PrivatePort))
			}
		}
		require.ElementsMatch(t, []int{firstPort, firstPort + 1, firstPort, firstPort + 1}, published)
	})
	t.Run("have agents that refuse a caller without their token", func(t *testing.T) {
		stranger := c.nodes["n1"].agent
		stranger.Token = "guessed"
		require.ErrorContains(t, stranger.Apply(t.Context(), agent.Rules{}), "401")
	})
	t.Run("are not disturbed by a second start under their name", func(t *testing.T) {
		before := r.leftovers(t)
		_, err = New(opts).Start(t.Context(), sys, history.OnRegister, two)
		require.ErrorContains(t, err, "already exists")
		require.ElementsMatch(t, before, r.leftovers(t))
	})
	t.Run("are not healed away with what a dead owner left", func(t *testing.T) {
		testHeal(t, r, c)
	})
	t.Run("are named when they stop on their own", func(t *testing.T) {
		testStopped(t, r, c)
	})
}

func testUnprivileged(t *testing.T, c *Cluster) {
	main, err := c.cli.ContainerInspect(t.Context(), c.nodes["n1"].programs[0].container)
	require.NoError(t, err)
	require.Equal(t, "65534:65534", main.Config.User)
	require.Empty(t, main.HostConfig.CapAdd)
	outer, err := c.cli.ContainerInspect(t.Context(), c.nodes["n1"].net)
	require.NoError(t, err)
	require.Len(t, outer.HostConfig.CapAdd, 2)
	for _, info := range []container.InspectResponse{main, outer} {
		require.False(t, info.HostConfig.Privileged)
		require.True(t, info.HostConfig.ReadonlyRootfs)
		require.Equal(t, []string{"ALL"}, []string(info.HostConfig.CapDrop))
		require.Contains(t, info.HostConfig.SecurityOpt, "no-new-privileges")
	}
	require.NotEmpty(t, outer.NetworkSettings.Ports)
	for port, bindings := range outer.NetworkSettings.Ports {
		for _, b := range bindings {
			require.Equal(t, "127.0.0.1", b.HostIP, port)
		}
	}
}

// deadOwner returns the identity of a harness that has exited.
func deadOwner() string { return owner.Self()[:strings.LastIndex(owner.Self(), ":")] + ":1" }

func testHeal(t *testing.T, r *runs, living *Cluster) {
	ofLiving := r.leftovers(t)
	orphan := r.orphan(t, living, deadOwner())
	ownerless := r.orphan(t, living, "")
	t.Cleanup(func() { require.NoError(t, r.cli.VolumeRemove(context.Background(), ownerless, false)) })

	heal := func() string {
		var removed []string
		_, err := Heal(t.Context(), &owner.Reaper{
			Scope: func(run string) bool { return strings.HasPrefix(run, r.prefix) },
		}, func(line string) { removed = append(removed, line) })
		require.NoError(t, err)
		return strings.Join(removed, "\n")
	}
	removed := heal()
	for _, kind := range []string{"container", "network", "volume"} {
		require.Contains(t, removed, "removed "+kind+" "+orphan)
	}
	require.NotContains(t, removed, ownerless)
	require.ElementsMatch(t, ofLiving, r.leftovers(t))
	require.NotContains(t, heal(), r.prefix)
}

func testStopped(t *testing.T, r *runs, c *Cluster) {
	stopped := func(container string) {
		require.NoError(t, live.Poll(t.Context(), stateTimeout, statePollInterval, func(ctx context.Context) error {
			info, err := c.cli.ContainerInspect(ctx, container)
			if err == nil && info.State.Running {
				err = fmt.Errorf("%s still runs", info.Name)
			}
			return err
		}))
	}
	c.Invoke(0, "n2", history.Input{F: clustertest.Crash})
	_, ok := c.Await(t.Context(), c.Now()+10*time.Second)
	require.True(t, ok)
	stopped(c.nodes["n2"].programs[0].container)

	err := c.Kill(t.Context(), two...)
	require.ErrorContains(t, err, "kill n2: it does not run, its exit code was 1")
	require.NotContains(t, err.Error(), "n1")
	require.NoError(t, c.Restart(t.Context(), two...))
	require.NoError(t, c.cli.ContainerKill(t.Context(), c.nodes["n1"].net, "SIGTERM"))
	stopped(c.nodes["n1"].net)

	err = c.Close()
	require.ErrorContains(t, err, "n2 stopped on its own with exit code 1; its last line: n2 ")
	require.ErrorContains(t, err, "crashes")
	require.ErrorContains(t, err, "the net container of n1 stopped with exit code 0")
	require.NotContains(t, err.Error(), "n1 stopped on its own")
	require.Equal(t, err, c.Close(), "a second Close says the same")
	require.Empty(t, r.leftovers(t))
}

func TestDetachedContainersStayUntilHealed(t *testing.T) {
	r := newRuns(t)
	sys := clustertest.System(t)
	started, err := New(r.options()).Start(t.Context(), sys, history.OnRegister, two)
	require.NoError(t, err)
	c := started.(*Cluster)
	t.Cleanup(func() {
		_, err := remove(context.Background(), r.cli, c.labels(), func(map[string]string) bool {
			return true
		}, func(string) {})
		require.NoError(t, err)
		require.NoError(t, c.dir.Remove())
		require.Empty(t, r.leftovers(t))
	})
	require.NoError(t, c.Pause(t.Context(), "n1"))
	before := r.leftovers(t)
	addrs, err := c.Detach()
	require.NoError(t, err)
	require.NoError(t, c.Close())

	require.ElementsMatch(t, before, r.leftovers(t))
	n1, err := r.cli.ContainerInspect(t.Context(), c.nodes["n1"].programs[0].container)
	require.NoError(t, err)
	require.True(t, n1.State.Paused)
	require.NoError(t, sys.Ready(t.Context(), cluster.Node{Ports: cluster.Ports{"client": addrs["n2"]}}))
}

func TestAnInterruptedStartLeavesNothingBehind(t *testing.T) {
	r := newRuns(t)
	sys := clustertest.System(t)
	t.Run("interrupted before the first container", func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		opts := r.options()
		opts.Progress = func(string) { interrupt() }
		_, err := New(opts).Start(ctx, sys, history.OnRegister, two)
		require.ErrorIs(t, err, context.Canceled)
		require.Empty(t, r.leftovers(t))
	})
	t.Run("interrupted while it waits for the nodes to answer", func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		_, err := New(r.options()).Start(ctx, interruptingSystem{sys, interrupt}, history.OnRegister, two)
		require.ErrorIs(t, err, context.Canceled)
		require.Empty(t, r.leftovers(t))
	})
}

// interruptingSystem never becomes ready. Its readiness check interrupts the start, like a Ctrl-C.
type interruptingSystem struct {
	cluster.System
	interrupt func()
}

func (s interruptingSystem) Ready(context.Context, cluster.Node) error {
	s.interrupt()
	return errors.New("no answer")
}

// orphan makes a running container with a network and a volume of the same name, as
// if the given owner had made them. Without an owner it makes the volume alone.
func (r *runs) orphan(t *testing.T, like *Cluster, owner string) string {
	t.Helper()
	ctx := context.Background()
	name := fmt.Sprintf("senkei-%s-orphan", r.options().Run)
	labels := map[string]string{dockerapi.RunLabel: r.prefix}
	if owner != "" {
		labels[dockerapi.OwnerLabel] = owner
	}
	_, err := r.cli.VolumeCreate(ctx, volume.CreateOptions{Name: name, Labels: labels})
	require.NoError(t, err)
	if owner == "" {
		return name
	}
	_, err = r.cli.NetworkCreate(ctx, name, network.CreateOptions{Labels: labels})
	require.NoError(t, err)
	node, err := r.cli.ContainerInspect(ctx, like.nodes["n1"].programs[0].container)
	require.NoError(t, err)
	created, err := r.cli.ContainerCreate(ctx,
		&container.Config{Image: node.Config.Image, Cmd: node.Config.Cmd, Labels: labels},
		&container.HostConfig{NetworkMode: container.NetworkMode(name), Binds: []string{name + ":/data"}}, nil, nil,
		name)
	require.NoError(t, err)
	require.NoError(t, r.cli.ContainerStart(ctx, created.ID, container.StartOptions{}))
	return name
}

// BenchmarkFiveNodes reports how long five nodes take to serve and to be removed.
func BenchmarkFiveNodes(b *testing.B) {
	r := newRuns(b)
	sys := clustertest.System(b)
	var up, down time.Duration
	for b.Loop() {
		began := time.Now()
		c, err := New(r.options()).Start(b.Context(), sys, history.OnRegister,
			[]history.NodeID{"n1", "n2", "n3", "n4", "n5"})
		require.NoError(b, err)
		up += time.Since(began)
		began = time.Now()
		require.NoError(b, c.Close())
		down += time.Since(began)
	}
	b.ReportMetric(float64(up.Milliseconds())/float64(b.N), "ms-start")
	b.ReportMetric(float64(down.Milliseconds())/float64(b.N), "ms-close")
}

// imageSystem starts another system's nodes from an image, with an initial value in their register.
type imageSystem struct {
	cluster.System
	from cluster.Process
}

func (s imageSystem) Launch(e cluster.Endpoint) cluster.Launch {
	p := s.from
	p.Args = s.System.Launch(e).Processes[0].Args
	return cluster.Launch{Processes: []cluster.Process{p}, Files: map[string]string{"register": "7"}}
}

func TestNodesStartFromAFolderAndFromAnImageWithTheirFiles(t *testing.T) {
	r := newRuns(t)
	echo, folder := clustertest.System(t), t.TempDir()
	binary, err := os.ReadFile(echo.Launch(cluster.Endpoint{}).Processes[0].Binary)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "node"), binary, 0o755))
	require.NoError(t, os.Chmod(filepath.Join(folder, "node"), 0o755)) // the image of a private file would end with its run
	require.NoError(t, os.WriteFile(filepath.Join(folder, "Dockerfile"),
		[]byte("FROM scratch\nCOPY node /node\nENTRYPOINT [\"/node\"]\n"), 0o644))
	from := cluster.Process{Build: folder}
	var clusters []*Cluster // the first stays up, or another run's build could remove its image as an old one
	for range 2 {
		started, err := New(r.options()).Start(t.Context(), imageSystem{echo, from}, history.OnRegister, two)
		require.NoError(t, err)
		t.Cleanup(func() { _ = started.Close() })
		c := started.(*Cluster)
		for p, n := range two {
			c.Invoke(history.Process(p), n, history.Input{F: history.Read})
			done, ok := c.Await(t.Context(), c.Now()+10*time.Second)
			require.True(t, ok)
			require.NoError(t, done.Err)
			require.Equal(t, history.Value("7"), done.Output.Value)
		}
		info, err := c.cli.ContainerInspect(t.Context(), c.nodes["n1"].programs[0].container)
		require.NoError(t, err)
		from = cluster.Process{Image: info.Config.Image}
		clusters = append(clusters, c)
	}
	for _, c := range clusters {
		require.NoError(t, c.Close())
	}
	_, err = New(r.options()).Start(t.Context(), imageSystem{
		echo, cluster.Process{Image: "senkei/none:such"},
	}, history.OnRegister, two)
	require.ErrorContains(t, err, "docker pull senkei/none:such")
	require.ErrorContains(t, err, "--binary echo=PATH")
	require.ErrorIs(t, err, dockerapi.ErrImageUnavailable)
	_, err = New(r.options()).Start(t.Context(), imageSystem{
		echo, cluster.Process{Build: t.TempDir()},
	}, history.OnRegister, two)
	require.ErrorContains(t, err, "has no Dockerfile")
	require.ErrorIs(t, err, dockerapi.ErrImageUnavailable)
	require.Empty(t, r.leftovers(t))
}

// sidecarSystem is a system whose nodes each run a second, dynamically linked program.
type sidecarSystem struct {
	cluster.System
	beside string // its path
}

func (s sidecarSystem) Launch(e cluster.Endpoint) cluster.Launch {
	l := s.System.Launch(e)
	l.Processes[0].Name = "server"
	l.Processes = append(l.Processes, cluster.Process{Name: "beside", Binary: s.beside, Args: []string{"1000"}})
	return l
}

func TestAllProgramsOfANodeRunInItsNetworkAndStopTogether(t *testing.T) {
	r := newRuns(t)
	sleep, err := exec.LookPath("sleep")
	require.NoError(t, err)
	started, err := New(r.options()).Start(t.Context(), sidecarSystem{clustertest.System(t), sleep},
		history.OnRegister, []history.NodeID{"n1"})
	require.NoError(t, err)
	t.Cleanup(func() { _ = started.Close() })
	c := started.(*Cluster)
	states := func() (all []string) {
		for _, p := range c.nodes["n1"].programs {
			s, err := c.state(t.Context(), p)
			require.NoError(t, err)
			all = append(all, s.Status)
		}
		return all
	}
	require.Equal(t, []string{"running", "running"}, states())
	require.NoError(t, c.Pause(t.Context(), "n1"))
	require.Equal(t, []string{"paused", "paused"}, states())
	require.NoError(t, c.Resume(t.Context(), "n1"))
	require.NoError(t, c.Kill(t.Context(), "n1"))
	require.Equal(t, []string{"exited", "exited"}, states())
	require.NoError(t, c.Restart(t.Context(), "n1"))
	require.Equal(t, []string{"running", "running"}, states())
	require.NoError(t, c.Close())
	require.Empty(t, r.leftovers(t))
}
