package loop

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// This file lets a step wait for a log line or a function, by a [cluster.Watch].
//
// A watch is opened only when the step begins to wait for its event. So the step has no effect on a simulated run until then.
//
// If a function is the step's last event, its watch stays open, and so holds the goroutine inside the function. It is closed
// when the fault is in force, has failed or is skipped, and at the latest shortly after the injection began. That limit
// serves the faults that need the node to go on, such as a shutdown or a maintenance request.

const (
	// holdTime is how long a goroutine is held once the injection has begun. The fault overtakes the function meanwhile.
	holdTime = 300 * time.Millisecond
	// crashHoldTime replaces holdTime for a crash point, so that the next disk calls are the function's own.
	crashHoldTime = time.Millisecond
)

// trigger is the latest event of a step that one node caused.
type trigger struct {
	event nemesis.Event
	node  history.NodeID // empty if there has been no such event
}

// holdsGoroutine reports whether the step keeps its trigger inside a function.
func (s *step) holdsGoroutine() bool { return s.watch != nil && len(s.awaited) == 0 }

// openWatchIfDue opens a watch if the step has begun to wait for an event that needs one.
func (lc *lifecycle) openWatchIfDue(s *step, now time.Duration) {
	if !s.lacksWatch() || now < s.waitStart {
		return
	}

	event := s.awaited[0]
	watch, err := lc.newWatch(event)
	if err != nil {
		lc.failWatch(s, err)
		return
	}
	s.watch = watch

	var node history.NodeID
	lc.cluster.Act(&cluster.Action{
		Name: "wait for " + string(event),
		Do: func(ctx context.Context) (err error) {
			node, err = watch.Wait(ctx)
			return err
		},
		Done: func(err error) error {
			switch {
			case s.watch == nil: // the step is over
			case err != nil:
				lc.failWatch(s, err)
			default:
				s.passEvent(node, lc.cluster.Now())
			}
			return nil
		},
	})
}

// lacksWatch reports whether the step's next event needs a watch that is not open yet.
func (s *step) lacksWatch() bool {
	return s.stage == waiting && s.watch == nil && len(s.awaited) > 0 && s.awaited[0].HasTrigger()
}

func (lc *lifecycle) newWatch(e nemesis.Event) (cluster.Watch, error) {
	if name, count, ok := e.Function(); ok {
		trapper, err := cluster.As[cluster.Trapper](lc.cluster)
		if err != nil {
			return nil, err
		}
		return trapper.WatchFunction(name, count)
	}

	watcher, err := cluster.As[cluster.LogWatcher](lc.cluster)
	if err != nil {
		return nil, err
	}
	text, _ := e.Log()
	pattern, err := regexp.Compile(text)
	if err != nil {
		return nil, err
	}
	return watcher.WatchLogs(pattern)
}

// failWatch gives up a step, with all its repetitions, because its event cannot be seen.
func (lc *lifecycle) failWatch(s *step, err error) {
	lc.recordMiss(s, fmt.Errorf("it could not wait for %s: %w", describeEvent(s.awaited[0]), err))
	s.cancel()
}

// passEvent notes that a node has caused the event that the step's watch waited for.
func (s *step) passEvent(node history.NodeID, now time.Duration) {
	event := s.awaited[0]
	s.trigger = trigger{event, node}
	s.awaited, s.waitStart = s.awaited[1:], now

	if _, _, isFunction := event.Function(); !isFunction || len(s.awaited) > 0 {
		s.closeWatch()
	}
	s.updateDueTime()
}

// releaseIfDue lets the step's goroutine go on if the injection has taken too long. It returns when the step's watch next
// needs to be opened or closed.
func (s *step) releaseIfDue(now time.Duration) time.Duration {
	if s.lacksWatch() {
		return s.waitStart
	}
	if s.stage != injecting || !s.holdsGoroutine() {
		return never
	}

	release := s.attempt.begun + holdTime
	if _, isCrash := s.attempt.fault.(nemesis.Crash); isCrash {
		release = s.attempt.begun + crashHoldTime
	}
	if now < release {
		return release
	}
	s.closeWatch()
	return never
}

func (s *step) closeWatch() {
	if s.watch != nil {
		s.watch.Close()
		s.watch = nil
	}
}

// describeTrigger returns the step's [nemesis.Step.Triggered], as its injection begins. It quotes the pattern and not the
// line, which may hold a secret.
func (s *step) describeTrigger() string {
	t := s.trigger
	if pattern, ok := t.event.Log(); ok {
		return fmt.Sprintf("after %s logged '%s'", t.node, pattern)
	}

	name, count, ok := t.event.Function()
	if !ok {
		return ""
	}
	if count > 1 {
		name = fmt.Sprintf("%s (operation %d)", name, count)
	}
	if s.holdsGoroutine() {
		return fmt.Sprintf("while %s was in %s", t.node, name)
	}
	return fmt.Sprintf("after %s reached %s", t.node, name)
}

// noteIdleStall records a miss if the attempt's fault is a stall in a function, and has stopped no goroutine.
func (lc *lifecycle) noteIdleStall(a *attempt) {
	stall, ok := a.fault.(nemesis.Stall)
	if !ok || stall.Function == "" {
		return
	}
	trapper, err := cluster.As[cluster.Trapper](lc.cluster)
	if err != nil {
		return
	}

	for _, n := range stall.Targets.Names {
		if _, reached := trapper.FunctionStall(n, stall.Function); reached {
			return
		}
	}
	lc.recordMiss(a.step, errIdleStall)
	a.missedPoint = true
}
