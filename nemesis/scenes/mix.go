package scenes

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"senkei/nemesis"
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
	// changesMembers is set if the schedule comes from [planMemberChanges].
	changesMembers bool
	// isOwnKind is set if the mix has one kind of fault, which comes from a Definition.
	isOwnKind bool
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
			"beside crashes and cuts", kinds: []string{"member", "transfer", "replace", "kill", "partition"}, changesMembers: true},
		{Name: "storm", Summary: "every available fault, often several at once",
			interval: time.Second, hold: 2 * time.Second, overlap: 60},
		{Name: "adaptive", Summary: "faults at moments of the protocol: entries not yet committed, " +
			"a change just acknowledged, members changing", scenes: protocolScenes},
		{Name: nemesis.DefaultMix, Summary: "the situations that Raft has rules for, by kills, pauses, partitions and delays",
			scenes: slices.Concat(basicScenes, furtherScenes), opening: defaultOpening()},
		{Name: MixedProfile, Summary: "for many simulated runs: each seed has either scenes, or a few kinds of fault " +
			"that overlap"},
	}
}

// FindMix returns the mix with the given name, for a store with the kinds of fault in t. It accepts the general mixes of
// [Mixes], such as "crashes", and the name of every attack: a scene that [Find] knows, or a kind that comes from a
// [nemesis.Definition]. The error lists the valid names.
func FindMix(t nemesis.Table, name string) (Mix, error) {
	for _, m := range Mixes() {
		if IsSameProfile(m.Name, name) {
			return m, nil
		}
	}
	if m, ok := Find(t, name); ok {
		return m, nil
	}

	// Scenes cannot use a description's own faults, so a hunt plays each as an attack under the name of its kind.
	if k, err := t.Named(name); err == nil && (k.IsDefined() || k.IsRequest()) {
		return Mix{Name: name, Summary: k.Summary, kinds: []string{name}, isOwnKind: true}, nil
	}

	var names []string
	for _, m := range append(Mixes(), List(t)...) {
		names = append(names, m.Name)
	}
	return Mix{}, fmt.Errorf("profile %.40q is unknown; choose one of %s", name, strings.Join(names, ", "))
}

// Plan generates a schedule, which depends only on p and rng. It skips any kind in p.Kinds that m excludes or
// that the cluster cannot support.
//
// If p.Interval or p.Hold is zero, Plan uses m's value. For p.Overlap, it always uses m's value.
func (m Mix) Plan(rng *rand.Rand, p nemesis.Profile) (nemesis.Schedule, error) {
	if m.Name == MixedProfile {
		return planMixed(rng, p)
	}
	if m.scenes != nil {
		return m.planScenes(rng, p, nil)
	}
	var why error
	p.Kinds = slices.DeleteFunc(slices.Clone(p.Kinds), func(k nemesis.Kind) bool {
		if m.kinds != nil && !slices.Contains(m.kinds, k.Name()) {
			return true
		}
		// A run must inject each of its kinds. Other faults could keep a crash point from coming, or make the store refuse
		// a maintenance request.
		switch k.Zero().(type) {
		case nemesis.Crash:
			return true
		case nemesis.Maintenance:
			// A mix of transfers takes a leader that only steps down, for lack of one that names its successor.
			isStepDown := m.kinds != nil && k.Zero().Damage().Momentary
			if !m.isOwnKind && !isStepDown {
				return true
			}
		}
		lacks := p.Lacks(k)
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
	if m.changesMembers {
		return planMemberChanges(rng, p)
	}
	return nemesis.Plan(rng, p)
}
