package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/container"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/processes"
)

// This file stops containers gracefully. It also finds a container's processes and its effective resource
// limits, by reading the host's /proc and cgroup file systems. Clock faults and [Cluster.Inspect] need that
// information.

// Terminate sends each container its stop signal, and returns once all the containers have stopped. It kills containers
// that are still running after live.StopGrace.
func (c *Cluster) Terminate(ctx context.Context, ids ...history.NodeID) error {
	return live.Each("terminate", ids, c.nodes, func(n *node) error {
		return n.each(func(p *program) error { return c.terminate(ctx, p) })
	})
}

func (c *Cluster) terminate(ctx context.Context, p *program) error {
	s, err := c.state(ctx, p)
	if err != nil {
		return err
	}
	if !s.Running {
		return fmt.Errorf("it does not run, its exit code was %d", s.ExitCode)
	}
	p.expectExit()
	return c.cli.ContainerStop(ctx, p.container, container.StopOptions{Timeout: new(int(live.StopGrace.Seconds()))})
}

// processes returns all processes in a node's containers. It finds them by their cgroups, and not by the PID
// that the daemon reports. The daemon may run on another machine or in another PID namespace, and its PID
// would then name an unrelated process here.
func (c *Cluster) processes(ctx context.Context, id history.NodeID) ([]processes.Process, error) {
	n := c.nodes[id]
	n.installMu.RLock()
	defer n.installMu.RUnlock()

	var all []processes.Process
	for _, p := range n.programs {
		info, err := c.cli.ContainerInspect(ctx, p.container)
		if err != nil {
			return nil, err
		}
		if !info.State.Running {
			continue
		}
		inside, err := containerProcesses(info.ID)
		if err != nil {
			return nil, err
		}
		if len(inside) == 0 {
			if info, err := c.cli.ContainerInspect(ctx, p.container); err == nil && !info.State.Running {
				continue // it has exited meanwhile
			}
			return nil, fmt.Errorf("no process of this machine is in the container of %s: the Docker daemon runs "+
				"elsewhere, or senkei is in a container itself: %w", p.name, errors.ErrUnsupported)
		}
		all = append(all, inside...)
	}
	return all, nil
}

// containerProcesses returns the processes of this machine that are in the container with the given ID.
func containerProcesses(id string) ([]processes.Process, error) {
	table, err := processes.Look()
	if err != nil {
		return nil, fmt.Errorf("look for the processes of a container: %w", err)
	}
	var all []processes.Process
	for _, p := range table.All() {
		if groups, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", p.ID)); err == nil &&
			cgroupsMention(string(groups), id) {
			all = append(all, p)
		}
	}
	return all, nil
}

// cgroupsMention reports whether a process is in the container with the given ID. The groups argument is
// the contents of the process's /proc/PID/cgroup.
//
// The function just searches that text for the ID, because cgroup paths take too many forms to parse:
//   - A container's cgroup is /docker/ID, or, under systemd, docker-ID.scope or libpod-ID.scope.
//   - The process may be in a child of that cgroup.
//   - The path may begin with ".." if Senkei itself runs in another cgroup.
func cgroupsMention(groups, id string) bool {
	return len(id) == idBytes && strings.Contains(groups, id)
}

// idBytes is the length of a full container ID. A full ID cannot appear by chance in the name of an unrelated cgroup.
const idBytes = 64

// cgroupLimits reads a container's effective limits from the cgroup of the given process, which must be in the
// container. It supports cgroup v1 and v2.
func cgroupLimits(id string, pid int) (cluster.Limits, error) {
	var l cluster.Limits
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	if err != nil {
		return l, err
	}
	if !cgroupsMention(string(text), id) {
		return l, errors.New("the process is a stranger")
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(fields) < 3 {
			continue
		}
		read := func(file string) string {
			content, err := os.ReadFile(filepath.Join("/sys/fs/cgroup", strings.TrimPrefix(fields[1], "name="),
				fields[2], file))
			if err != nil {
				return ""
			}
			return strings.TrimSpace(string(content))
		}
		quota, _, _ := strings.Cut(read("cpu.max"), " ")
		for _, text := range []string{quota, read("cpu.cfs_quota_us")} {
			if n, err := strconv.Atoi(text); err == nil && n > 0 {
				l.CPU = n * 100 / cpuPeriod
			}
		}
		for _, text := range []string{read("memory.max"), read("memory.limit_in_bytes")} {
			if n, err := strconv.Atoi(text); err == nil && n > 0 && n < unlimited {
				l.Memory = n / mebibyte
			}
		}
	}
	return l, nil
}

// networkIdentity returns a string that changes if something other than Senkei disconnects the node or changes its
// address. It is an error if the node's net container has stopped, or was restarted from outside.
func (c *Cluster) networkIdentity(ctx context.Context, n *node) (string, error) {
	c.addressMu.RLock()
	defer c.addressMu.RUnlock()
	info, err := c.inspectNet(ctx, n)
	if err != nil {
		return "", err
	}

	joined := info.NetworkSettings.Networks[c.networkName()]
	switch {
	case joined == nil || joined.EndpointID == "":
		return fmt.Sprintf("%.12s cut off from its network", info.ID), nil
	case joined.IPAddress != n.ip.String():
		return fmt.Sprintf("%.12s at %s", info.ID, joined.IPAddress), nil
	default:
		return fmt.Sprintf("%.12s at its own address", info.ID), nil
	}
}
