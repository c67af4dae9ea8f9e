package why

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"senkei/harness/record/facts"
	"senkei/internal/gosim/trace"
)

// This file shows the files that a node opened as it restarted, and the code that had written them.

// writerEvidence shows the distinct stacks that last changed the files which a process opened before it died at its start.
// A file that its last log line names comes first, and then the one that it opened last.
func (in *investigation) writerEvidence() evidence {
	ev := evidence{title: "The last writers of the files that a node opened before it died", limit: longList}
	for _, c := range in.crashes() {
		if !c.isAtStart || !in.isAboutDeath() {
			continue
		}

		files := in.filesRead(c.exit.Process)
		isNamed := func(file string) bool { return strings.Contains(c.Line, path.Base(file)) }
		slices.SortStableFunc(files, func(a, b string) int { return trueFirst(isNamed(a), isNamed(b)) })

		changes := in.changesBefore(c.start)
		for _, file := range files {
			for _, w := range in.lastWriters(file, changes) {
				name := "`" + file + "`"
				if w.Path != file {
					name += ", then named `" + w.Path + "`,"
				}
				text := fmt.Sprintf("%s changed %s here at %s. After a restart, it asked to open that file, and died.",
					c.Node, name, facts.Seconds(w.At))
				ev.add(in.code.observe(w, text))
			}
		}
	}
	return ev
}

// restartEvidence shows the code with which the nodes of the latest kills opened the files that they had written.
func (in *investigation) restartEvidence() evidence {
	ev := evidence{title: "The files that a node opened as it restarted", limit: shortList}
	for _, kill := range in.shownKills() {
		start, ok := in.firstEvent(func(e trace.Event) bool { return e.Kind == trace.Start && e.Node == kill.Node && e.Step > kill.Step })
		if !ok {
			continue
		}

		changes := in.changesBefore(start)
		for _, e := range in.events(func(e trace.Event) bool { return e.Kind == trace.Open && e.Process == start.Process }) {
			if e.At-start.At <= startTime && len(in.lastWriters(e.Path, changes)) > 0 {
				text := fmt.Sprintf("%s asked to open `%s` here, after its restart at %s.", e.Node, e.Path, facts.Seconds(start.At))
				ev.add(in.code.observe(e, text))
			}
		}
	}
	return ev
}

// changesBefore returns the changes that a node made to its files before one of its starts.
func (in *investigation) changesBefore(start trace.Event) []trace.Event {
	return in.events(func(e trace.Event) bool { return e.Node == start.Node && isChange(e) && e.Step < start.Step })
}

// filesRead returns the files that a process opened for reading, the latest first.
func (in *investigation) filesRead(process int) (files []string) {
	for _, e := range slices.Backward(in.events(func(e trace.Event) bool { return e.Kind == trace.Open && e.Process == process })) {
		if !slices.Contains(files, e.Path) {
			files = append(files, e.Path)
		}
	}
	return files
}

// lastWriters returns the last change that each distinct stack made to a file, the latest first. It follows the file back
// through renames. It returns nothing for a file that never got data, such as a directory or a lock file.
func (in *investigation) lastWriters(file string, changes []trace.Event) (writers []trace.Event) {
	seen := map[int]bool{}
	for _, e := range slices.Backward(changes) {
		if e.Kind == trace.Rename && e.NewPath == file {
			file = e.Path
		}
		if e.Path != file || e.Kind == trace.BeginSync || e.Kind == trace.EndSync || seen[e.Stack] {
			continue
		}
		seen[e.Stack] = true

		stack := in.code.stackOf(e)
		isNew := !slices.ContainsFunc(writers, func(w trace.Event) bool { return slices.Equal(in.code.stackOf(w), stack) })
		if len(stack) > 0 && isNew {
			writers = append(writers, e)
		}
	}

	if !slices.ContainsFunc(writers, func(w trace.Event) bool { return w.Kind == trace.Write }) {
		return nil
	}
	return writers
}
