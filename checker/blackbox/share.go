package blackbox

import "time"

// This file divides a partition's time among the searches, so that a check takes at most about twice as long as
// Porcupine.
//
// The call-order search goes first, until it has to backtrack. It makes a subset of Porcupine's steps, so its time is
// time that Porcupine needs too. Everything else must fit into the same amount again:
//
//   - The final replay repeats the steps of one order. The call-order search's progress pays for that.
//   - The guided searches and the frontier search share an allowance. It consists of a part of the rest of the
//     call-order search's time, and of the time that Porcupine would have spent on bookkeeping, which we avoid.
//   - The probe of the model gets a small share of the total.
//
// The shares are of measured time, because one call of a model's Step or Equal can cost a thousand times as much as
// another. They decide which search finishes first, and for a model that keeps Porcupine's contract, nothing else.

const (
	// headStart is the allowance that is free, over all partitions.
	headStart = 400 * time.Microsecond
	// wasteShare is the allowance for each unit that the call-order search has wasted.
	wasteShare = 0.7
	// While the call-order search has got as far as the others, it may well finish first. Of the first warmUp that the
	// steps earn, over all partitions, warmUpReserve is then held back. In so short a check, one garbage collection
	// more than Porcupine's costs as much as all the searches.
	warmUp        = 8 * time.Millisecond
	warmUpReserve = 0.7
	// The probe gets probeHeadStart over all partitions, and probeShare for each unit that the searches have taken.
	probeHeadStart = 75 * time.Microsecond
	probeShare     = 0.05
	// turnTime is the length of a turn of the call-order search, and the minimum for one of any other.
	turnTime = 30 * time.Microsecond

	// These are the allowances for Porcupine's bookkeeping, in nanoseconds. It sorts and links the operations. After
	// each legal step, it stores the state, a map entry, and a bitset that has a bit for every operation of the
	// partition. Beyond the first porcupineWarmBytes, those take memory that the process has never touched.
	porcupinePerOp        = 1200
	porcupinePerStep      = 120
	porcupinePerByte      = 0.5
	porcupinePerFreshByte = 1.5
	porcupineEntryBytes   = 128
	porcupineWarmBytes    = 2 << 20
)

// allowance returns how much longer the other searches may run before the call-order search gets a turn.
func (p *partitionCheck) allowance() time.Duration {
	lead := max(0, max(p.guided.furthestReturn(), p.search.furthestReturn())-p.callOrder.furthest)
	bySteps := p.bookkeepingTime(len(p.callOrder.prefixes)+int(lead)) + wasteShare*p.wastedTime()
	if lead == 0 {
		bySteps -= warmUpReserve * min(bySteps, p.part(float64(warmUp)))
	}
	earned := time.Duration(p.part(float64(headStart)) + float64(len(p.ops))*porcupinePerOp + bySteps)
	// Another search must call Init before its first step, which no meter counts.
	return earned - p.callOrder.initTime - p.guidedMeter.spent - p.searchMeter.spent
}

// part returns this partition's part of an amount that all partitions share.
func (p *partitionCheck) part(total float64) float64 { return total / float64(1+p.siblings) }

// bookkeepingTime estimates the nanoseconds that Porcupine would spend on storing the given number of legal steps.
func (p *partitionCheck) bookkeepingTime(legalSteps int) float64 {
	bytesPerStep := porcupineEntryBytes + float64(len(p.ops))/8
	if reached := p.guided.furthestReturn(); reached > 0 {
		// Memory that seems new may come from an operation's input. If so, the steps were too fast to have filled it.
		filled := 2 * float64(p.guidedMeter.spent) / porcupinePerFreshByte
		bytesPerStep += min(float64(p.guided.furthest.stateBytes), filled) / float64(reached)
	}
	bytes := float64(legalSteps) * bytesPerStep
	warm := min(bytes, p.part(porcupineWarmBytes))
	return float64(legalSteps)*porcupinePerStep + warm*porcupinePerByte + (bytes-warm)*porcupinePerFreshByte
}

// wastedTime estimates the nanoseconds of the call-order search that a replay of its current prefix would not repeat.
func (p *partitionCheck) wastedTime() float64 {
	s, spent := &p.callOrder, float64(p.callOrderMeter.spent)
	if s.steps == 0 {
		return 0
	}
	spent *= float64(s.steps-2*s.recomputed) / float64(s.steps) // Porcupine recomputes nothing, so we must pay for that
	replay := spent * float64(s.length+1) / float64(len(s.prefixes))
	// That counts refused steps as part of the replay, because they may cost next to nothing. The guided searches can
	// give a better bound, because they have run a legal order. Beyond its end, assume that the state keeps growing.
	if reached := p.guided.furthestReturn(); reached > 0 {
		ratio := float64(s.length) / float64(reached)
		replay = min(replay, float64(p.guidedMeter.spent)*max(ratio, ratio*ratio))
	}
	return max(0, spent-replay)
}

const (
	// The guided searches are worth their setup for a partition of guidedOpsMin operations, or once the frontier search
	// seems to need guidedTimeMin more.
	guidedOpsMin  = trailLength
	guidedTimeMin = 250 * time.Microsecond
	// outsiderShareMax is the time of the less promising kind of search for each unit of the other's. It gets less the
	// further it is behind.
	outsiderShareMax = 1.0 / 32
	// stuckShare is the time of guided searches that are stuck, for each unit of the frontier search's.
	stuckShare = 1.0 / 8
)

// isGuidedSearchsTurn divides the allowance between the guided searches and the frontier search. The guided searches
// have it to themselves while a guide fits the history. Otherwise most goes to the kind that seems closer to the end.
func (p *partitionCheck) isGuidedSearchsTurn() bool {
	g, guided, frontier := &p.guided, float64(p.guidedMeter.spent), float64(p.searchMeter.spent)
	frontierLeft := remaining(frontier, int(p.search.furthestReturn()), len(p.ops))
	switch {
	case p.guidedGaveUp || p.refuted:
		return false
	case p.searchGaveUp:
		return true
	case g.work == 0:
		return len(p.ops) >= guidedOpsMin || frontierLeft > float64(guidedTimeMin) ||
			p.search.sinceProgress > depthFirstLimit
	case g.isStuck() && guided*g.fractionSinceProgress() >= stuckShare*frontier:
		return false
	case g.fitsHistory(g.work):
		return true
	}
	guidedLeft := remaining(guided, int(g.furthestReturn()), len(p.ops))
	lead := (frontierLeft / guidedLeft) * (frontierLeft / guidedLeft)
	if guidedLeft < frontierLeft {
		return frontier*lead > guided*outsiderShareMax
	}
	return guided < frontier*outsiderShareMax*lead
}

// remaining extrapolates the cost of finishing n operations from the cost of those that are done.
func remaining(cost float64, done, n int) float64 {
	const assumedDone = 16 // so that a bad start does not rule a search out
	return cost / float64(done+assumedDone) * float64(n-done)
}

// probeAllowance returns how long the probe of the model may run.
func (p *partitionCheck) probeAllowance() time.Duration {
	spent := p.guidedMeter.spent + p.searchMeter.spent + p.callOrderMeter.spent
	return time.Duration(p.part(float64(probeHeadStart)) + probeShare*float64(spent))
}

// A task is a computation that can pause.
type task interface {
	// run continues for about the given amount of work, in the units of stepper.work. It returns the amount done,
	// and whether the task has ended.
	run(work int) (done int, ended bool)
}

// A meter runs a task for a limited time, and adds up the time that it takes.
type meter struct {
	spent  time.Duration
	stride int           // the work between two readings of the clock
	peak   time.Duration // the longest recent stride
}

const (
	// A meter reads the clock about once per strideTime, and at least once per strideMax units of work.
	strideTime = 5 * time.Microsecond
	strideMax  = 1 << 8
	// workTimeMin is the least that a unit of work costs. It keeps the shares fair if the clock is coarse, or stands
	// still as in a testing/synctest bubble.
	workTimeMin = 5 * time.Nanosecond
	// A stride that takes far longer than the recent ones was probably interrupted, by another process or by the
	// garbage collector. So it costs at most pauseMin plus pauseFactor times meter.peak. If long strides recur,
	// because some steps are that expensive, all but the first few count in full.
	pauseMin      = 100 * time.Microsecond
	pauseFactor   = 4
	peakGrowthMax = 2  // so that a long interruption does not make the next one count
	peakDecay     = 32 // the peak shrinks by this fraction with each stride
)

// run continues t until it ends, has taken the given time, or has done workMax units of work.
func (m *meter) run(t task, limit time.Duration, workMax int) (ended bool) {
	began, elapsed, until := time.Now(), time.Duration(0), m.spent+limit
	for !ended && m.spent < until && workMax > 0 {
		var done int
		done, ended = t.run(max(1, m.stride))
		now := time.Since(began)
		took := max(now-elapsed, time.Duration(max(1, done))*workTimeMin)
		counted := min(took, pauseMin+pauseFactor*m.peak)
		m.spent += counted
		m.peak = max(min(took, peakGrowthMax*counted), m.peak-m.peak/peakDecay)
		elapsed, workMax = now, workMax-done
		m.stride = min(int(time.Duration(done)*strideTime/took), 4*done, strideMax)
	}
	return ended
}
