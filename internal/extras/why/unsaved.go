package why

import (
	"fmt"
	"regexp"
	"slices"

	"senkei/internal/base/gostack"
	"senkei/internal/check/facts"
	"senkei/internal/check/signature"
	"senkei/internal/virtual/trace"
)

// This file finds the functions that should save a node's state, to judge by their names, and that never reach the disk.

// A function's name says that it saves if it has one of the first words, and none of the second.
var (
	savingWord  = regexp.MustCompile(`^(persist|save|flush|checkpoint)|Persist|Save|Flush|Checkpoint|To(Disk|File)`)
	readingWord = regexp.MustCompile(`(?i)^(read|load|restore|recover|get|new|make|is|has|should|needs?)`)
)

// unsavedEvidence shows such functions on the nodes that were killed before data went missing.
func (in *investigation) unsavedEvidence() *evidence {
	ev := newEvidence("Functions that seem to save something, but changed no file")
	if in.read == nil && !in.failure.Signature().IsOf(signature.Durability) {
		return ev
	}

	ev.isPair = true // one function often encodes the state, and another should write it

	period := trace.Window{To: in.moment()}
	if in.write != nil {
		period.From = in.write.Start
	}
	if in.read != nil {
		period.To = in.read.End
	}

	seen := map[gostack.Frame]bool{}
	for _, kill := range in.events(func(e trace.Event) bool { return e.Kind == trace.Kill && in.isServing(e) }) {
		if kill.Node == trace.ClientHost || kill.At < period.From || kill.At > period.To {
			continue
		}

		// If the node writes other files, the function may leave that to another goroutine.
		weight, scope := plausible, "it never changed a file"
		if _, hasWritten := in.firstEvent(func(e trace.Event) bool { return e.Node == kill.Node && e.Kind == trace.Write }); !hasWritten {
			weight, scope = direct, kill.Node+" never wrote to a file"
		}

		for _, v := range in.visitsIn(trace.Window{To: kill.At}, func(v trace.Visit) bool { return v.Process == kill.Process }) {
			for _, stack := range in.code.findSavers(in.code.stacks[v.Stack]) {
				if !seen[stack[0]] {
					seen[stack[0]] = true
					text := fmt.Sprintf("%s was killed at %s. By its name, this function saves state, but %s.",
						kill.Node, facts.Seconds(kill.At), scope)
					ev.add(clue{weight: weight, stack: stack, text: text, isExact: true})
				}
			}
		}
	}

	in.listClues(ev, goroutinesShown)
	return ev
}

// findSavers returns the stacks of the functions that are named for saving, but never changed a file. They are the
// innermost such function on a stack, or else those that its innermost function calls without leaving a trace.
func (c *code) findSavers(stack gostack.Stack) (savers []gostack.Stack) {
	isSaver := func(f gostack.Frame) bool {
		name := plainName(f)
		return savingWord.MatchString(name) && !readingWord.MatchString(name) && c.isStores(f)
	}

	if i := slices.IndexFunc(stack, isSaver); i >= 0 {
		if !c.roles.changesFiles[stack[i].Function] {
			savers = append(savers, stack[i:])
		}
		return savers
	}
	for _, callee := range c.silentCallees(stack) {
		if isSaver(callee[0]) {
			savers = append(savers, callee)
		}
	}
	return savers
}
