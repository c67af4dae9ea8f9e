package parallel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
)

// This file runs the tasks of a check, usually one for each key, in parallel and within one memory budget.
// History.Check is the usual entry point.

// Task judges one key, or a whole history.
type Task struct {
	Check func(ctx context.Context, lim checker.Limits) checker.Verdict
	// Stuck is the fallback verdict. It is used if Check is still running gracePeriod after time or memory
	// ran out.
	Stuck checker.Verdict
}

// Undecided returns an Unknown verdict.
func Undecided(property, key, reason string) checker.Verdict {
	return checker.Verdict{Property: property, Key: key, Summary: checker.SummaryUnknown, Reason: reason}
}

// stuckVerdict returns the verdict on a check whose model does not return.
func stuckVerdict(property, key string) checker.Verdict {
	v := Undecided(property, key, "a step of the model took longer than the time given")
	if key != "" {
		v.Reason = fmt.Sprintf("key %s: %s", history.ShowKey(key), v.Reason)
	}
	v.Remedy = checker.MoreTime
	return v
}

// CheckKeys checks the given keys on all processors, within one shared memory budget. It looks up the operations of a
// key only when it checks that key.
func CheckKeys(
	ctx context.Context, p checker.Keyed, lim checker.Limits, keys []string, lookup Lookup, faults []history.FaultInterval,
) checker.Verdict {
	tasks := make([]Task, len(keys))
	for i, key := range keys {
		tasks[i].Stuck = stuckVerdict(p.Name(), key)
		tasks[i].Check = func(ctx context.Context, lim checker.Limits) checker.Verdict {
			ops, err := lookup(key)
			if err != nil {
				return Undecided(p.Name(), key, err.Error())
			}
			return p.CheckKey(ctx, key, history.History{Ops: ops, Faults: faults}, lim)
		}
	}
	verdicts := Run(ctx, lim, tasks)
	violation.Sort(verdicts, faults)
	return checker.MergeKeys(p.Name(), verdicts...)
}

// PorcupineBytesFirst is Porcupine's memory for a first round of all keys. Most need no more, and would otherwise get no
// turn behind a few hopeless ones.
const PorcupineBytesFirst = 16 << 20

// Run returns the verdict of each task. The tasks first run in parallel, each with a share of the memory budget. Tasks
// that stay undecided then run again one at a time, each with the whole budget. Tasks are independent, so their order
// does not affect the verdicts.
func Run(ctx context.Context, lim checker.Limits, tasks []Task) []checker.Verdict {
	lim.MemoryBytes = cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)
	ctx, release := GuardMemory(ctx, lim)
	defer release()
	verdicts := make([]checker.Verdict, len(tasks))
	pending := make([]int, len(tasks))
	for i := range pending {
		pending[i] = i
	}
	gauge := GaugeOf(ctx)
	gauge.Keys.Store(int64(len(tasks)))

	// Porcupine's search of a hard key ends only with its memory, so it gets an extra pass.
	workers := min(runtime.GOMAXPROCS(0), len(tasks))
	var shares []int64
	if lim.Algorithm == checker.Porcupine && len(tasks) > 1 {
		shares = append(shares, min(PorcupineBytesFirst, lim.MemoryBytes/int64(workers)))
	}
	if workers > 1 {
		shares = append(shares, lim.MemoryBytes/int64(workers))
	}

	for _, bytes := range shares {
		share := lim
		share.MemoryBytes = bytes
		if !runPending(ctx, share, workers, tasks, pending, verdicts) {
			return verdicts // a second pass would only use up the time of later stages
		}
		pending = slices.DeleteFunc(pending, func(i int) bool { return verdicts[i].Status != checker.Unknown })
		gauge.Judged.Add(-int64(len(pending)))
	}
	lim.Spread = spread
	runPending(ctx, lim, 1, tasks, pending, verdicts)
	return verdicts
}

// runPending runs the tasks whose indexes are listed in pending, on the given number of goroutines. It
// stores their verdicts, and reports whether all of them finished.
//
// Once ctx has ended, runPending waits only for a short grace period, because a task may be stuck in the
// model's code. A task that is still running after that gets its Task.Stuck verdict.
func runPending(
	ctx context.Context, lim checker.Limits, workers int, tasks []Task, pending []int, verdicts []checker.Verdict,
) (finished bool) {
	type answer struct {
		task    int
		verdict checker.Verdict
	}
	queue := make(chan int, len(pending))
	answers := make(chan answer, len(pending)) // buffered, so that an abandoned worker never blocks
	for _, i := range pending {
		queue <- i
		verdicts[i] = tasks[i].Stuck
	}
	close(queue)
	for range workers {
		go func() {
			for i := range queue {
				answers <- answer{i, tasks[i].Check(ctx, lim)}
			}
		}()
	}
	gauge := GaugeOf(ctx)
	ended := ctx.Done()
	var graceOver <-chan time.Time
	for answered := map[int]bool{}; len(answered) < len(pending); {
		select {
		case a := <-answers:
			verdicts[a.task] = a.verdict
			answered[a.task] = true
			gauge.Judged.Add(1)
		case <-ended:
			ended, graceOver = nil, time.After(graceOf(ctx))
		case <-graceOver:
			for i := range queue { // tasks still in the queue never started, so they are not stuck
				verdicts[i] = OutOfBudget(ctx, verdicts[i].Property, verdicts[i].Key)
			}
			// A stuck task's verdict tells the user to allow more time, which does not help if memory ran out.
			outOfMemory := errors.Is(context.Cause(ctx), checker.ErrMemory)
			for _, i := range pending {
				if outOfMemory && !answered[i] {
					verdicts[i] = OutOfBudget(ctx, verdicts[i].Property, verdicts[i].Key)
				}
			}
			return false
		}
	}
	return true
}

// spread runs each function in its own goroutine, and waits for all of them.
func spread(fns []func()) {
	var running sync.WaitGroup
	for _, fn := range fns {
		running.Go(fn)
	}
	running.Wait()
}
