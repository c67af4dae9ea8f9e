package live

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds back the restart of a node until it can reach the roles that it needs; see cluster.Role.After. Such a
// node may exit or panic if it starts without them, and that would be Senkei's doing.

const (
	rolePollInterval = 50 * time.Millisecond
	// roleLinkTimeout is how long a connection between two nodes may take, for the link to count as working.
	roleLinkTimeout = 200 * time.Millisecond
)

// Observable is a cluster that can tell whether its nodes run, and whether they can reach each other.
type Observable interface {
	Witness
	cluster.LinkTester
}

// StartAfterRoles waits until node n can reach the roles that it needs, and then calls start, which must start the node
// and wait until it is ready. If ctx ends first, the error wraps [cluster.ErrHeldBack].
//
// Another fault may take a role away while the node is starting. If the node then exits, it is held back again.
func (s *Shell) StartAfterRoles(ctx context.Context, n history.NodeID, c Observable, start func() error) error {
	role, _ := s.Roles().Of(n)
	if len(role.After) == 0 || c.Exited(ctx, n) == nil {
		return start()
	}

	began := s.Now()
	for {
		err := Poll(ctx, readyTimeout, rolePollInterval, func(ctx context.Context) error {
			err := s.reachesRoles(ctx, n, role.After, c)
			if err != nil {
				s.holds.extend(n, began, 0)
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("%w: %v", cluster.ErrHeldBack, err)
		}

		err = start()
		if !errors.Is(err, cluster.ErrExited) || !s.lacksRoles(ctx, n, role.After, c) {
			s.holds.end(n, s.Now())
			return err
		}
		s.holds.extend(n, began, 1)
	}
}

// lacksRoles reports whether node n cannot reach one of the named roles. The end of ctx does not pass for that.
func (s *Shell) lacksRoles(ctx context.Context, n history.NodeID, names []string, c Observable) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), attemptTimeout)
	defer cancel()
	return s.reachesRoles(ctx, n, names, c) != nil
}

// reachesRoles returns nil if node n can reach enough ready nodes of each of the named roles: a majority if the role has
// a quorum, and otherwise all.
func (s *Shell) reachesRoles(ctx context.Context, n history.NodeID, names []string, c Observable) error {
	for _, role := range s.Roles() {
		if !slices.Contains(names, role.Name) {
			continue
		}

		failures, _ := Gather(role.Nodes, func(to history.NodeID) (error, error) { return s.reaches(ctx, n, to, c), nil })
		failures = slices.DeleteFunc(failures, func(err error) bool { return err == nil })

		tolerated := 0
		if role.Quorum {
			tolerated = (len(role.Nodes) - 1) / 2
		}
		if len(failures) > tolerated {
			return fmt.Errorf("it needs the role %s, and %w", role.Name, failures[0])
		}
	}
	return nil
}

// reaches returns nil if the node "to" is ready, and the links between it and "from" work.
func (s *Shell) reaches(ctx context.Context, from, to history.NodeID, c Observable) error {
	links := []cluster.Link{{From: from, To: to}, {From: to, To: from}}
	results, err := c.TestLinks(ctx, links, cluster.LinkTest{Connect: true, Packets: 1, Bytes: 64, Wait: roleLinkTimeout})
	if err != nil {
		return err
	}
	if slices.ContainsFunc(results, func(r cluster.LinkResult) bool { return r.Received == 0 || r.Reset }) {
		return fmt.Errorf("it is cut off from %s", to)
	}

	// The test of the links takes time, so this comes last.
	return s.Answers(ctx, to)
}

// HeldStarts implements [cluster.StartHolder].
func (s *Shell) HeldStarts() []cluster.HeldStart {
	s.holds.mu.Lock()
	defer s.holds.mu.Unlock()

	all := slices.Clone(s.holds.ended)
	for _, h := range s.holds.open {
		h.To = s.Now()
		all = append(all, h)
	}
	return all
}

// holdLog records the restarts that were held back.
type holdLog struct {
	mu    sync.Mutex
	open  []cluster.HeldStart // at most one for each node; it may span several attempts to restart the node
	ended []cluster.HeldStart
}

// extend records that node n is held back, and adds to its exits. If it was not held back yet, it has been since the
// given time.
func (l *holdLog) extend(n history.NodeID, since time.Duration, exits int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.indexOf(n) < 0 {
		l.open = append(l.open, cluster.HeldStart{Node: n, From: since})
	}
	l.open[l.indexOf(n)].Exits += exits
}

// end records that node n has been started, if it was held back.
func (l *holdLog) end(n history.NodeID, now time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := l.indexOf(n); i >= 0 {
		l.open[i].To = now
		l.ended = append(l.ended, l.open[i])
		l.open = slices.Delete(l.open, i, i+1)
	}
}

// indexOf returns the position of node n in l.open, or -1. l.mu must be held.
func (l *holdLog) indexOf(n history.NodeID) int {
	return slices.IndexFunc(l.open, func(h cluster.HeldStart) bool { return h.Node == n })
}
