package schedulefile

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/nemesis"
)

// This file handles the handwritten steps whose occurrences differ: those with a range of times, with a choice of
// faults, or with targets that take turns (see turns.go).

// variation says how the occurrences of a step differ.
type variation struct {
	// The widths of the step's ranges. The step holds the latest At, the longest For and the shortest Every, so that
	// its checks hold for every seed.
	atSpread, forSpread, everySpread time.Duration
	// hasCountRange is set if the seed has drawn the operation of a function that the step waits for.
	hasCountRange bool

	choices []*parsedStep   // each repetition plays one of these
	turns   []*parsedStep   // each repetition plays all of these, one for each target
	stagger time.Duration   // from one turn to the next
	round   nemesis.Targets // the targets of all turns together
	rolling bool            // a turn waits until the node of the previous one is back
}

func (v variation) isRandom() bool {
	return v.atSpread+v.forSpread+v.everySpread > 0 || v.hasCountRange || len(v.choices) > 0
}

func (v variation) varies() bool { return v.isRandom() || len(v.turns) > 0 }

// variants returns d, and its choices and turns.
func (d *parsedStep) variants() []*parsedStep {
	all := append([]*parsedStep{d}, d.turns...)
	for _, choice := range d.choices {
		all = append(all, choice.variants()...)
	}
	return all
}

// newRand returns the step's own random source, so that editing another step does not change its draws.
func (d *parsedStep) newRand() *rand.Rand {
	return rand.New(rand.NewPCG(d.file.Seed, uint64(d.number)))
}

func drawUpTo(rng *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(rng.Int64N(int64(limit) + 1)).Truncate(nemesis.TimePrecision)
}

// drawVariants returns the parsed steps that one repetition plays.
func (d *parsedStep) drawVariants(rng *rand.Rand) []*parsedStep {
	if len(d.choices) > 0 {
		d = d.choices[rng.IntN(len(d.choices))]
	}
	if len(d.turns) > 0 {
		return d.turns
	}
	return []*parsedStep{d}
}

// latestStart returns the latest time at which the step's last occurrence may begin.
func (d *parsedStep) latestStart() time.Duration {
	at := d.LastStart() + time.Duration(max(d.Times-1, 0))*d.everySpread
	if d.BeginBefore > 0 {
		at = min(at, d.BeginBefore-nemesis.TimePrecision)
	}
	return at + time.Duration(max(len(d.turns)-1, 0))*d.stagger
}

// readFaultWords returns the words for the faults among which the step chooses, and the step's other fields.
func (d *parsedStep) readFaultWords(named field, rest []field) ([]string, []field) {
	words := wordsOf(named.value)
	if choiceOf("fault", named.text()) == "" || exactMeaning(d.file.Kinds, named.text()) != nil {
		isOther := func(word string) bool {
			kind, _, _ := Meaning(d.file.Kinds, word)
			return !slices.Contains(packetKinds, kind)
		}
		if len(words) > 1 && named.name == "fault" && !slices.ContainsFunc(words, isOther) {
			d.reject(named, errors.New("this list has two meanings: write `fault: traffic` with fields like "+
				"`delay: 20ms, loss: 10%` for all at once, or rename the field to `one-of`"))
		}
		return words, rest
	}
	for i, f := range rest {
		if slices.Contains(choiceFields, f.name) && !hasTimeUnit(f.text()) {
			return wordsOf(f.value), slices.Delete(rest, i, i+1)
		}
	}
	return []string{"kill", "pause", "partition"}, rest
}

// readChoices reads the step once for each of its faults. A field needs to suit only one of them.
func (d *parsedStep) readChoices(named field, words []string, written []field) {
	var choices []*parsedStep
	for _, word := range words {
		choice := &parsedStep{file: d.file, node: d.node, number: d.number, broken: d.broken}
		choice.readKind(field{named.name, named.key, word}, written)
		choices = append(choices, choice)
	}
	for _, choice := range choices {
		isForOthers := func(f field) bool {
			return !choice.accepts(f) && slices.ContainsFunc(choices, func(other *parsedStep) bool { return other.accepts(f) })
		}
		known := len(d.file.mistakes)
		choice.readStep(slices.DeleteFunc(slices.Clone(written), isForOthers))
		d.file.dropRepeatedMistakes(known)
	}
	*d = *choices[max(0, slices.IndexFunc(choices, func(c *parsedStep) bool { return c.broken }))]
	switch {
	case d.broken:
	case slices.ContainsFunc(choices, func(c *parsedStep) bool { return c.heals }):
		d.reject(named, errors.New("healing is no fault to choose: give the faults a duration, such as `for: 2s`"))
	default:
		d.choices = choices
	}
}

// dropRepeatedMistakes drops each later mistake that has the position of one of the first n.
func (f *scheduleFile) dropRepeatedMistakes(n int) {
	known := f.mistakes[:n]
	fresh := slices.DeleteFunc(f.mistakes[n:], func(m mistake) bool {
		return slices.ContainsFunc(known, func(k mistake) bool { return k.line == m.line && k.column == m.column })
	})
	f.mistakes = f.mistakes[:n+len(fresh)]
}
