package sim

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"senkei/harness/cluster"
)

// task is an action that can wait for virtual time to pass, such as a membership change. It lets the action
// be written as sequential code that calls World.sleep. A task is a coroutine, so it never runs at the same
// time as the event loop.
type task struct {
	resume func() (time.Duration, bool)
	stop   func()
	yield  func(time.Duration) bool
}

// errStopped is returned to an action that StopActions has cancelled.
var errStopped = errors.New("the action was stopped")

// Act starts an action, as [World.Do] does. Once the action has finished, [World.Await] returns its
// completion. The action's timeout is ignored.
func (w *World) Act(a *cluster.Action) {
	w.Do(a.Do, func(err error) {
		w.completions = append(w.completions, cluster.Completion{Action: a, Err: err})
	})
}

// Do starts an action as a coroutine (see the type task). The action runs immediately, until it first has
// to wait for virtual time to pass. Do then returns, and the event loop resumes the action when the wait is
// over.
//
// When the action finishes, its error is passed to the callback "then".
func (w *World) Do(action func(ctx context.Context) error, then func(error)) {
	t := &task{}
	w.tasks = append(w.tasks, t)
	var err error
	t.resume, t.stop = iter.Pull(func(yield func(time.Duration) bool) {
		t.yield = yield
		err = action(context.Background())
	})
	w.resumeTask(t, func() { then(err) })
}

// resumeTask runs t until it sleeps or finishes. If t sleeps, resumeTask schedules its wake-up. If t
// finishes, resumeTask calls the callback ended.
func (w *World) resumeTask(t *task, ended func()) {
	if !slices.Contains(w.tasks, t) {
		return // it was stopped
	}
	before := w.task
	w.task = t
	wake, waits := t.resume()
	w.task = before
	if !waits {
		w.tasks = slices.DeleteFunc(w.tasks, func(other *task) bool { return other == t })
		ended()
		return
	}
	w.Call(wake, func() { w.resumeTask(t, ended) })
}

// sleep suspends the current task for d of virtual time. It returns errStopped if the task is
// cancelled.
func (w *World) sleep(d time.Duration) error {
	if !w.task.yield(w.now + d) {
		return errStopped
	}
	return nil
}

// StopActions cancels all waiting actions. A cancelled action never completes, and its effects so far are not undone.
func (w *World) StopActions() {
	for _, t := range w.tasks {
		t.stop()
	}
	w.tasks = nil
}
