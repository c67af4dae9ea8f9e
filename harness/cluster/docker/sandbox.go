package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/traits"
	"senkei/history"
	"senkei/internal/base/checkout"
	"senkei/internal/base/child"
)

// This file decides how the binaries of this machine get into containers. A daemon on this machine mounts their files
// (host_view.go). For any other daemon, they are packed into an image (pack.go).

// tempFolders are writable in the container of a binary. They are volumes, because a tmpfs would lose its files whenever
// the program is killed, and a real machine does not.
var tempFolders = []string{"/tmp", "/var/tmp"}

// initPrograms are the usual paths of the programs behind "docker run --init". The daemon cannot add one itself, because
// it would mount it in the read-only /sbin.
var initPrograms = []string{
	"/usr/bin/docker-init", "/usr/libexec/docker/docker-init", "/usr/sbin/docker-init", "/usr/local/bin/docker-init",
	"/usr/libexec/podman/catatonit", "/usr/bin/tini",
}

// A sandbox holds the settings that the containers of all binaries in a cluster share.
//
// Their images have the same files too. A node's temporary folders are filled from the image of its first container, and
// would hide a file that only a later image has there.
type sandbox struct {
	uid         int
	files       map[string]string   // see recipe
	links       map[string]string   // see recipe
	env         map[string][]string // by sourceOf
	mounts      []mount.Mount       // nil if the binaries are packed
	view        *hostView           // likewise
	tempFolders []string            // nil for the reference store
}

// CheckRuns returns a short reason if the binary of p cannot run in a container of the current daemon. It leaves a binary
// that is missing, or yet to be built, to the start of the cluster.
func CheckRuns(p cluster.Process) error {
	if !isRegular(p.Binary) {
		return nil
	}
	if !isELF(p.Binary) && !child.IsScript(p.Binary) {
		return fmt.Errorf("%s is not a Linux executable", filepath.Base(p.Binary))
	}
	if !needsHostFiles(p) {
		return nil
	}
	if _, err := mountingDaemon(p); err != nil {
		return fmt.Errorf("%s needs more than its executable, but %w", filepath.Base(p.Binary), err)
	}
	return nil
}

// needsHostFiles reports whether p is known to read files of this machine that a packed image would lack.
func needsHostFiles(p cluster.Process) bool {
	isOwnFile := func(path string) bool { return checkout.IsWithin(path, p.Folder) && isRegular(path) }
	return child.IsScript(p.Binary) || len(p.Pack) == 0 && (runsScript(p) || slices.ContainsFunc(namedPaths(p), isOwnFile))
}

// mountingDaemon returns the current daemon, or the reason why it cannot mount the files of p.
func mountingDaemon(p cluster.Process) (localDaemon, error) {
	for _, path := range []string{p.Binary, p.Folder} {
		resolved, _ := filepath.EvalSymlinks(path)
		if checkout.IsWithin(path, containerFolders...) || checkout.IsWithin(resolved, containerFolders...) {
			return localDaemon{}, fmt.Errorf("a container's own folders hide %s", path)
		}
	}

	daemon, err := findLocalDaemon()
	if err != nil || daemon == nil {
		return localDaemon{}, errors.New("the Docker daemon cannot mount this machine's folders")
	}
	return *daemon, nil
}

// A binary is one version of a process that is given as a binary. Its Binary is an absolute path.
type binary struct {
	cluster.Process
	files map[string]string // of its node; see cluster.Launch
}

// packsInstalledFiles reports whether b lists files that a [hostView] shows anyway. Its description was then written for a
// packed image, where a server finds none of this machine's settings, such as /etc/mysql.
func (b binary) packsInstalledFiles() bool {
	return slices.ContainsFunc(b.Pack, func(path string) bool { return checkout.IsWithin(path, "/usr", "/bin", "/sbin", "/lib") })
}

// newSandbox returns the sandbox for the binaries among the launches. It tries its mounts with the image agentRef.
func (c *Cluster) newSandbox(
	ctx context.Context, launches map[history.NodeID]cluster.Launch, agentRef string,
) (*sandbox, error) {
	var binaries []binary
	var temp []string
	for _, id := range c.order {
		l := launches[id]
		if !l.Reference {
			temp = tempFolders
		}
		for _, p := range l.Processes {
			for _, path := range []string{p.Binary, p.Upgrade} {
				if path != "" {
					p.Binary = checkout.Absolute(path)
					binaries = append(binaries, binary{p, l.Files})
				}
			}
		}
	}

	// A static executable without a description's folder, such as the reference node, needs no mounts.
	s := emptySandbox(temp)
	i := slices.IndexFunc(binaries, func(b binary) bool { return b.Folder != "" || !isStatic(b.Binary) })
	if i < 0 {
		return s, s.pack(ctx, binaries)
	}

	daemon, refusal := mountingDaemon(binaries[i].Process)
	if refusal == nil {
		if err := s.mount(ctx, binaries, daemon, filepath.Join(c.dir.Path, "host.copies")); err != nil {
			return nil, err
		}
		refusal = c.tryMounts(ctx, s, agentRef)
	}
	if refusal == nil {
		return s, nil
	}

	s = emptySandbox(temp)
	if err := s.pack(ctx, binaries); err != nil {
		return nil, fmt.Errorf("%w (%v)", err, refusal)
	}
	return s, nil
}

func emptySandbox(temp []string) *sandbox {
	return &sandbox{uid: nobody, files: map[string]string{}, env: map[string][]string{}, tempFolders: temp}
}

// hasUserBinaries reports whether any process starts from a binary other than the reference node.
func (s *sandbox) hasUserBinaries() bool { return len(s.env) > 0 && s.tempFolders != nil }

// restrict takes all privileges from a container, and gives it the sandbox's user and mounts.
func (s *sandbox) restrict(config *container.Config, host *container.HostConfig) {
	config.User = fmt.Sprintf("%d:%d", s.uid, nobody)
	host.CapDrop = []string{"ALL"}
	host.SecurityOpt = []string{"no-new-privileges"}
	host.ReadonlyRootfs = true
	if s.mounts == nil {
		return
	}

	host.Mounts = append(host.Mounts, s.mounts...)
	host.Init = new(false) // whatever the daemon's default is; see initPrograms

	// SELinux would deny access to the mounts, unless the user's files were relabelled.
	host.SecurityOpt = append(host.SecurityOpt, "label=disable")
}

// tryMounts starts a container in the sandbox. A daemon may refuse the mounts by policy, or lack access to a home folder
// on NFS. It mounts nothing before the start, so creating the container would not be enough.
func (c *Cluster) tryMounts(ctx context.Context, s *sandbox, agentRef string) error {
	ctx, cancel := detachedContext(ctx)
	defer cancel()

	// Without input, the relay exits at once.
	config := &container.Config{Image: agentRef, Cmd: []string{agent.RelayArg}, Labels: c.labels()}
	host := &container.HostConfig{NetworkMode: "none"}
	s.restrict(config, host)

	created, err := c.cli.ContainerCreate(ctx, config, host, nil, nil, c.networkName()+".mounts")
	if err != nil {
		return err
	}
	return c.cli.ContainerStart(ctx, created.ID, container.StartOptions{})
}

// isStatic reports whether path is a statically linked executable.
func isStatic(path string) bool {
	loader, err := interpreter(path)
	return loader == "" && err == nil
}

// pack puts the files of the binaries into the images.
func (s *sandbox) pack(ctx context.Context, binaries []binary) error {
	for _, b := range binaries {
		if _, isPacked := s.env[sourceOf(b.Process)]; isPacked {
			continue
		}

		r, err := packRecipe(ctx, b.Process)
		if err != nil {
			return fmt.Errorf("pack %s: %w", b.Binary, err)
		}
		maps.Copy(s.files, r.files)
		s.env[sourceOf(b.Process)] = r.env
	}
	return nil
}

// mount gives the binaries a view of this machine. It creates the folder "copies"; see [hostView.mounts].
func (s *sandbox) mount(ctx context.Context, binaries []binary, daemon localDaemon, copies string) error {
	homes := homeFolders()

	// The description's owner can read its private files. But root could read the system's secrets too.
	owner := ownerOf(binaries[0].Folder)
	mayActAsOwner := os.Geteuid() == 0 || os.Geteuid() == owner
	if owner != 0 && homes[owner] != "" && mayActAsOwner && !daemon.isRootless {
		s.uid = owner
	}

	private := append(slices.Collect(maps.Values(homes)), os.Getenv("HOME"), daemon.socket)
	view := newHostView(s.uid, private)
	if slices.ContainsFunc(binaries, binary.packsInstalledFiles) {
		view.hideSettings()
	}
	for _, b := range binaries {
		if err := CheckRuns(b.Process); err != nil {
			return unavailableImagef("%w; %s", err, notLinuxAdvice)
		}
		packed, err := view.addProcess(ctx, b.Process, b.files)
		if err != nil {
			return err
		}

		libraries := libraryPath(packed, filepath.SplitList(os.Getenv("LD_LIBRARY_PATH"))...)
		s.env[sourceOf(b.Process)] = append(libraries, "PATH="+os.Getenv("PATH")+":"+systemPath)
	}

	if err := os.Mkdir(copies, 0o700); err != nil {
		return err
	}
	mounts, packed, err := view.mounts(copies)
	for _, path := range packed {
		s.files[path] = path
	}

	// A rootless daemon's /etc consists of links into a mount below it. That mount may stay writable, but the nodes' user
	// owns no file of this machine.
	for _, m := range mounts {
		if daemon.isRootless && m.Target == "/etc" {
			m.BindOptions.NonRecursive = false
		}
	}

	s.view, s.mounts, s.links = view, mounts, view.links
	return err
}

// systemPath is Docker's default PATH. A user's own often lacks /usr/sbin, where servers are installed.
const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// homeFolders returns the home folders of root and of the people in /etc/passwd, by their user IDs.
func homeFolders() map[int]string {
	const firstPerson = 1000 // the accounts of services have homes such as /bin

	homes := map[int]string{}
	passwd, _ := os.ReadFile("/etc/passwd")
	for line := range strings.Lines(string(passwd)) {
		fields := strings.Split(line, ":")
		if len(fields) < 6 {
			continue
		}
		if uid, err := strconv.Atoi(fields[2]); err == nil && (uid == 0 || uid >= firstPerson) {
			homes[uid] = fields[5]
		}
	}
	return homes
}

// recipe returns the recipe for the image of p.
func (s *sandbox) recipe(p cluster.Process) recipe {
	p.Binary = checkout.Absolute(p.Binary)
	r := recipe{
		name: packedImage, files: s.files, links: s.links, uid: s.uid,
		entry: imagePath(p.Binary), env: append([]string{"HOME=/tmp"}, s.env[sourceOf(p)]...),
	}

	// The reference node is no secret, wherever Senkei is installed.
	for name, path := range s.files {
		if s.hasUserBinaries() && checkout.IsPrivate(path, "") {
			r.private = append(r.private, name)
		}
	}
	return r
}

// entrypoint returns the command that starts p, or nil for the entry point of its image.
//
// A container's first process ignores every signal for which it has no handler, even its own SIGKILL. Scripts rarely have
// handlers, so a described program that may be a script or an interpreter runs below an init process.
func (s *sandbox) entrypoint(p cluster.Process) []string {
	i := slices.IndexFunc(initPrograms, isProgram)
	if s.mounts == nil || i < 0 || p.Folder == "" || isStatic(p.Binary) {
		return nil
	}
	return []string{initPrograms[i], "--", checkout.Absolute(p.Binary)}
}

var _ traits.ExitAdviser = (*Cluster)(nil)

// ExitAdvice says what to try if a node has exited for lack of a file. It returns "" unless a node starts from one of the
// user's binaries.
func (c *Cluster) ExitAdvice() string { return c.sandbox.exitAdvice() }

// exitAdvice applies to any exit: programs have too many ways to report a missing file, so their logs cannot tell. s may
// be nil.
func (s *sandbox) exitAdvice() string {
	if s == nil || !s.hasUserBinaries() {
		return ""
	}
	return fmt.Sprintf("If the node lacked a file in its container, list that under pack, or pass --runtime local. "+
		"In a container, a binary runs as user %d with HOME=/tmp, sees only some files of this machine, and can create "+
		"files in {{.Data}} and /tmp. Set search paths such as PYTHONPATH under env.", s.uid)
}

// advise adds the advice to the error of a first start, if a node has exited.
func (s *sandbox) advise(err error) error {
	advice := s.exitAdvice()
	if advice == "" || !errors.Is(err, cluster.ErrExited) {
		return err
	}
	return fmt.Errorf("%w\n%s", err, advice)
}
