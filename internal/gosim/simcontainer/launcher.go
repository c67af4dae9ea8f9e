package simcontainer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/client"

	"senkei/harness/cluster"
	"senkei/harness/cluster/owner"
	"senkei/harness/record"
	"senkei/harness/systems/declared/description"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/redact"
	"senkei/internal/base/testscope"
	"senkei/internal/gosim/launch"
	"senkei/internal/gosim/overlay"
	"senkei/internal/run/binaries"
	"senkei/internal/run/usage"
)

// This file turns a Command into the settings of its container.

const (
	// proxyDir is where the container finds the modules that the host has downloaded.
	proxyDir = "/senkei-proxy"
	// probePath is where the container has the file of [launcher.createProbe].
	probePath = "/senkei-probe"
)

// launcher holds what is known of the host and the daemon while a container is prepared.
type launcher struct {
	Command
	docker   *client.Client
	daemon   dockerapi.Info
	arch     string // the GOARCH of containers
	settings goSettings
	source   string    // the root of Senkei's source, from which the container builds the driver
	cache    string    // Senkei's folder in the user's cache
	dir      owner.Dir // for temporary files; while it exists, the container may too
}

// Start starts the command in a container. The caller must call [Container.Wait].
//
// If the daemon or the base image is missing, or the daemon cannot see the user's files, Start returns a usage error
// with the remedy.
func Start(ctx context.Context, c Command) (_ *Container, err error) {
	if err := checkStreams(c.Args, c.Outputs); err != nil {
		return nil, err
	}

	l := &launcher{Command: c}
	if l.docker, err = dockerapi.Connect(); err != nil {
		return nil, usage.Wrap(err)
	}
	if l.dir, err = owner.TempDir("sim-" + strings.ToLower(rand.Text()[:8])); err != nil {
		return nil, errors.Join(err, l.docker.Close())
	}

	started := &Container{docker: l.docker, dir: l.dir, terminal: findTerminal(c)}
	if err := l.start(ctx, started); err != nil {
		return nil, errors.Join(err, started.remove(ctx))
	}
	return started, nil
}

func (l *launcher) start(ctx context.Context, c *Container) error {
	if err := l.inspect(ctx); err != nil {
		return err
	}
	image, err := l.ensureImage(ctx)
	if err != nil {
		return err
	}
	mounts, err := l.mounts(ctx)
	if err != nil {
		return err
	}

	probe, err := l.createProbe()
	if err != nil {
		return err
	}
	defer os.Remove(probe)
	mounts = append(mounts, bindMount(bind{source: probe, target: probePath}))

	config, host := l.config(image, mounts)
	err = c.start(ctx, l.Command, config, host)
	if err != nil && ctx.Err() == nil {
		return usage.Errorf("the container for the simulation did not start: %w\nDocker must run on this machine, and "+
			"share these with its containers: your module, the folder for runs, %s and %s", err, l.cache, l.settings.GOMODCACHE)
	}
	return err
}

// inspect asks the daemon and the host's Go.
func (l *launcher) inspect(ctx context.Context) (err error) {
	if l.daemon, err = dockerapi.ReadInfo(ctx, l.docker); err != nil {
		return dockerapi.ExplainError(err)
	}
	version, err := l.docker.ServerVersion(ctx)
	if err != nil {
		return dockerapi.ExplainError(err)
	}
	l.arch = version.Arch
	if !slices.Contains(overlay.Architectures, l.arch) {
		return usage.Errorf("simulating a Go program needs Linux on x86-64 or arm64, and Docker's containers run on %s", l.arch)
	}

	cache, err := os.UserCacheDir()
	if err != nil {
		return usage.Wrap(err)
	}
	l.cache = filepath.Join(cache, "senkei")

	if l.source, err = binaries.SourceRoot(); err != nil {
		return err
	}
	l.settings, err = readGoSettings(ctx, l.packages()[0].Dir)
	return err
}

// packages returns all that the container builds, the store's first.
func (l *launcher) packages() []description.Package { return launch.Packages(l.System, l.source) }

// createProbe creates an empty file with a new name. A daemon on another machine refuses to mount it. It might not
// refuse the user's folders, and we would then test whatever store that machine has under the same path.
func (l *launcher) createProbe() (path string, _ error) {
	path = filepath.Join(l.cache, "probe-"+rand.Text())
	return path, os.WriteFile(path, nil, 0o644)
}

// mounts returns the volumes and binds of the container.
func (l *launcher) mounts(ctx context.Context) ([]mount.Mount, error) {
	paths, err := l.paths(ctx)
	if err != nil {
		return nil, err
	}
	binds, err := planBinds(paths)
	if err != nil {
		return nil, err
	}

	binds = append(binds, bind{source: realPath(l.settings.downloads()), target: proxyDir})
	if l.Debugs {
		dlv, err := l.linuxDelve(ctx)
		if err != nil {
			return nil, err
		}
		binds = append(binds, bind{source: dlv, target: delvePath})
	}

	// A volume's files belong to the user who wrote them, so each user has volumes of their own. The module cache
	// has the host's path, because "senkei why" prints the folders of dependencies.
	user := strconv.Itoa(os.Getuid())
	if scope := testscope.Current(); scope != "" {
		user += "-" + scope
	}
	mounts := []mount.Mount{
		{Type: mount.TypeVolume, Source: "senkei-builds-" + user, Target: cacheDir},
		{Type: mount.TypeVolume, Source: "senkei-modules-" + user, Target: l.settings.GOMODCACHE},
	}
	for _, b := range binds {
		mounts = append(mounts, bindMount(b))
	}
	return mounts, nil
}

func bindMount(b bind) mount.Mount {
	return mount.Mount{Type: mount.TypeBind, Source: b.source, Target: b.target, ReadOnly: !b.isWritable}
}

// config returns the settings of the container.
func (l *launcher) config(image string, mounts []mount.Mount) (*container.Config, *container.HostConfig) {
	config := &container.Config{
		Image:      image,
		Cmd:        l.Args,
		Env:        l.environment(),
		WorkingDir: realPath("."),
		User:       fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid()),
		Labels:     map[string]string{dockerapi.RunLabel: l.dir.Run, dockerapi.OwnerLabel: owner.Self()},
	}
	hasInit := true // it passes signals on, and reaps the nodes of a driver that was killed
	host := &container.HostConfig{
		Init:        &hasInit,
		NetworkMode: "none",
		SecurityOpt: []string{"no-new-privileges"},
		LogConfig:   container.LogConfig{Type: "none"},
		ShmSize:     l.daemon.MemTotal / 2, // as on a Linux host; the nodes' files go there if there is enough
	}

	groups, _ := os.Getgroups() // without them, the container reads only the files of the user's main group
	for _, group := range groups {
		host.GroupAdd = append(host.GroupAdd, strconv.Itoa(group))
	}

	// The user must own what the container writes. A rootless daemon maps its containers' root to the user, and one
	// that remaps users would map the user to a stranger.
	switch {
	case l.daemon.IsRootless():
		config.User = "0:0"
		host.GroupAdd = nil
	case slices.Contains(l.daemon.SecurityOptions, "name=userns"):
		host.UsernsMode = "host"
	}

	// Temporary files go to a volume, which is faster than the container's own files and than the host's.
	temp := "/tmp"
	if slices.ContainsFunc(mounts, func(m mount.Mount) bool { return m.Target == temp }) {
		temp = "/var/tmp"
		config.Env = append(config.Env, "TMPDIR="+temp)
	}
	host.Mounts = append(mounts, mount.Mount{Type: mount.TypeVolume, Target: temp})
	return config, host
}

// environment returns the container's variables. Of the host's, it gets only those that Senkei reads, because anyone
// who may use the daemon can see them.
func (l *launcher) environment() []string {
	names := []string{"TERM", "NO_COLOR", "TZ"}
	if secrets, err := cluster.SystemAs[redact.Source](l.System.Unconfigured(record.GoSim)); err == nil {
		names = append(names, secrets.SecretSources()...)
	}

	var env []string
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		isSenkeis := strings.HasPrefix(name, "SENKEI_") && name != ImageVariable && name != "SENKEI_SOURCE"
		if isSenkeis || slices.Contains(names, name) {
			env = append(env, variable)
		}
	}
	return slices.Concat(env, l.settings.environment(), []string{"SENKEI_SOURCE=" + realPath(l.source)})
}
