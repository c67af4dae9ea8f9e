package docker

import (
	"archive/tar"
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"

	"senkei/harness/cluster/compose/services"
	"senkei/history"
)

// This file translates the settings of a compose service into those of two containers. The net container (see
// net_container.go) gets the host names, the address and the network sysctls. The program container gets all
// other settings.

// addressPool returns the fixed subnet of the run's network, or nil if the daemon may choose one.
func (c *Cluster) addressPool() *network.IPAM {
	if c.layout == nil || !c.layout.Project.Subnet.IsValid() {
		return nil
	}
	pool := network.IPAMConfig{Subnet: c.layout.Project.Subnet.String()}
	if gateway := c.layout.Project.Gateway; gateway.IsValid() {
		pool.Gateway = gateway.String()
	}
	return &network.IPAM{Config: []network.IPAMConfig{pool}}
}

// applyNetworkSettings applies a compose service's network settings to its net container, the container that
// owns the network namespace. The container that runs the service's program joins that namespace, and so
// inherits the host name and /etc/hosts.
func (c *Cluster) applyNetworkSettings(
	s *services.Service, config *container.Config, host *container.HostConfig,
) *network.NetworkingConfig {
	config.Hostname = s.Hostname
	config.Domainname = s.Domain
	host.ExtraHosts = s.ExtraHosts
	host.Sysctls, _ = splitSysctls(s.Sysctls)
	endpoint := &network.EndpointSettings{Aliases: s.Aliases}
	for _, link := range s.Links {
		endpoint.Links = append(endpoint.Links, c.netName(&node{id: history.NodeID(link.Service)})+":"+link.Alias)
	}
	if s.Address.IsValid() {
		endpoint.IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: s.Address.String()}
	}
	return &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{c.networkName(): endpoint}}
}

// splitSysctls separates the kernel settings that belong to the network namespace from the others.
func splitSysctls(all map[string]string) (networking, others map[string]string) {
	networking, others = map[string]string{}, map[string]string{}
	for name, value := range all {
		if strings.HasPrefix(name, "net.") {
			networking[name] = value
		} else {
			others[name] = value
		}
	}
	return networking, others
}

// createService creates the container of a service.
func (c *Cluster) createService(ctx context.Context, n *node, image string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := detachedContext(ctx)
	defer cancel()
	config, host := serviceConfig(n.service)
	config.Image = image
	config.Labels = c.nodeLabels(n)
	host.NetworkMode = container.NetworkMode("container:" + n.net)
	if slices.Contains(c.helpers, n) {
		host.RestartPolicy = restartPolicy(n.service.Restart)
	}
	if err := c.addMounts(ctx, n, host); err != nil {
		return err
	}
	p := &program{name: string(n.id), container: c.nodeName(n)}
	if _, err := c.cli.ContainerCreate(ctx, config, host, nil, nil, p.container); err != nil {
		return err
	}
	n.programs = []*program{p}
	return nil
}

// startService starts the container of a service, and first creates it if necessary.
func (c *Cluster) startService(ctx context.Context, n *node, image string) error {
	if len(n.programs) == 0 {
		if err := c.createService(ctx, n, image); err != nil {
			return err
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := detachedContext(ctx)
	defer cancel()
	p := n.programs[0]
	if err := c.fillDisk(ctx, n); err != nil {
		return err
	}
	for _, file := range n.service.Files {
		if err := c.writeServiceFile(ctx, p, file); err != nil {
			return fmt.Errorf("write %s: %w", file.Target, err)
		}
	}
	if disk := c.disks[n.id]; disk != nil {
		if err := disk.Settle(); err != nil {
			return err
		}
	}
	return c.cli.ContainerStart(ctx, p.container, container.StartOptions{})
}

// serviceConfig translates a compose service into container settings. It leaves out the settings that depend
// on the run, such as mounts and the network.
func serviceConfig(s *services.Service) (*container.Config, *container.HostConfig) {
	config := &container.Config{
		Entrypoint: s.Entrypoint,
		Cmd:        s.Command,
		Env:        s.Env,
		User:       s.User,
		WorkingDir: s.WorkingDir,
		StopSignal: s.StopSignal,
		OpenStdin:  s.OpenStdin,
	}
	if h := s.Health; h != nil {
		config.Healthcheck = &container.HealthConfig{
			Test:          h.Test,
			Interval:      h.Interval,
			Timeout:       h.Timeout,
			StartPeriod:   h.StartPeriod,
			StartInterval: h.StartInterval,
			Retries:       h.Retries,
		}
	}
	host := &container.HostConfig{
		LogConfig:      logConfig(),
		GroupAdd:       s.Groups,
		CapAdd:         s.CapAdd,
		CapDrop:        s.CapDrop,
		ReadonlyRootfs: s.ReadOnly,
		ShmSize:        s.ShmSize,
	}
	_, host.Sysctls = splitSysctls(s.Sysctls)
	if s.Init {
		host.Init = new(true)
	}
	for _, l := range s.Ulimits {
		host.Ulimits = append(host.Ulimits, &container.Ulimit{Name: l.Name, Soft: l.Soft, Hard: l.Hard})
	}
	return config, host
}

// restartPolicy parses a policy such as "always" or "on-failure:3".
func restartPolicy(text string) container.RestartPolicy {
	name, retries, _ := strings.Cut(text, ":")
	count, _ := strconv.Atoi(retries) // a missing count gives 0, which means no limit
	return container.RestartPolicy{Name: container.RestartPolicyMode(name), MaximumRetryCount: count}
}

// writeServiceFile puts a file into a container. The daemon creates any missing parent folders.
func (c *Cluster) writeServiceFile(ctx context.Context, p *program, f services.File) error {
	name := strings.TrimPrefix(path.Clean(f.Target), "/")
	header := tar.Header{Name: name, Mode: int64(f.Mode), Uid: f.UID, Gid: f.GID}
	return c.upload(ctx, p.container, func(tw *tar.Writer) error { return writeEntry(tw, &header, f.Content) })
}
