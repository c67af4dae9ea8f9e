package why

import (
	"slices"
	"time"

	"senkei/harness/record/diagnosis"
	"senkei/harness/record/facts"
	"senkei/internal/base/gostack"
	"senkei/internal/gosim/trace"
)

// This file collects the observations, and puts them in their fixed order.

const (
	// A diagnosis opens with at most placesMax stacks, each with at most callersShown callers.
	placesMax    = 5
	callersShown = 9

	// A section is a short or a long list.
	shortList = 3
	longList  = 8
)

// observation is a sentence that the trace proves, with the code that it is about.
type observation struct {
	text  string
	calls []diagnosis.Call
	// site is the stack that "here" in the text refers to. Only an observation that has one can open the diagnosis.
	site gostack.Stack
}

// evidence holds the observations of one kind. It becomes a section of the diagnosis.
type evidence struct {
	title        string
	limit        int
	observations []observation
}

// add appends an observation, unless it has none of the store's code, repeats that of another, or exceeds the limit.
func (ev *evidence) add(o observation) {
	isRepeated := slices.ContainsFunc(ev.observations, func(other observation) bool {
		return slices.EqualFunc(other.calls, o.calls, func(a, b diagnosis.Call) bool { return a.Frame == b.Frame })
	})
	if len(o.calls) > 0 && !isRepeated && len(ev.observations) < ev.limit {
		ev.observations = append(ev.observations, o)
	}
}

// observe returns an observation about a single event.
func (c *code) observe(e trace.Event, text string) observation {
	return observation{text: text, calls: c.callTree([]trace.Event{e}, otherCallsMax), site: c.stackOf(e)}
}

// gather returns all kinds of evidence. The failure itself comes first, and its circumstances come last.
func (in *investigation) gather(losses []*loss) []evidence {
	all := []evidence{
		in.deathEvidence(), in.holderEvidence(), in.lossEvidence(losses), in.writerEvidence(),
		in.resendEvidence(), in.waitEvidence(), in.runningEvidence(),
	}

	// Once a sync is known to prevent the failure, the other work on files would only distract.
	if !slices.ContainsFunc(losses, (*loss).matters) {
		all = append(all, in.interruptionEvidence(), in.removalEvidence(), in.restartEvidence())
	}

	for _, p := range in.watchedPeriods() {
		all = append(all, in.activityEvidence(p))
	}
	return append(all, in.stalledEvidence(), in.faultEvidence())
}

// present returns a section for each kind of evidence, and the first few distinct sites as places.
func (c *code) present(all []evidence) (places []diagnosis.Item, sections []diagnosis.Section) {
	isShown := map[string]bool{}
	for _, ev := range all {
		section := diagnosis.Section{Title: ev.title}
		for _, o := range ev.observations {
			section.Items = append(section.Items, diagnosis.Item{Text: o.text, Calls: o.calls})

			site := o.site[:min(len(o.site), 1+callersShown)]
			if len(site) > 0 && !isShown[keyOf(site)] && len(places) < placesMax {
				isShown[keyOf(site)] = true
				places = append(places, diagnosis.NewPlace(site, c.sourceOf(site[0]), o.text))
			}
		}

		if len(section.Items) > 0 {
			sections = append(sections, section)
		}
	}
	return places, sections
}

// describePeriod returns a phrase such as "from 1.200 s to 1.300 s".
func describePeriod(from, to time.Duration) string {
	return "from " + facts.Seconds(from) + " to " + facts.Seconds(to)
}
