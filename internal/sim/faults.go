package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/raft"
)

// This file injects faults into a simulated cluster: crashes, pauses, and faults of links, clocks, CPUs and
// disks.
//
// The caller picks its targets by node name, such as n3. If World.Replace has swapped n3's server for a new
// one, a fault on n3 hits the new server.
//
// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

// forEachServer calls "do" for the current server of each node, and stops at the first error.
//
// Faults are injected through this function, so it also sets each node's slot.touchedAt to now. The
// liveness checks then give the node time to recover.
func (w *World) forEachServer(nodes []history.NodeID, do func(*server) error) error {
	for _, n := range nodes {
		st := w.slot(n)
		if st == nil {
			return fmt.Errorf("%q is not a node of this cluster", n)
		}
		st.touchedAt = w.now
		if err := do(st.server); err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
	}
	return nil
}

// Kill crashes the nodes' servers. Completed writes survive, even if they were not synced.
func (w *World) Kill(_ context.Context, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		w.trace.recordMoment(w.now, s, "crash", "is killed")
		w.crash(s, false)
		return nil
	})
}

// CutPower crashes the nodes' servers. Only a random prefix of their unsynced writes survives.
func (w *World) CutPower(_ context.Context, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		w.trace.recordMoment(w.now, s, "power", "loses power")
		w.crash(s, true)
		return nil
	})
}

// Restart starts the given nodes, skipping any that are already running. A server with a corrupt disk refuses
// to start and stays down, which is not an error.
func (w *World) Restart(_ context.Context, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		if s.process != nil || s.wiped {
			return nil
		}
		if err := w.start(s); err != nil && !s.disk.corrupt {
			return err
		}
		return nil
	})
}

// Pause freezes the nodes' servers. Their inputs queue up until Resume.
func (w *World) Pause(_ context.Context, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		if s.process == nil {
			return fmt.Errorf("it does not run")
		}
		w.trace.recordMoment(w.now, s, "pause", "is paused")
		s.paused = true
		return nil
	})
}

// Resume unfreezes the nodes' servers, which then receive the inputs that queued up during the pause.
// Clients' requests arrive first, followed by the messages from peers. The messages from each peer stay in
// order, but the peers take turns in a random order.
func (w *World) Resume(_ context.Context, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		if !s.paused {
			return nil
		}
		w.trace.recordMoment(w.now, s, "resume", "goes on")
		s.paused = false
		w.redeliverPeerMessages(s)
		w.wake(s)
		s.disk.startWrites()
		return nil
	})
}

// redeliverPeerMessages reorders the messages that queued up while s was paused. It takes the messages from
// peers out of the inbox, and schedules them to arrive again after a random delay. All messages from one peer
// get the same delay, so they stay in order.
func (w *World) redeliverPeerMessages(s *server) {
	life, kept := s.epoch, s.inbox[:0]
	for _, in := range s.inbox {
		if in.kind != inputPacket {
			kept = append(kept, in)
			continue
		}
		d := rng(draw(w.seed, drawResume, uint64(s.number), uint64(in.from.number), s.steps))
		w.Call(w.now+d.between(0, w.opts.Network.DelayMax), func() {
			if s.epoch == life {
				w.enqueueInput(s, in)
			}
		})
	}
	s.inbox = kept
}

// Cut drops all messages on the links. Messages that are already in flight are dropped too, unless the network is
// configured to let them through (Network.CutsSpare).
func (w *World) Cut(_ context.Context, links []cluster.Link) error {
	return w.updateLinks(links, func(r *linkFaults) { r.cut = true })
}

// CutKinds drops messages of these kinds, such as "Append".
func (w *World) CutKinds(_ context.Context, links []cluster.Link, kinds []string) error {
	if _, isReference := w.program.(*referenceProgram); isReference {
		var err error
		if kinds, err = withReferenceKinds(kinds); err != nil {
			return err
		}
	}
	return w.updateLinks(links, func(r *linkFaults) { r.kinds = kinds })
}

// paperKinds maps the Raft paper's names for messages to the reference node's.
var paperKinds = map[string]raft.MessageType{
	"AppendEntries": raft.Append, "RequestVote": raft.Vote, "InstallSnapshot": raft.Snapshot,
}

// withReferenceKinds adds the reference node's name for each of the paper's. It refuses a kind that the node never
// sends, because dropping it would count as a fault and do nothing.
func withReferenceKinds(kinds []string) ([]string, error) {
	var known []string
	for t := raft.Append; t <= raft.TimeoutNow; t++ {
		known = append(known, t.String())
	}
	all := slices.Clone(kinds)
	for _, kind := range kinds {
		if t, ok := paperKinds[kind]; ok {
			all = append(all, t.String())
		} else if !slices.Contains(known, kind) {
			return nil, fmt.Errorf("the nodes send no message %q: choose among %s", kind, strings.Join(known, ", "))
		}
	}
	return all, nil
}

// Mend undoes Cut and CutKinds on the links.
func (w *World) Mend(_ context.Context, links []cluster.Link) error {
	return w.updateLinks(links, func(r *linkFaults) { r.cut, r.kinds = false, nil })
}

// Shape applies the delay, loss and other disturbances of t to the links.
func (w *World) Shape(_ context.Context, links []cluster.Link, t cluster.Traffic) error {
	return w.updateLinks(links, func(r *linkFaults) { r.shape = &t })
}

// Unshape undoes Shape on the links. Messages in flight keep their delay, unless it may exceed four seconds.
func (w *World) Unshape(_ context.Context, links []cluster.Link) error {
	return w.updateLinks(links, func(r *linkFaults) {
		if r.shape != nil && r.shape.Delay+r.shape.Jitter > lingeringDelayMax {
			w.network.release(r)
		}
		r.shape = nil
	})
}

// baseRate returns the speed of a node's clock when no fault affects it, in parts per million of the true
// speed.
func (w *World) baseRate(st *slot) int {
	if st.number < len(w.opts.Rates) {
		return w.opts.Rates[st.number]
	}
	return trueRate
}

func (w *World) updateLinks(links []cluster.Link, change func(*linkFaults)) error {
	for _, l := range links {
		from, to := w.slot(l.From), w.slot(l.To)
		if from == nil || to == nil {
			return fmt.Errorf("%s>%s is not a link of this cluster", l.From, l.To)
		}
		r := &w.network.faults[from.number][to.number]
		r.changedAt = w.now
		change(r)
	}
	return nil
}

// Jump moves the nodes' clocks by the given amount, which may be negative.
func (w *World) Jump(_ context.Context, by time.Duration, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		w.trace.recordMoment(w.now, s, "fault", fmt.Sprintf("its clock jumps by %v", by))
		s.clock.set(w.now, s.clock.rate, by)
		return nil
	})
}

// Rate runs the nodes' clocks at the given percentage of their usual speed.
func (w *World) Rate(_ context.Context, percent int, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		w.trace.recordMoment(w.now, s, "fault", fmt.Sprintf("its clock runs at %d %%", percent))
		s.clock.set(w.now, w.baseRate(s.slot)/100*percent, 0)
		return nil
	})
}

// Strobe makes the nodes' clocks jump back and forth. Each clock is normal for one period, ahead by the given
// amount for the next, and so on.
func (w *World) Strobe(_ context.Context, by, period time.Duration, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		w.trace.recordMoment(w.now, s, "fault", fmt.Sprintf("its clock is put ahead by %v every %v", by, 2*period))
		s.clock.period, s.clock.strobe = period, by
		return nil
	})
}

// ReadClock reports how a node's clock differs from the true time: how far ahead it is, how fast it runs, and how
// far it jumps if a fault is making it jump back and forth.
func (w *World) ReadClock(_ context.Context, n history.NodeID) (cluster.ClockReading, error) {
	var r cluster.ClockReading
	err := w.forEachServer([]history.NodeID{n}, func(s *server) error {
		still := s.clock
		still.period = 0
		r = cluster.ClockReading{Ahead: still.at(w.now) - w.now, Rate: still.rate / (w.baseRate(s.slot) / 100)}
		if s.clock.period > 0 {
			r.Strobe = s.clock.strobe
		}
		return nil
	})
	return r, err
}

// Limit simulates a CPU limit by making the servers take longer to handle each input. For example, a limit of
// 25% makes them take four times as long. Memory limits are unsupported.
func (w *World) Limit(_ context.Context, l cluster.Limits, nodes ...history.NodeID) error {
	if l.Memory > 0 {
		return errors.ErrUnsupported
	}
	return w.forEachServer(nodes, func(s *server) error {
		if l.CPU != s.cpuPercent {
			w.trace.recordMoment(w.now, s, "fault", fmt.Sprintf("it has %d %% of a processor", cmp.Or(l.CPU, 100)))
		}
		s.cpuPercent = l.CPU
		return nil
	})
}

// The Trouble method injects a disk fault on the given nodes.
//
// For corruption (cluster.DiskRotten), it crashes the server, damages a log entry and tries to start the server
// again, because a server notices corruption only when it reads its disk at startup. A correct server refuses to
// start. If the server does start, the simulator records a finding.
func (w *World) Trouble(_ context.Context, f cluster.DiskFault, nodes ...history.NodeID) error {
	how := f.Trouble
	return w.forEachServer(nodes, func(s *server) error {
		w.trace.recordMoment(w.now, s, "fault", fmt.Sprintf("its disk is %s", how))
		if how != cluster.DiskRotten {
			s.disk.faults[how]++
			s.disk.setStrength(f)
			return nil
		}
		w.crash(s, false)
		if !s.disk.corruptEntry() {
			return errors.Join(errors.New("its disk holds no log entry that could rot"), w.start(s))
		}
		if w.start(s) == nil {
			w.fail("disk protocol", s.id, fmt.Sprintf("%s started from a damaged disk", s.id))
		}
		return nil
	})
}

// Cure ends a disk fault. A server that the fault stopped is restarted, and a server with a corrupt
// disk is replaced.
func (w *World) Cure(ctx context.Context, f cluster.DiskFault, nodes ...history.NodeID) error {
	how := f.Trouble
	return w.forEachServer(nodes, func(s *server) error {
		s.disk.faults[how] = max(0, s.disk.faults[how]-1)
		s.disk.setStrength(cluster.DiskFault{Trouble: how})
		switch how {
		case cluster.DiskRotten:
			if s.disk.corrupt {
				return w.Replace(ctx, s.slot.node)
			}
		case cluster.DiskFailing, cluster.DiskUnsyncable, cluster.DiskFull:
			return w.Restart(ctx, s.slot.node)
		case cluster.DiskStalled:
			s.disk.resume()
		}
		return nil
	})
}
