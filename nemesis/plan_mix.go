package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"senkei/internal/base/cmdline"
)

// Mix is a named recipe for generating schedules. It says which kinds of fault occur, how often they occur,
// and how often they overlap. A mix skips the kinds that the cluster does not support.
type Mix struct {
	Name, Summary  string
	kinds          []string // nil means all
	interval, hold time.Duration
	overlap        int // see Profile.Overlap
	// A scene is a short sequence of faults, timed to hit a moment such as an election. If scenes is not
	// empty, schedules consist of these scenes instead of single faults. The three timing fields above are
	// then ignored.
	scenes []scene
	// opening, if not empty, is the first round of scenes. It has a fixed order, so that a short run gets the first
	// ones. All scenes then also follow each other more closely.
	opening []scene
	// isOwnKind is set if the mix has one kind of fault, which comes from a Definition.
	isOwnKind bool
}

// DefaultMix is the name of the mix that a run on real nodes gets if the user chooses no faults.
const DefaultMix = "default"

// The scenes of the [DefaultMix], in the order of their first plays. A store with slow elections has time only for the
// basics: a lost leader, a kill of all nodes, a bare majority, and a partition with writes on both sides.
var (
	basicScenes   = Table(nil).scenesNamed([]string{pauseScene, "kill-all-twice", AvailabilityScene, "isolate-leader-kill-next"})
	furtherScenes = Table(nil).scenesNamed([]string{
		"delay-all-kill-leader", "kill-all-after-conflict", "kill-follower-twice", "pause-follower-burst", "depose-leaders",
		"isolate-leader-reads", "kill-pause-partition", "kill-leader-hold-locks",
	})
)

// pauseScene is the scene in which a deposed leader wakes up to waiting reads.
const pauseScene = "pause-leader-reads"

// shortPauses is how many further plays of the pauseScene the default plan has right after the basics. A run skips some
// if they take long; see harness/run_scene_order.go.
const shortPauses = 4

// defaultOpening returns the first round of the [DefaultMix].
func defaultOpening() []scene {
	shortPause, _ := findAmong(basicScenes, pauseScene)
	shortPause.steps = readFromBusyLeader
	shortPause.nodesMin = 3 // fewer cannot replace their leader

	return slices.Concat(basicScenes, slices.Repeat([]scene{shortPause}, shortPauses), furtherScenes)
}

// Mixes returns the built-in mixes of faults, such as "partitions" and "crashes". Each one is a recipe for
// generating random fault schedules.
func Mixes() []Mix {
	return []Mix{
		{Name: "calm", Summary: "one short fault in ten seconds",
			kinds: []string{"kill", "pause", "partition"}, interval: 10 * time.Second, hold: time.Second, overlap: 1},
		{Name: "partitions", Summary: "links cut, slow and lossy",
			kinds: []string{"partition", "delay", "loss", "reorder"}},
		{Name: "crashes", Summary: "nodes killed, frozen, without power", kinds: []string{"kill", "pause", "power"}},
		{Name: "disks", Summary: "disks in trouble, power cut", kinds: []string{"disk", "power", "kill"}},
		{Name: "clocks", Summary: "clocks wrong, messages late", kinds: []string{"clock", "delay", "pause"}},
		{Name: "membership", Summary: "members removed and replaced, the leadership handed over, " +
			"beside crashes and cuts", kinds: []string{"member", "transfer", "replace", "kill", "partition"}},
		{Name: "storm", Summary: "every available fault, often several at once",
			interval: time.Second, hold: 2 * time.Second, overlap: 60},
		{Name: "adaptive", Summary: "faults at moments of the protocol: entries not yet committed, " +
			"a change just acknowledged, members changing", scenes: protocolScenes},
		{Name: DefaultMix, Summary: "the situations that Raft has rules for, by kills, pauses, partitions and delays",
			scenes: slices.Concat(basicScenes, furtherScenes), opening: defaultOpening()},
		{Name: MixedProfile, Summary: "for many simulated runs: each seed has either scenes, or a few kinds of fault " +
			"that overlap"},
	}
}

// FindMix looks up a recipe for random fault schedules by name. It accepts the general recipes from [Mixes],
// such as "crashes", and those from [Table.Scenes], which each repeat one scene. The error lists the
// valid names. [Table.FindMix] also knows the names that come from a store's description.
func FindMix(name string) (Mix, error) { return Table(nil).FindMix(name) }

// FindMix is like the function [FindMix], but for a store with the kinds of fault in t. It accepts the name of every
// attack: a scene that [Table.FindScene] knows, or a kind that comes from a [Definition].
func (t Table) FindMix(name string) (Mix, error) {
	for _, m := range Mixes() {
		if cmdline.IsSameProfile(m.Name, name) {
			return m, nil
		}
	}
	if m, ok := t.FindScene(name); ok {
		return m, nil
	}

	// Scenes cannot use a description's own faults, so a hunt plays each as an attack under the name of its kind.
	if k, err := t.Named(name); err == nil && k.isDefined() {
		return Mix{Name: name, Summary: k.Summary, kinds: []string{name}, isOwnKind: true}, nil
	}

	var names []string
	for _, m := range append(Mixes(), t.Scenes()...) {
		names = append(names, SceneName(m.Name))
	}
	return Mix{}, fmt.Errorf("profile %.40q is unknown; choose one of %s", name, strings.Join(names, ", "))
}

// Plan generates a schedule, which depends only on p and rng. It skips any kind in p.Kinds that m excludes or
// that the cluster cannot support.
//
// If p.Interval or p.Hold is zero, Plan uses m's value. For p.Overlap, it always uses m's value.
func (m Mix) Plan(rng *rand.Rand, p Profile) (Schedule, error) {
	if m.Name == MixedProfile {
		return planMixed(rng, p)
	}
	if m.scenes != nil {
		return m.planScenes(rng, p, nil)
	}
	var why error
	p.Kinds = slices.DeleteFunc(slices.Clone(p.Kinds), func(k Kind) bool {
		if m.kinds != nil && !slices.Contains(m.kinds, k.Name()) {
			return true
		}
		// A run must inject each of its kinds. Other faults could keep a crash point from coming, or make the store refuse
		// a maintenance request.
		switch k.zero.(type) {
		case Crash, Maintenance:
			if !m.isOwnKind {
				return true
			}
		}
		lacks := p.lacks(k)
		if lacks != nil {
			why = fmt.Errorf("%s: %w", k.Name(), lacks)
		}
		return lacks != nil
	})
	if len(p.Kinds) == 0 {
		return nil, fmt.Errorf("none of the faults of profile %s is available: %w", m.Name, why)
	}
	p.Interval = cmp.Or(p.Interval, min(m.interval, p.Duration))
	p.Hold = cmp.Or(p.Hold, min(m.hold, p.Duration))
	p.Overlap = m.overlap
	return Plan(rng, p)
}

// lacks returns the reason why the cluster cannot have faults of kind k, or nil if it can.
func (p Profile) lacks(k Kind) error {
	if p.Skip.CoversKind(k) {
		return ErrSkipped
	}
	if err := p.lacksForCrashStop(k); err != nil {
		return err
	}
	if err := k.Takes(len(p.Nodes)); err != nil || p.Offers == nil {
		return err
	}
	return p.Offers.Lacks(k.Needs()...)
}
