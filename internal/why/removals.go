package why

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/facts"
	"senkei/harness/record/signature"
	"senkei/internal/gosim/trace"
)

// This file finds the code that removed or replaced data.

// recoveryMargin is how long after the failure became certain a removal may count, if no read bounds the time.
const recoveryMargin = 10 * time.Second

// removalEvidence shows the calls that discarded data while it went missing. Calls on a file that was written during the
// lost write, or that a dying node names, come first, and then the largest.
func (in *investigation) removalEvidence() evidence {
	ev := evidence{title: "Calls that discarded data", limit: shortList}
	if !in.failure.Signature().IsOf(signature.Durability) && !in.isAboutDeath() {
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
	var related, others []trace.Event
	for _, e := range in.events(func(e trace.Event) bool { return isChange(e) && from <= e.At && e.At <= to }) {
		file := fileOf(e)
		switch {
		case e.Kind == trace.Write:
			written[file] = written[file] || in.write != nil && e.At <= in.write.End
		case e.Kind == trace.Rename && holdsAny(e, written): // a directory is often renamed, and then removed elsewhere
			related = append(related, e)
		case e.Size == 0:
		case written[file] || in.isNamedAtDeath(file):
			related = append(related, e)
			delete(written, file)
		default:
			others = append(others, e)
		}
	}
	slices.SortStableFunc(others, func(a, b trace.Event) int { return cmp.Compare(b.Size, a.Size) })

	for _, e := range append(related, others...) {
		what := fmt.Sprintf("discarded %s of `%s`", diskloss.Size(e.Size), cmp.Or(e.NewPath, e.Path))
		if e.Kind == trace.Rename {
			what = fmt.Sprintf("replaced `%s`, which had %s", e.NewPath, diskloss.Size(e.Size))
		}
		if e.Size == 0 {
			what = fmt.Sprintf("moved `%s` away", e.Path)
		}
		ev.add(in.code.observe(e, fmt.Sprintf("Here, at %s, %s %s.", facts.Seconds(e.At), e.Node, what)))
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
	return slices.ContainsFunc(in.facts.Deaths, func(d facts.Death) bool {
		return string(d.Node) == file.Node && strings.Contains(d.Line, path.Base(file.Path))
	})
}
