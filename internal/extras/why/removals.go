package why

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"senkei/internal/check/diskloss"
	"senkei/internal/check/facts"
	"senkei/internal/check/signature"
	"senkei/internal/virtual/trace"
)

// This file finds the code that removed or replaced data.

const (
	removalsShown = 3
	// routineDiscards is how often a file may lose its content in a run before that counts as routine.
	routineDiscards = 10
	// recoveryMargin is how long after the failure became certain a removal may count, if no read bounds the time.
	recoveryMargin = 10 * time.Second
)

// removalEvidence shows the calls that discarded data while it went missing, unless a power cut explains that. Calls on a
// file that the lost write may have gone to, or that a dying node names, come first, and then the largest.
func (in *investigation) removalEvidence(losses []*loss, culprit string) *evidence {
	ev := newEvidence("Calls that discarded data, perhaps rightly")
	isLoss := in.failure.Signature().IsOf(signature.Durability) || in.isAboutDeath()
	if !isLoss || slices.ContainsFunc(losses, (*loss).matters) {
		return ev
	}
	from, to := in.moment()-stallMargin, in.moment()+recoveryMargin
	if in.read != nil {
		to = in.read.End
	} else if crashes := in.crashes(); len(crashes) > 0 && crashes[0].At > 0 {
		to = crashes[0].At
	}
	if in.write != nil {
		from = in.write.Start
	}
	written := map[trace.File]bool{}
	var suspects, others []trace.Event
	for _, e := range in.events(func(e trace.Event) bool { return isChange(e) && from <= e.At && e.At <= to }) {
		file := fileOf(e)
		switch {
		case e.Kind == trace.Write:
			written[file] = written[file] || in.write != nil && e.At <= in.write.End
		case e.Kind == trace.Rename && holdsAny(e, written): // a directory is often renamed, and then removed elsewhere
			suspects = append(suspects, e)
		case e.Size == 0:
		case written[file] || in.isNamedAtDeath(file):
			suspects = append(suspects, e)
			delete(written, file)
		default:
			others = append(others, e)
		}
	}
	slices.SortStableFunc(others, func(a, b trace.Event) int { return cmp.Compare(b.Size, a.Size) })

	discards := map[trace.File]int{}
	for _, e := range in.events(func(e trace.Event) bool { return isChange(e) && e.Kind != trace.Write && e.Size > 0 }) {
		discards[fileOf(e)]++
	}

	for i, e := range append(suspects, others...) {
		what := fmt.Sprintf("discarded %s of `%s`", diskloss.Size(e.Size), cmp.Or(e.NewPath, e.Path))
		if e.Kind == trace.Rename {
			what = fmt.Sprintf("replaced `%s`, which had %s", e.NewPath, diskloss.Size(e.Size))
		}
		if e.Size == 0 {
			what = fmt.Sprintf("moved `%s` away", e.Path)
		}
		text := fmt.Sprintf("At %s, %s %s", facts.Seconds(e.At), e.Node, what)
		appendItem(&ev.Section, removalsShown, text+":", in.code.callTree([]trace.Event{e}, otherCallsMax))

		// Many stores replace a file at each write, which says nothing.
		stack, weight := in.code.stackOf(e), (weak+plausible)/2
		switch file := fileOf(e); {
		case discards[file] > routineDiscards:
			weight = weak / 2
		case i < len(suspects):
			weight = strong
		}
		ev.add(clue{weight: weight * in.profile.scarcity(stack) * nodeFactor(e.Node, culprit), stack: stack, text: text + " here."})
	}
	return ev
}

// fileOf returns the file whose content a call changes.
func fileOf(e trace.Event) trace.File {
	return trace.File{Node: e.Node, Path: cmp.Or(e.NewPath, e.Path)}
}

// holdsAny reports whether the path of e is a directory above one of the files.
func holdsAny(e trace.Event, files map[trace.File]bool) bool {
	for file, isIncluded := range files {
		if isIncluded && file.Node == e.Node && strings.HasPrefix(file.Path, e.Path+"/") {
			return true
		}
	}
	return false
}

// isNamedAtDeath reports whether a node named the file in the line with which it died.
func (in *investigation) isNamedAtDeath(file trace.File) bool {
	return slices.ContainsFunc(in.deaths(), func(d facts.Death) bool {
		return string(d.Node) == file.Node && strings.Contains(d.Line, path.Base(file.Path))
	})
}
