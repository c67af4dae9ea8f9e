package linearizable

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/linearizable/internal/relax"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/linearizable/porcupine"
	"senkei/checker/model"
	"senkei/history"
)

// portfolio runs several search engines in competition, because no engine is the fastest on every history. In
// each round, every engine gets one turn, and the first answer wins. Turns are measured in model steps and
// not in time. The winner therefore does not depend on the machine, even when the turns of a round run in
// parallel.
//
// A new engine implements engine.Engine, and is added to the competition in portfolio.search.
type portfolio struct {
	object
	limits checker.Limits
}

// These constants control how the search engines take turns. They are tuned for histories of up to 10,000
// operations.
const (
	// turnSteps is the length of an engine's turn, in model steps. A turn takes a few milliseconds. The exact
	// value matters little.
	turnSteps = 1 << 13
	// firstTurnSteps is how many steps a search engine runs at first before the next engine gets its turn.
	// Turns start short, and then double up to turnSteps, because the answer often comes early.
	firstTurnSteps = turnSteps / 8
	// soloExtraSteps sets how long the depth-first search runs alone, before any other search is started. It
	// runs alone for one step per operation plus soloExtraSteps, all multiplied by weightDepth. That is enough
	// to finish a history that needs hardly any backtracking.
	//
	// The value is a compromise. A lower one starts the other searches for histories that do not need them,
	// and a higher one delays them for histories that do.
	soloExtraSteps = 500
	// frontierDelayRounds delays the start of the breadth-first search (search.Frontier), until the searches
	// that are already running have had this many turns each. That gives a head start to relax.NewWindows,
	// which finds many violations cheaply by looking at only a few operations.
	// The exact length of the delay matters little.
	frontierDelayRounds = 3
)

// These weights set each engine's share of time and memory. The depth-first search gets the largest share,
// because it is nearly always the first to answer.
//
// The weights are a compromise. Equal shares slow down the many histories that the depth-first search decides,
// and a still larger share for it slows down the few that need another engine.
const (
	weightDepth    = 6
	weightWindows  = 1
	weightFrontier = 2
)

// outcome is the result of letting the search engines compete on one history.
type outcome struct {
	engine.Answer
	// engineName names the search that answered. If no search answered, it names the search that got furthest.
	engineName string
	// These fields say how much of the history was checked. The history has endsTotal completions, and some
	// search found a legal order up to and including the first endsPassed of them.
	endsPassed, endsTotal int
	// stuckAt is the position of the first completion that no search could fit into a legal order, or -1 if
	// unknown. The history is linearizable up to just before that position.
	stuckAt int
	order   []int // a legal order as operation IDs, if Limits.Orders is set and one was found
	steps   int   // total over all engines
}

// competitor is one of the search engines that race to decide a history. Its weight sets its share of memory
// and time.
type competitor struct {
	engine.Engine
	weight int64
	answer engine.Answer
}

// decide checks ops, which are sorted by Invoke. It tries the specialized algorithms of decideDirectly, and
// then searches. After about stepsMax steps the search gives up with OutOfTime; 0 means no limit.
func (p portfolio) decide(ctx context.Context, ops []history.Op, stepsMax int) outcome {
	a := engine.Ended(ctx)
	if a == engine.Undecided {
		a = p.decideDirectly(ctx, ops).Answer
	}
	if a != engine.Undecided {
		return outcome{Answer: a, stuckAt: minimize.Always}
	}
	return p.search(ctx, ops, stepsMax)
}

// search checks ops, which are sorted by Invoke, by racing the general searches for a legal order against each
// other. After about stepsMax steps it gives up with OutOfTime; 0 means no limit.
func (p portfolio) search(ctx context.Context, ops []history.Op, stepsMax int) outcome {
	memory := p.limits.MemoryBytes - search.TimelineBytes(len(ops))
	if memory < 0 || len(ops) > engine.CountMax {
		return outcome{Answer: engine.OutOfMemory, stuckAt: minimize.Always}
	}
	ops = p.searchableOps(ops)
	prepared := p.Prepared(ops)
	r := &competition{portfolio: p, Timeline: search.NewTimeline(ops, prepared.Kind), memory: memory}
	var lead *engine.Progress
	if p.uses(checker.DepthFirst) {
		r.depthFirst, lead = search.NewDepth(prepared, r.Timeline), &r.lead
		r.addCompetitor(r.depthFirst, weightDepth)
		r.runSolo(ctx, len(ops)+soloExtraSteps)
	}
	if p.uses(checker.Windows) && r.winner == nil && p.Supports(ops) {
		for _, open := range p.cell.windowOpeners(ops) {
			r.addCompetitor(relax.NewWindows(r.Timeline, lead, open), weightWindows)
		}
		for i := 0; lead != nil && i < frontierDelayRounds && !r.isOver(); i++ {
			r.runRound(ctx, firstTurnSteps)
		}
	}
	if p.uses(checker.Frontier) && r.winner == nil {
		r.addCompetitor(search.NewFrontier(prepared, r.Timeline), weightFrontier)
	}
	if p.limits.Algorithm == checker.Porcupine {
		r.addCompetitor(porcupine.New(prepared, ops), 1)
	}
	hasSteps := func() bool { return stepsMax == 0 || r.steps < stepsMax }
	for steps := firstTurnSteps; !r.isOver() && hasSteps(); steps = min(2*steps, turnSteps) {
		r.runRound(ctx, steps)
	}
	out := r.outcome()
	if out.Answer == engine.Legal && p.limits.Orders && r.depthFirst != nil {
		out.order = r.order(ctx)
	}
	return out
}

// uses reports whether Limits.Algorithm enables the algorithm a.
func (p portfolio) uses(a checker.Algorithm) bool {
	return p.limits.Algorithm == checker.AllAlgorithms || p.limits.Algorithm == a
}

// competition is the state of one call to portfolio.search, in which several engines race to decide a
// history.
type competition struct {
	portfolio
	*search.Timeline
	memory      int64
	competitors []*competitor
	depthFirst  *search.Depth // the first competitor; nil if it is disabled or has given up
	winner      *competitor
	lead        engine.Progress // how far the first competitor has got
	steps       int
	furthest    engineProgress
}

// engineProgress records how far a search got, counted in events (invocations and completions).
type engineProgress struct {
	engineName string
	events     int
}

func (co *competition) addCompetitor(s engine.Engine, weight int64) {
	co.competitors = append(co.competitors, &competitor{Engine: s, weight: weight})
}

// runSolo gives the first engine a head start of steps times its weight, before any others are added. It ends
// the head start early if the engine is stuck, meaning that a whole call to Turn brought it no further into the
// history.
func (co *competition) runSolo(ctx context.Context, steps int) {
	for before := -1; !co.isOver() && co.lead.Events > before && steps > 0; steps -= turnSteps {
		before = co.lead.Events
		co.runRound(ctx, min(steps, turnSteps))
	}
}

// isOver reports whether some engine has decided the history, or all engines have given up.
func (co *competition) isOver() bool {
	return co.winner != nil || co.allEndedWith(engine.GaveUp, engine.OutOfTime, engine.OutOfMemory)
}

// allEndedWith reports whether every engine has stopped with one of the given answers.
func (co *competition) allEndedWith(ways ...engine.Answer) bool {
	return !slices.ContainsFunc(co.competitors, func(c *competitor) bool { return !slices.Contains(ways, c.answer) })
}

// runRound calls Turn once on each engine that is still searching. Each engine runs for steps times its
// weight, and gets a share of the memory in proportion to that weight.
func (co *competition) runRound(ctx context.Context, steps int) {
	var weights int64
	var running []*competitor
	for _, c := range co.competitors {
		if c.answer == engine.Undecided {
			running = append(running, c)
			weights += c.weight
		}
	}
	turns := make([]func(), len(running))
	for i, c := range running {
		turns[i] = func() { c.answer = c.Turn(ctx, steps*int(c.weight), co.memory*c.weight/weights) }
	}
	if co.limits.Spread != nil {
		co.limits.Spread(turns)
	} else {
		for _, turn := range turns {
			turn()
		}
	}
	co.steps += steps * int(weights)
	for _, c := range running {
		if c == co.competitors[0] {
			co.lead = engine.Progress{Events: c.Reached(), Over: c.answer != engine.Undecided}
		}
		if events := c.Reached(); events > co.furthest.events {
			co.furthest = engineProgress{engineName: c.Name(), events: events}
		}
		switch {
		case c.answer == engine.Undecided:
		case co.winner == nil && isDecided(c.answer):
			co.winner = c
		default:
			if c == co.competitors[0] {
				co.depthFirst = nil
			}
			c.Engine = nil // release its memory for the others
		}
	}
}

func isDecided(a engine.Answer) bool { return a == engine.Legal || a == engine.Illegal }

// outcome returns the result so far.
func (co *competition) outcome() outcome {
	out := outcome{
		Answer:     engine.OutOfTime,
		engineName: co.furthest.engineName,
		stuckAt:    minimize.Always,
		steps:      co.steps,
	}
	if at := co.furthest.events; at > 0 && at < len(co.Events) && co.Events[at].Ends {
		out.stuckAt = co.Ops[co.Events[at].Op].Complete
	}
	switch {
	case co.winner != nil:
		out.Answer, out.engineName = co.winner.answer, co.winner.Name()
	case co.allEndedWith(engine.GaveUp):
		out.Answer = engine.GaveUp
	case co.allEndedWith(engine.GaveUp, engine.OutOfMemory):
		out.Answer = engine.OutOfMemory
	}
	for i, e := range co.Events {
		if e.Ends {
			out.endsTotal++
			if i < co.furthest.events {
				out.endsPassed++
			}
		}
	}
	return out
}

// order returns a legal order, as operation IDs, or nil if a budget runs out first.
//
// Only the depth-first search records its order. So if a different search was the first to prove the history
// legal, the depth-first search has to be run to its end here.
func (co *competition) order(ctx context.Context) []int {
	c := co.competitors[0]
	if c.answer == engine.Undecided {
		c.answer = co.depthFirst.Turn(ctx, engine.MaxSteps, co.memory)
	}
	if c.answer != engine.Legal {
		return nil
	}
	return co.Ids(co.depthFirst.Order())
}

// searchableOps prepares ops for a search. It drops the operations that cannot affect the verdict.
func (p portfolio) searchableOps(ops []history.Op) []history.Op {
	ops = model.Relevant(ops)
	if p.prune != nil {
		ops = p.prune(ops)
	}
	// A history records the draining of a queue as one operation, even if the client dequeued one element at
	// a time. Such a drain is not atomic, so split it into its dequeues.
	return model.Apart(ops)
}

// minimizer returns a Minimizer for shrinking an illegal history. The Minimizer calls p.decide to test
// whether each smaller version is still illegal.
func (p portfolio) minimizer(ctx context.Context) minimize.Minimizer {
	decide := func(ops []history.Op, stepsMax int) (engine.Answer, int) {
		out := p.decide(ctx, ops, stepsMax)
		return out.Answer, out.steps
	}
	m := minimize.Minimizer{Removable: protectSetupSteps(p.removable), Closure: p.closure, Decide: decide}
	if c, ok := p.model.(composite); ok {
		m.Parts = c.Parts
	}
	return m
}
