package userfaults

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/owner"
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// WithFaults wraps r to add user-defined faults. If a system defines any, Start returns a cluster that
// implements cluster.Commander. The second argument names the run in the output of "senkei heal".
func WithFaults(r cluster.Runtime, run string) cluster.Runtime { return faultRuntime{r, run} }

type faultRuntime struct {
	cluster.Runtime
	run string
}

func (r faultRuntime) Offers(sys cluster.System) cluster.Offers {
	offers := r.Runtime.Offers(sys)
	if source, err := cluster.SystemAs[cluster.FaultSource](sys); err == nil {
		maps.Copy(offers, source.FaultOffers())
	}
	return offers
}

func (r faultRuntime) Start(
	ctx context.Context, sys cluster.System, object history.Object, nodes []history.NodeID,
) (cluster.Cluster, error) {
	c, err := r.Runtime.Start(ctx, sys, object, nodes)
	source, lacks := cluster.SystemAs[cluster.FaultSource](sys)
	if err != nil || lacks != nil || len(source.FaultOffers()) == 0 {
		return c, err
	}
	return &commander{
		Cluster: c, sys: sys, source: source, runner: newRunner(sys), run: r.run, faults: map[string]*faultState{},
	}, nil
}

// commander implements cluster.Commander.
type commander struct {
	cluster.Cluster
	sys    cluster.System
	source cluster.FaultSource
	runner runner
	run    string

	mu      sync.Mutex
	faults  map[string]*faultState // by name
	closing bool                   // no further fault may be injected
}

// faultState tracks the unhealed injections of one user-defined fault.
type faultState struct {
	mu sync.Mutex // held while injecting or healing, since two injections may share a heal command
	// pending holds one entry for each distinct heal command that must still succeed.
	pending []*pendingHeal
}

// pendingHeal is a recorded heal command that has not succeeded yet.
type pendingHeal struct {
	record
	injected bool // an inject command succeeded, or was cut short
}

func (s *faultState) find(heal []string) *pendingHeal {
	for _, p := range s.pending {
		if slices.Equal(p.Commands.Heal, heal) {
			return p
		}
	}
	return nil
}

// Unwrap returns the underlying cluster.
func (c *commander) Unwrap() cluster.Cluster { return c.Cluster }

// lock locks and returns the state of the named fault. The caller must unlock its mu. lock returns an error
// once Close has begun.
func (c *commander) lock(fault string) (*faultState, error) {
	c.mu.Lock()
	if c.faults[fault] == nil {
		c.faults[fault] = &faultState{}
	}
	s := c.faults[fault]
	c.mu.Unlock()

	s.mu.Lock()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing {
		s.mu.Unlock()
		return nil, errors.New("the run is ending")
	}
	return s, nil
}

// InjectDefined records how to heal the fault, and then injects it. If several nodes have the same command, that
// command runs only once.
func (c *commander) InjectDefined(ctx context.Context, fault string, nodes []history.NodeID) error {
	s, err := c.lock(fault)
	if err != nil {
		return err
	}
	defer s.mu.Unlock()
	var all []cluster.FaultCommands
	var distinct [][]string
	for _, n := range nodes {
		commands, err := c.source.FaultCommands(fault, n)
		if err != nil {
			return err
		}
		if len(commands.Heal) > 0 && s.find(commands.Heal) == nil {
			r := record{
				Run: c.run, Owner: owner.Self(), Fault: fault + " " + string(n), Commands: commands,
				SecretSources: c.runner.secretSources,
			}
			if err := r.write(); err != nil {
				return fmt.Errorf("record how to heal it: %w", err)
			}
			s.pending = append(s.pending, &pendingHeal{record: r})
		}
		all = append(all, commands)
		if indexOf(distinct, commands.Inject) < 0 {
			distinct = append(distinct, commands.Inject)
		}
	}
	failures, err := live.Gather(distinct, func(command []string) (error, error) {
		_, err := c.runner.execute(ctx, all[0].Dir, command)
		return err, err
	})
	for _, commands := range all {
		failure := failures[indexOf(distinct, commands.Inject)]
		if p := s.find(commands.Heal); p != nil && (failure == nil || ctx.Err() != nil) {
			p.injected = true
		}
	}
	return err
}

func indexOf(commands [][]string, command []string) int {
	return slices.IndexFunc(commands, func(other []string) bool { return slices.Equal(other, command) })
}

// HealDefined heals a user-defined fault on the given nodes, by running their pending heal commands. If a heal
// command fails, it stays pending, and Close tries it again.
func (c *commander) HealDefined(ctx context.Context, fault string, nodes []history.NodeID) error {
	s, err := c.lock(fault)
	if err != nil {
		return err
	}
	defer s.mu.Unlock()
	var due []*pendingHeal
	for _, n := range nodes {
		commands, err := c.source.FaultCommands(fault, n)
		if err != nil {
			continue // then nothing was injected on n
		}
		if p := s.find(commands.Heal); p != nil && !slices.Contains(due, p) {
			due = append(due, p)
		}
	}
	var failures []error
	for i, failure := range s.heal(ctx, c.runner, due) {
		// If the fault could not even be injected, its heal command will probably never succeed. Leave that
		// error for Close to report, so that the run does not keep waiting for the heal.
		if due[i].injected {
			failures = append(failures, failure)
		}
	}
	if err := errors.Join(failures...); err != nil {
		return err
	}
	return live.SideBySide(nodes, func(n history.NodeID) error { return c.finishStart(ctx, fault, n) })
}

// startTimeout limits the wait for a node that a fault has restarted, and startPollInterval is the pause between looks.
const startTimeout, startPollInterval = 3 * time.Minute, 50 * time.Millisecond

// finishStart lets the system do its work after a start, if the fault has restarted node n.
func (c *commander) finishStart(ctx context.Context, fault string, n history.NodeID) error {
	commands, err := c.source.FaultCommands(fault, n)
	if err != nil || !commands.AwaitsStart {
		return nil // after an error, nothing was injected on n
	}
	prober, err := cluster.As[cluster.Prober](c.Cluster)
	if err != nil {
		return err
	}

	traits.NoteStart(c.sys, n)
	return live.Poll(ctx, startTimeout, startPollInterval, func(ctx context.Context) error { return prober.Ready(ctx, n) })
}

// heal runs the heal commands of the given entries concurrently, and returns the result of each. If a command
// succeeds, its record is deleted and its entry is removed from s.pending.
func (s *faultState) heal(ctx context.Context, r runner, due []*pendingHeal) []error {
	results, _ := live.Gather(due, func(p *pendingHeal) (error, error) {
		if err := r.heal(ctx, p.Commands); err != nil {
			return err, nil
		}
		return p.remove(), nil
	})
	s.pending = slices.DeleteFunc(s.pending, func(p *pendingHeal) bool {
		i := slices.Index(due, p)
		return i >= 0 && results[i] == nil
	})
	return results
}

// ConfirmDefined runs the fault's confirm command for node n, and reports whether the fault is in force. If
// the command fails, or its answer differs from expected, ConfirmDefined pauses before it returns. The
// caller can therefore poll it in a plain loop.
func (c *commander) ConfirmDefined(ctx context.Context, fault string, n history.NodeID, expected bool) (bool, error) {
	commands, err := c.source.FaultCommands(fault, n)
	if err != nil {
		return false, err
	}
	if len(commands.Confirm) == 0 {
		return false, errors.New("it has no confirm command")
	}
	found, err := c.runner.inForce(ctx, commands)
	if err != nil || found != expected {
		pause(ctx)
	}
	return found, err
}

// Close heals every fault that may be in force, and then closes the cluster. If an inject command is still running,
// Close first waits for it. Killing the command would be unsafe: a server that has already received the command's
// request might apply the fault after Close has healed it.
func (c *commander) Close() error {
	c.mu.Lock()
	c.closing = true
	faults := maps.Clone(c.faults)
	c.mu.Unlock()
	var failures []error
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		s := faults[name]
		s.mu.Lock()
		due := slices.Clone(s.pending)
		for i, failure := range s.heal(context.Background(), c.runner, due) {
			if failure != nil {
				failures = append(failures, fmt.Errorf("%s may still be in force; `senkei heal` tries again: %w",
					due[i].Fault, failure))
			}
		}
		s.mu.Unlock()
	}
	return errors.Join(append(failures, c.Cluster.Close())...)
}
