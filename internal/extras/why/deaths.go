package why

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/facts"
	"senkei/internal/check/signature"
	"senkei/internal/virtual/trace"
)

// This file shows where a node died, what else had run on it, and who had written the files that it could not start on.

const (
	// lookBack is how long before a death the node's other code is shown. Its weight halves within recentTime.
	lookBack   = 5 * time.Second
	recentTime = time.Second
	// startTime is how long after its start a process may still die of what it has read.
	startTime = 2 * time.Second

	writersShown = 8

	mainGoroutine = 1
)

// crash is the first death of a node, as the log and the trace show it.
type crash struct {
	facts.Death
	exit  trace.Event   // zero if the trace does not have it
	start trace.Event   // of that process; likewise
	stack gostack.Stack // where it died
	// isAtStart is set if the process died within startTime, or on its main goroutine, which also sets isOnMain.
	isAtStart, isOnMain bool
}

func (in *investigation) deaths() []facts.Death {
	return cmp.Or(in.run.Result.Facts, &facts.Facts{}).Deaths
}

// isAboutDeath reports whether the failure is a death, or follows from one without an operation that shows it.
func (in *investigation) isAboutDeath() bool { return in.read == nil && len(in.deaths()) > 0 }

// crashes returns the deaths of the run, the earliest first.
func (in *investigation) crashes() (all []crash) {
	for _, death := range in.deaths() {
		c := crash{Death: death}
		c.exit, _ = in.firstEvent(func(e trace.Event) bool {
			return e.Kind == trace.Exit && e.Node == string(death.Node) && e.At >= death.At-trace.VisitGap
		})
		c.start, _ = in.firstEvent(func(e trace.Event) bool { return e.Kind == trace.Start && e.Process == c.exit.Process })

		// Without a traceback, as after log.Fatal, the last event is the writing of the last line.
		g := gostack.Goroutine{ID: int(c.exit.Goroutine), Stack: trimFatalLogger(in.code.stackOf(c.exit))}
		if goroutines := gostack.Parse(strings.Join(death.Trace, "\n")); len(goroutines) > 0 {
			g = goroutines[0]
		}
		c.stack = g.Stack.Failing()
		c.isOnMain = g.ID == mainGoroutine
		c.isAtStart = c.start.Kind != 0 && (c.isOnMain || c.exit.At-c.start.At < startTime)

		all = append(all, c)
	}

	slices.SortStableFunc(all, func(a, b crash) int { return cmp.Compare(a.At, b.At) })
	return all
}

// fatalName matches the plain names of the functions that log a line and exit.
var fatalName = regexp.MustCompile(`(?i)^fatal(f|ln|w)?$`)

// trimFatalLogger returns a stack from the caller of a function such as Fatalf on. The logger only reports the death.
func trimFatalLogger(stack gostack.Stack) gostack.Stack {
	for depth, f := range slices.Backward(stack) {
		if fatalName.MatchString(plainName(f)) {
			return stack[depth+1:]
		}
	}
	return stack
}

// weighCrash returns the factor for the clues on the nth crash. Only one of them is the failure that the verdict explains.
func (in *investigation) weighCrash(c crash, nth int) float64 {
	const otherFactor, asideFactor = 0.4, 0.2

	// To a wrong answer, an earlier death is no more than a kill, and a later one is nothing.
	if in.read != nil {
		if c.At > in.read.End {
			return 0
		}
		return asideFactor
	}

	s := in.failure.Signature()
	isSigned := len(c.stack) > 0 && c.stack[0].DeclaredName() == s.Place
	if isSigned || nth == 0 && s.Symptom != signature.Panic {
		return 1
	}
	return otherFactor
}

// deathEvidence shows the stacks with which nodes died.
func (in *investigation) deathEvidence() *evidence {
	ev := newEvidence("Where nodes died")
	for i, c := range in.crashes() {
		line := textfmt.Truncate(c.Line, 2*sourceRunesMax)
		appendItem(&ev.Section, goroutinesShown, fmt.Sprintf("%s: %s", c.Node, line), in.code.callChain(c.stack, otherCallsMax))

		text := fmt.Sprintf("%s died here at %s.", c.Node, facts.Seconds(cmp.Or(c.At, c.exit.At)))
		ev.add(clue{weight: fatal * in.weighCrash(c, i), stack: c.stack, text: text, isExact: true, isAboutLine: true})
	}
	return ev
}

// originEvidence shows the caller that computed a value of the failing line, and passed it down as an argument.
func (in *investigation) originEvidence() *evidence {
	ev := newEvidence("Callers that may have computed the failing value")
	for i, c := range in.crashes() {
		for depth, f := range in.code.passingFrames(c.stack) {
			variable := in.code.siteOf(f).origins.changed
			if depth == 0 || variable == "" {
				continue
			}

			text := fmt.Sprintf("%s died within this call. Its arguments depend on `%s`, which this function changes.", c.Node, variable)
			ev.add(clue{weight: direct * in.weighCrash(c, i), stack: c.stack[depth:], text: text, isAboutRole: true, isAboutLine: true})
			break
		}
	}

	in.listClues(ev, goroutinesShown)
	return ev
}

// passingFrames returns the inner frames of a failing stack that may have supplied its values: the caller of a helper, and
// the caller of a function whose line depends on a parameter.
func (c *code) passingFrames(failing gostack.Stack) gostack.Stack {
	for depth, f := range failing {
		if !c.isHelper(f) && !c.siteOf(f).origins.hasParameter {
			return failing[:depth+1]
		}
	}
	return failing
}

// precursorEvidence shows what else ran in a process just before it died. The state that it died of has probably come
// from code that seldom runs, and that sets a field which the failing line uses.
func (in *investigation) precursorEvidence() *evidence {
	ev := newEvidence("What else ran on a node just before it died")
	for i, c := range in.crashes() {
		if c.exit.Kind == 0 {
			continue
		}
		factor := in.weighCrash(c, i)
		if c.isOnMain { // it has probably served nobody yet
			factor *= callerFactor
		}

		period := trace.Window{From: c.exit.At - lookBack, To: c.exit.At}
		for _, v := range in.visitsIn(period, func(v trace.Visit) bool { return v.Process == c.exit.Process }) {
			stack := in.code.stacks[v.Stack]
			isOwnPast := v.Goroutine == c.exit.Goroutine && c.stack.Has(stack[0].Function)
			if isOwnPast {
				continue
			}

			before := max(0, c.exit.At-v.To)
			weight := weak + (strong-weak)*in.profile.rarity(stack)
			text := fmt.Sprintf("%s ran %s %s before it died, %s.", c.Node, stack[0].Name(), describeGap(before), in.describeUse(stack))
			isSetter := false
			if setting, field := in.findSetter(stack, c.stack); field != "" {
				weight += weak
				stack, isSetter = setting, true
				text += fmt.Sprintf(" %s sets `%s`, on which the failing line depends.", stack[0].Name(), field)
			}

			recency := float64(recentTime) / float64(recentTime+before)
			if isSetter { // a field keeps its value
				recency = max(recency, 0.5)
			}
			ev.add(clue{weight: min(direct, weight) * recency * factor, stack: stack, text: text, isExact: isSetter})
		}
	}

	in.listClues(ev, waitersShown)
	return ev
}

func describeGap(d time.Duration) string {
	if d < time.Millisecond {
		return "less than 1 ms"
	}
	return textfmt.Duration(d)
}

// describeUse says how usual a stack is, as in "for the only time in the run".
func (in *investigation) describeUse(stack gostack.Stack) string {
	switch rarity := in.profile.rarity(stack); {
	case rarity == 1:
		return "and no node had at any other time"
	case rarity >= 0.5:
		return "as nodes seldom did"
	}
	return "as nodes often did"
}

// findSetter returns the part of a stack from the innermost function that sets a field which a failing line uses, and
// that field. It also tries the line that called a failing helper, and the setters that the trace cannot show. The field
// is empty if there is no such function.
func (in *investigation) findSetter(stack, failing gostack.Stack) (_ gostack.Stack, field string) {
	var used []string
	for _, f := range failing {
		used = slices.Concat(used, in.code.siteOf(f).uses, in.code.siteOf(f).origins.fields)
		if !in.code.isHelper(f) {
			break
		}
	}

	for depth, f := range stack {
		if len(used) == 0 || path.Dir(f.File) != path.Dir(failing[0].File) {
			continue
		}

		own := setter{stack[depth:], in.code.siteOf(f).sets}
		for _, s := range append([]setter{own}, in.code.silentSetters(stack[depth:])...) {
			if i := slices.IndexFunc(s.sets, func(field string) bool { return slices.Contains(used, field) }); i >= 0 {
				return s.stack, s.sets[i]
			}
		}
	}
	return nil, ""
}

// writerEvidence shows the distinct stacks that last changed the files which a process read before it died at its start.
func (in *investigation) writerEvidence() *evidence {
	// A process usually dies of the last file that it has opened.
	const earlierFileFactor = 0.7

	ev := newEvidence("The last writers of the files that a node read before it died")
	for i, c := range in.crashes() {
		if !c.isAtStart {
			continue
		}

		// Another goroutine may as well have died of a peer's first message.
		whole := in.weighCrash(c, i)
		if !c.isOnMain {
			whole *= earlierFileFactor
		}

		factor := whole
		earlier := in.events(func(e trace.Event) bool { return e.Node == c.exit.Node && isChange(e) && e.Step < c.start.Step })
		for _, file := range in.filesRead(c.exit.Process) {
			writers := in.lastWriters(file, earlier)
			if !hasData(writers) {
				continue
			}
			if strings.Contains(c.Line, path.Base(file)) {
				in.addWriters(ev, c, file, writers, whole)
				continue
			}

			in.addWriters(ev, c, file, writers, factor)
			factor = earlierFileFactor * whole
		}
	}
	return ev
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
// through renames.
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
		if len(stack) > 0 && isNew && len(writers) < writersShown {
			writers = append(writers, e)
		}
	}
	return writers
}

// hasData reports whether any of a file's writers wrote data. None does for a directory or a lock file.
func hasData(writers []trace.Event) bool {
	return slices.ContainsFunc(writers, func(w trace.Event) bool { return w.Kind == trace.Write })
}

// addWriters adds the last writers of one file to the evidence.
//
// Two callers of one writing function are rivals: each may assume that it is the only one, and the file then depends on
// their order. So the clues skip the frames that they share, and the rarer of the two gives its weight to both.
func (in *investigation) addWriters(ev *evidence, c crash, file string, writers []trace.Event, factor float64) {
	const olderFactor = 0.95

	for _, w := range writers {
		stack := in.code.stackOf(w)
		text := fmt.Sprintf("%s changed `%s` here at %s, and died after reading it.", c.Node, file, facts.Seconds(w.At))
		appendItem(&ev.Section, writersShown, text, in.code.callTree([]trace.Event{w}, otherCallsMax))

		rarity := in.profile.rarity(stack)
		if rival, shared := in.findRival(w, writers); shared > 0 {
			rarity = max(rarity, in.profile.rarity(in.code.stackOf(rival)))
			text += fmt.Sprintf(" %s also called %s, at %s.",
				in.code.stackOf(rival)[shared].Name(), stack[shared-1].Name(), facts.Seconds(rival.At))

			ev.add(clue{weight: plausible * factor, stack: stack, text: text, isExact: true})
			stack, ev.isPair = stack[shared:], true
		}

		ev.add(clue{weight: (plausible + (direct-plausible)*rarity) * factor, stack: stack, text: text, isExact: true})
		factor *= olderFactor
	}
}

// findRival returns the writer on another kind of goroutine that shares the most inner frames with w, and their number. That is
// 0 if there is none, or if the rival shares more with a third writer.
func (in *investigation) findRival(w trace.Event, writers []trace.Event) (trace.Event, int) {
	closest := func(w trace.Event) (rival trace.Event, shared int) {
		for _, other := range writers {
			n := sharedFrames(in.code.stackOf(w), in.code.stackOf(other))
			if n > shared && in.areUnlike(w, other) {
				rival, shared = other, n
			}
		}
		return rival, shared
	}

	rival, shared := closest(w)
	if _, most := closest(rival); most > shared {
		return trace.Event{}, 0
	}
	return rival, shared
}

// areUnlike reports whether two events come from different kinds of goroutine. The handlers of one server are alike.
func (in *investigation) areUnlike(a, b trace.Event) bool {
	creator := in.code.goroutines[a.Stack].Creator
	return goroutineOf(a) != goroutineOf(b) && (creator.Line == 0 || creator != in.code.goroutines[b.Stack].Creator)
}

// sharedFrames counts the inner functions that two stacks share, if each of them has a further caller.
func sharedFrames(a, b gostack.Stack) int {
	for i := range min(len(a), len(b)) {
		if a[i].Function != b[i].Function {
			return i
		}
	}
	return 0
}
