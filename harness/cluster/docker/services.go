package docker

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"golang.org/x/sync/errgroup"

	"senkei/harness/cluster/compose/services"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file starts the services of a compose file, in the order that their depends_on settings require. A helper is a
// service that is not a node of the cluster, such as an init job.

const (
	// conditionPollInterval is how often a service's state is read while a dependent service waits for it.
	conditionPollInterval = 100 * time.Millisecond
	// conditionTimeout limits how long a service waits for a dependency. Without it, a job that never exits
	// would block the service forever.
	conditionTimeout = 10 * time.Minute
	// waitNoticeDelay is how long a service may wait for a dependency before a progress message tells the user about
	// the wait.
	waitNoticeDelay = 5 * time.Second
)

// adoptServices matches each node with the compose service of the same name. Services that are not cluster
// nodes, such as init jobs, are stored in c.helpers.
func (c *Cluster) adoptServices(layout *services.Layout) {
	c.layout = layout
	for id, n := range c.nodes {
		n.service = layout.Project.Service(string(id))
		n.setPorts(layout.Ports(id))
	}
	for _, s := range layout.Helpers() {
		c.helpers = append(c.helpers, &node{id: history.NodeID(s.Name), service: s})
	}
}

func (c *Cluster) nodesAndHelpers() []*node {
	var all []*node
	for _, id := range c.order {
		all = append(all, c.nodes[id])
	}
	return append(all, c.helpers...)
}

// startServices starts all services, and only then waits until the nodes are ready. Waiting for each node as
// it starts could hang: many nodes serve only after an init job has run, and that job starts after the nodes.
func (c *Cluster) startServices(ctx context.Context, agentRef string, opts Options) error {
	all := c.nodesAndHelpers()
	if i := slices.IndexFunc(all, func(n *node) bool { return n.service == nil }); i >= 0 {
		return fmt.Errorf("the compose file has no service %s", all[i].id)
	}
	opts.Progress = serialize(opts.Progress) // services start concurrently
	images, err := c.serviceImages(ctx, opts.Progress)
	if err != nil {
		return err
	}
	if err := c.checkDisks(ctx, images, opts.Progress); err != nil {
		return err
	}
	opts.Progress(fmt.Sprintf("starting %d services", len(all)))
	if err := c.startNets(ctx, agentRef, opts.Progress); err != nil {
		return err
	}
	c.launches() // called for its side effect: System.Launch learns the nodes' addresses
	if err := c.createVolumes(ctx, agentRef); err != nil {
		return err
	}
	if err := c.createInOrder(ctx, images); err != nil {
		return err
	}
	if err := c.startInOrder(ctx, images, opts.Progress); err != nil {
		return err
	}
	c.watchHelpers(opts.Progress)
	return live.Start(ctx, c.order, c.nodes, c.awaitReady)
}

// serialize wraps progress in a mutex, so that several goroutines may call it.
func serialize(progress func(string)) func(string) {
	var mu sync.Mutex
	return func(line string) {
		mu.Lock()
		defer mu.Unlock()
		progress(line)
	}
}

// serviceImages returns a map from each service's name to its image. It builds the image of any service that
// has a build section. It never pulls an image: if one is missing, it returns an error.
func (c *Cluster) serviceImages(ctx context.Context, progress func(string)) (map[string]string, error) {
	all := c.layout.Project.Services
	images := map[string]string{}
	var pulls []string
	var advice string
	for _, s := range all {
		if s.Build != nil {
			continue
		}
		images[s.Name] = s.Image
		_, err := c.cli.ImageInspect(ctx, s.Image)
		if cerrdefs.IsNotFound(err) {
			pulls = append(pulls, "docker pull "+s.Image)
			if slices.Contains(c.layout.Helpers(), s) {
				advice += c.layout.Project.OmissionAdvice(s)
			}
		} else if err != nil {
			return nil, fmt.Errorf("image of %s: %w", s.Name, err)
		}
	}
	if len(pulls) > 0 {
		slices.Sort(pulls)
		return nil, unavailableImagef("the Docker daemon lacks images, and Senkei pulls none; build them, or run\n  %s%s",
			strings.Join(slices.Compact(pulls), "\n  "), advice)
	}
	for i, s := range all {
		if s.Build == nil {
			continue
		}
		first := slices.IndexFunc(all, func(other *services.Service) bool { return reflect.DeepEqual(other.Build, s.Build) })
		if first < i {
			images[s.Name] = images[all[first].Name]
			continue
		}
		r, err := buildRecipe(*s.Build)
		if err == nil {
			images[s.Name], err = c.ensureImage(ctx, r, progress)
		}
		if err != nil {
			return nil, fmt.Errorf("build %s: %w", s.Name, err)
		}
	}
	return images, nil
}

// inOrder calls do for each service, once it has returned for all dependencies of that service. It cannot deadlock,
// because the parser has rejected dependency cycles.
func (c *Cluster) inOrder(ctx context.Context, do func(context.Context, *node) error) error {
	done := map[string]chan struct{}{}
	for _, s := range c.layout.Project.Services {
		done[s.Name] = make(chan struct{})
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, n := range c.nodesAndHelpers() {
		group.Go(func() error {
			for _, d := range n.service.DependsOn {
				select {
				case <-done[d.Service]:
				case <-ctx.Done():
					return ctx.Err()
				}
			}
			if err := do(ctx, n); err != nil {
				return err
			}
			close(done[n.service.Name])
			return nil
		})
	}
	return group.Wait()
}

// createInOrder creates the containers before any of them runs, as Compose does. Docker fills a volume from a new
// container's image only while the volume is empty, which it may no longer be after an init job.
//
// A service that mounts part of a named volume is left to startService, because a job may have to create that part.
func (c *Cluster) createInOrder(ctx context.Context, images map[string]string) error {
	isVolumePart := func(m services.Mount) bool { return m.Kind == services.Volume && m.Subpath != "" }
	return c.inOrder(ctx, func(ctx context.Context, n *node) error {
		if slices.ContainsFunc(n.service.Mounts, isVolumePart) {
			return nil
		}
		if err := c.createService(ctx, n, images[n.service.Name]); err != nil {
			return fmt.Errorf("create %s: %w", n.id, err)
		}
		return nil
	})
}

// startInOrder starts each service once all its dependencies meet their conditions.
func (c *Cluster) startInOrder(ctx context.Context, images map[string]string, progress func(string)) error {
	byName := map[string]*node{}
	for _, n := range c.nodesAndHelpers() {
		byName[n.service.Name] = n
	}
	return c.inOrder(ctx, func(ctx context.Context, n *node) error {
		for _, d := range n.service.DependsOn {
			notice := time.AfterFunc(waitNoticeDelay, func() {
				progress(fmt.Sprintf("%s waits for %s (%s)", n.id, d.Service, d.Condition))
			})
			err := c.awaitCondition(ctx, byName[d.Service], d.Condition)
			notice.Stop()
			if err != nil && !d.Optional {
				return fmt.Errorf("%s depends on %s, but %w", n.id, d.Service, err)
			}
		}
		if err := c.startService(ctx, n, images[n.service.Name]); err != nil {
			return fmt.Errorf("start %s: %w", n.id, err)
		}
		return nil
	})
}

// awaitCondition waits until a service that has been started meets a depends_on condition, such as being
// healthy. It fails as soon as the service can no longer meet the condition.
func (c *Cluster) awaitCondition(ctx context.Context, n *node, condition services.Condition) error {
	if condition == services.Started {
		return nil
	}
	p := n.programs[0]
	return live.Poll(ctx, conditionTimeout, conditionPollInterval, func(ctx context.Context) error {
		info, err := c.cli.ContainerInspect(ctx, p.container)
		if err != nil {
			return err
		}
		state := info.State
		exited := !state.Running && !state.Restarting
		switch {
		case exited && condition == services.Completed && state.ExitCode == 0:
			return nil
		case exited:
			log := live.FormatLogTail(c.lastLines(ctx, p, live.LogTailLines))
			return live.Final{Err: fmt.Errorf("that exited with code %d; %s", state.ExitCode, log)}
		case condition == services.Completed:
			return errors.New("that still runs")
		default:
			return c.healthError(state.Health)
		}
	})
}

// healthError returns nil if the container is healthy. If further waiting is pointless, the error has the
// type live.Final, which tells live.Poll to stop retrying.
func (c *Cluster) healthError(h *container.Health) error {
	switch {
	case h == nil:
		return live.Final{Err: errors.New("that has no health check")}
	case h.Status == container.Healthy:
		return nil
	case h.Status == container.Unhealthy && len(h.Log) > 0:
		last := h.Log[len(h.Log)-1]
		return live.Final{Err: fmt.Errorf("that is unhealthy: its check exited with code %d: %s",
			last.ExitCode, textfmt.Escape(c.secrets.Text(strings.TrimSpace(last.Output))))}
	default:
		return errors.New("that is not healthy yet")
	}
}
