package runner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"senkei/harness/record"
	"senkei/history"
)

// faultFeed is the injector's recorder. It writes to the history, and keeps the injections for the progress display.
type faultFeed struct {
	*history.Recorder
	leader  func() history.NodeID // returns "" if no node leads
	onBegin func()                // called when a fault begins

	injecting map[int]injection       // by step
	targets   []history.NodeID        // of the next call of Inject
	injected  []history.FaultInterval // not yet taken
}

// injection is a fault that has begun, but is not yet confirmed.
type injection struct {
	history.FaultInterval
	leader history.NodeID // when it began
}

func (f *faultFeed) Begin(id int, kind, text string, now time.Duration) error {
	f.onBegin()
	f.injecting[id] = injection{history.FaultInterval{ID: id, Kind: kind, Text: text, Start: now}, f.leader()}
	return f.Recorder.Begin(id, kind, text, now)
}

func (f *faultFeed) Aim(targets []history.NodeID, links [][2]history.NodeID) {
	f.targets = targets
	f.Recorder.Aim(targets, links)
}

func (f *faultFeed) Inject(id int, kind, text string, value any, failure error, now time.Duration) error {
	// A step that found no targets never began. The verdict lists it as skipped.
	if begun, ok := f.injecting[id]; ok {
		begun.Text = describeInjection(text, f.targets, begun.leader, failure)
		f.injected = append(f.injected, begun.FaultInterval)
	}
	delete(f.injecting, id)
	f.targets = nil
	return f.Recorder.Inject(id, kind, text, value, failure, now)
}

// describeInjection completes a fault's description with the targets that it does not name, and says whether it hit
// the leader.
func describeInjection(text string, targets []history.NodeID, leader history.NodeID, failure error) string {
	if failure != nil {
		cause := record.FirstLine(strings.TrimPrefix(failure.Error(), text+": ")) // a log may follow
		return fmt.Sprintf("%s failed: %s", text, cause)
	}

	words := strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",:;()<>", r) })
	var unnamed []string
	for _, n := range targets {
		if !slices.Contains(words, string(n)) {
			unnamed = append(unnamed, string(n))
		}
	}
	if len(unnamed) > 0 && len(unnamed) == len(targets) {
		text += " on " + strings.Join(unnamed, ", ")
	}

	if slices.Contains(targets, leader) {
		text += fmt.Sprintf(" (%s was the leader)", leader)
	}
	return text
}

// underWay describes the faults that are being injected, in the order of their steps.
func (f *faultFeed) underWay() (texts []string) {
	for _, id := range slices.Sorted(maps.Keys(f.injecting)) {
		texts = append(texts, f.injecting[id].Text)
	}
	return texts
}

// take returns the injections that have ended since the previous call, in the order in which they began. To keep that
// order across calls, it holds back those that began after a fault that is still being injected.
func (f *faultFeed) take() []history.FaultInterval {
	slices.SortStableFunc(f.injected, func(a, b history.FaultInterval) int { return cmp.Compare(a.Start, b.Start) })
	ready := f.injected
	for _, pending := range f.injecting {
		if i := slices.IndexFunc(ready, func(s history.FaultInterval) bool { return s.Start > pending.Start }); i >= 0 {
			ready = ready[:i]
		}
	}

	f.injected = f.injected[len(ready):]
	return slices.Clip(ready)
}

// abandon ends the injections that the end of the run has cut short.
func (f *faultFeed) abandon() {
	for _, id := range slices.Sorted(maps.Keys(f.injecting)) {
		s := f.injecting[id].FaultInterval
		s.Text += " (not confirmed)"
		f.injected = append(f.injected, s)
	}
	clear(f.injecting)
}
