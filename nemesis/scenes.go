package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
)

// A scene is a short sequence of faults that aims at one moment of the protocol, such as an election. To add
// a scene, append it to the `scenes` list.
type scene struct {
	name, summary string
	kinds         []string // kinds of fault that the scene requires

	// The `steps` function generates the sequence of faults, as at most sceneStepsMax schedule steps.
	//
	// Every step must be triggered through its After field. The first step's After must begin with startDelay, a
	// pause such as "200ms". Each later step must wait for an earlier step.
	//
	// Steps refer to each other by their position in the whole schedule, counted from 1. firstStep is the
	// position that the first step will have, so OfStep(firstStep, Begins) means "when the first step begins".
	steps func(d *Draws, startDelay Event, firstStep int) Schedule
}

// Scenes returns the built-in fault scenarios. A scenario is a short sequence of faults that protocol events
// trigger, such as "kill the leader, then cut off its successor". Each is returned as a [Mix] that repeats the
// scenario for the whole run.
func Scenes() []Mix {
	var all []Mix
	for _, s := range scenes {
		all = append(all, Mix{Name: s.name, Summary: s.summary, scenes: []scene{s}})
	}
	return all
}

// sceneTime is the mean time from the start of one scene (a short sequence of faults) to the start of the
// next. Very long runs use a longer time; see Profile.meanSpacing.
//
// If the store needs longer than this to recover, the run falls behind its plan and has no time for some
// scenes.
const sceneTime = 3500 * time.Millisecond

// sceneStepsMax is the largest number of schedule steps that one scripted sequence of faults (a scene) may
// have.
const sceneStepsMax = 3

// planScenes fills a schedule of length p.Duration with the scripted fault sequences in m.scenes. It goes
// through the sequences again and again, in a new random order each time. It skips any sequence that needs a
// kind of fault that is missing from p.Kinds.
func (m Mix) planScenes(rng *rand.Rand, p Profile) (Schedule, error) {
	possible := slices.DeleteFunc(slices.Clone(m.scenes), func(s scene) bool {
		return slices.ContainsFunc(s.kinds, func(kind string) bool { return !slices.Contains(p.Kinds.Names(), kind) })
	})
	lacksStatus := p.Offers != nil && p.Offers.Lacks(cluster.CanTellStatus) != nil
	if len(possible) == 0 || lacksStatus {
		return nil, fmt.Errorf(
			"profile %s needs to see leaders and their commits, which is not possible here: choose another",
			m.Name)
	}
	d := &Draws{Rand: rng, Nodes: len(p.view().voters()), cycles: map[string][]int{}}
	mean := p.meanSpacing(sceneTime, sceneStepsMax)
	var s Schedule
	for at := min(warmUpMax, p.Duration/10); at < p.Duration-sceneTime/3 || len(s) == 0; {
		next := possible[d.Turn("scene", len(possible))]
		// Start the scene after a random delay, so that it does not always find the cluster in the same
		// state.
		startDelay := d.drawDelay(0, 500)
		for _, step := range next.steps(d, startDelay, len(s)+1) {
			step.At, step.Scene = at, next.name
			// This sequence of faults should not start before the time `at`. But a schedule file cannot give a
			// step both a start time and triggers. So express the start time as one more delay in front of the
			// first step's triggers: "wait 200ms, then for a write" becomes "wait 12s, then 200ms, then for a
			// write".
			isFirstStep := step.After[0] == startDelay
			if isFirstStep {
				step.After = slices.Insert(step.After, 0, Event(at.String()))
			}
			s = append(s, step)
		}
		at += (mean/2 + time.Duration(rng.Int64N(int64(mean)))).Truncate(planRounding)
	}
	return s, nil
}

// drawDelay returns an Event that is a plain delay, such as "200ms". Its length is random, between `low` and
// `high` milliseconds.
func (d *Draws) drawDelay(low, high int) Event { return Event(d.Milliseconds(low, high).String()) }

// drawLongHold draws a fault duration long enough for an election.
func (d *Draws) drawLongHold() time.Duration { return time.Duration(d.Milliseconds(800, 2500)) }

// drawShortHold returns a random fault duration so short that the fault ends before a new leader is elected.
func (d *Draws) drawShortHold() time.Duration { return time.Duration(d.Milliseconds(50, 200)) }

var (
	leader   = Targets{Spec: Leader}
	follower = Targets{Spec: Follower}
)

// scenes lists the built-in fault sequences (see the `scene` type). The fault profile "adaptive" uses them
// all.
var scenes = []scene{
	{
		name:    "unsent",
		summary: "the leader dies with entries that it has appended and not committed",
		kinds:   []string{"kill"},
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{{After: Events{startDelay, Uncommitted}, For: d.drawLongHold(), Fault: Kill{leader}}}
		},
	},
	{
		name:    "unheard",
		summary: "the others get the entries, but the leader does not hear that; then it dies",
		kinds:   []string{"partition", "kill"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay}, For: d.drawLongHold(),
					Fault: Partition{Shape: OneWay, Direction: In, Targets: leader}},
				{After: Events{OfStep(firstStep, Holds), d.drawDelay(0, 200)}, For: d.drawLongHold(),
					Fault: Kill{leader}},
			}
		},
	},
	{
		name:    "newcomer",
		summary: "a new leader is cut off as soon as it has acknowledged its first change",
		kinds:   []string{"kill", "partition"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay}, For: d.drawLongHold(), Fault: Kill{leader}},
				{After: Events{OfStep(firstStep, Holds), NewLeader, Write}, For: d.drawLongHold(),
					Fault: Partition{Shape: Isolate, Targets: leader}},
			}
		},
	},
	{
		name:    "blackout",
		summary: "a majority dies within a second of an acknowledgement",
		kinds:   []string{"kill"},
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write, d.drawDelay(0, 900)}, For: d.drawLongHold(),
					Fault: Kill{Targets{Spec: MajorityOrMore}}},
			}
		},
	},
	{
		name:    "outage",
		summary: "a majority loses its power within a second of an acknowledgement",
		kinds:   []string{"power"},
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write, d.drawDelay(0, 900)}, For: d.drawLongHold(),
					Fault: Power{Targets{Spec: MajorityOrMore}}},
			}
		},
	},
	{
		name:    "rebuilding",
		summary: "links are cut while members change",
		kinds:   []string{"member", "partition"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay}, For: d.drawLongHold(), Fault: Member{Targets{Spec: One}}},
				{After: Events{OfStep(firstStep, Begins), d.drawDelay(0, 50)}, For: d.drawLongHold(),
					Fault: Partition{Shape: Halves}},
			}
		},
	},
	{
		name:    "sleeper",
		summary: "the leader is paused, cut off meanwhile, and wakes up believing that it still leads",
		kinds:   []string{"pause", "partition"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			asleep := d.drawLongHold()
			return Schedule{
				{After: Events{startDelay}, For: asleep, Fault: Pause{leader}},
				{After: Events{OfStep(firstStep, Holds), d.drawDelay(50, 300)}, For: asleep + d.drawLongHold(),
					Fault: Partition{Shape: Isolate, Targets: Targets{Spec: SameAs(firstStep)}}},
			}
		},
	},
	// This scene reproduces etcd's issue #20418. Before serving a read, an etcd leader asks its followers "do I
	// still lead?". The bug goes like this:
	//
	//  1. Leader A asks. The followers say yes, but their answers are delayed.
	//  2. A's outgoing links are cut, and the followers elect B.
	//  3. A asks again, and takes the delayed answers for fresh ones. It serves a stale read.
	//
	// The delay must be long enough for B to be elected. It must also outlast the clients' timeout, because a
	// client that is stuck in a write to A cannot send the read in step 3.
	{
		name: "echo",
		summary: "messages to the leader are late, " +
			"so it still gets old answers when the others already follow a new leader",
		kinds: []string{"delay", "partition"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			late := time.Duration(d.Milliseconds(3000, 4000))
			hears := Route{Targets: leader, Direction: In}
			half, rest := hears, hears
			half.Part, rest.Part = Half, Rest
			return Schedule{
				{After: Events{startDelay}, For: 3*late + 500*time.Millisecond,
					Fault: Delay{Route: half, Delay: Duration(late)}},
				{After: Events{OfStep(firstStep, Begins), Event((late + 400*time.Millisecond).String())}, For: 2 * late,
					Fault: Delay{Route: rest, Delay: Duration(late)}},
				// The two steps above have delayed every message to the leader by several seconds. Now cut the
				// leader's outgoing links, so that the followers elect a new leader. The old leader will not
				// notice for a while, because it keeps receiving replies that were sent before the cut.
				{After: Events{OfStep(firstStep+1, Begins), Event((2*late - 500*time.Millisecond).String())}, For: late,
					Fault: Partition{Shape: OneWay, Direction: Out, Targets: leader}},
			}
		},
	},
	{
		name:    "latecomer",
		summary: "the leader dies as a follower returns that has missed much",
		kinds:   []string{"partition", "kill"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawLongHold(),
					Fault: Partition{Shape: Isolate, Targets: follower}},
				{After: Events{OfStep(firstStep, Ends)}, For: d.drawLongHold(), Fault: Kill{leader}},
			}
		},
	},
	{
		name:    "heir",
		summary: "the leadership moves while a follower returns that has missed much",
		kinds:   []string{"partition", "transfer"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawLongHold(),
					Fault: Partition{Shape: Isolate, Targets: follower}},
				{After: Events{OfStep(firstStep, Ends)}, Fault: Transfer{}},
			}
		},
	},
	{
		name:    "leftovers",
		summary: "an old leader returns with entries that no other node has, and the new leader dies",
		kinds:   []string{"partition", "kill"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawLongHold(),
					Fault: Partition{Shape: Isolate, Targets: leader}},
				{After: Events{OfStep(firstStep, Over), d.drawDelay(0, 100)}, For: d.drawLongHold(),
					Fault: Kill{leader}},
			}
		},
	},
	{
		name:    "rivals",
		summary: "the leader dies while messages are so late that several campaign",
		kinds:   []string{"delay", "kill"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			dead := d.drawLongHold()
			return Schedule{
				{After: Events{startDelay}, For: dead + 2*time.Second,
					Fault: Delay{
						Route: Route{Targets: Targets{Spec: All}}, Delay: d.Milliseconds(30, 90),
						Jitter: d.Milliseconds(10, 30),
					}},
				{After: Events{OfStep(firstStep, Holds), d.drawDelay(0, 500)}, For: dead, Fault: Kill{leader}},
			}
		},
	},
	{
		name:    "blink",
		summary: "a node restarts within a moment of the leader's death",
		kinds:   []string{"kill"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay}, For: d.drawShortHold(), Fault: Kill{Targets{Spec: One}}},
				{After: Events{OfStep(firstStep, Begins), d.drawDelay(0, 100)}, For: d.drawLongHold(),
					Fault: Kill{leader}},
			}
		},
	},
}
