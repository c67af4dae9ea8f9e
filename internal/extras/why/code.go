package why

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/diagnosis"
	"senkei/internal/virtual/trace"
)

// This file turns the stacks of a trace into call trees with source lines.

// A call tree has at most so many lines, depending on how much it matters.
const (
	mainCallsMax    = 28
	otherCallsMax   = 12
	stalledCallsMax = 6
)

const sourceRunesMax = 100

// code holds the stacks of a trace, and reads the store's sources.
type code struct {
	folders    map[string]string   // see launch.Build.Sources
	goroutines []gostack.Goroutine // trace.Trace.Stacks, parsed
	stacks     []gostack.Stack     // their own frames
	roles      roles

	files    map[string]*sourceFile
	declared map[string]map[string][]gostack.Frame // by package; see listDeclared
	sites    map[gostack.Frame]site
}

func newCode(folders map[string]string) *code {
	return &code{
		folders: folders, files: map[string]*sourceFile{}, sites: map[gostack.Frame]site{},
		declared: map[string]map[string][]gostack.Frame{},
		roles: roles{
			isTraced: map[string]bool{}, callers: map[string][]gostack.Frame{}, callsRemote: map[string]bool{},
			reachesRemote: map[string]bool{}, changesFiles: map[string]bool{},
		},
	}
}

func (c *code) setStacks(tracebacks []string) {
	c.goroutines = make([]gostack.Goroutine, len(tracebacks))
	c.stacks = make([]gostack.Stack, len(tracebacks))
	for i, text := range tracebacks {
		if goroutines := gostack.Parse(text); len(goroutines) == 1 {
			c.goroutines[i] = goroutines[0]
			c.stacks[i] = goroutines[0].Stack.Own()
			c.learnRoles(goroutines[0].Stack)
		}
	}
}

func (c *code) stackOf(e trace.Event) gostack.Stack { return c.stacks[e.Stack] }

// stateOf returns what the goroutine of a Stop waits for, or that of a Resume has waited for, such as "chan send".
func (c *code) stateOf(e trace.Event) string { return c.goroutines[e.Stack].State }

// isWaitForOthers reports whether a Stop waits on a channel or a condition, or polls.
func (c *code) isWaitForOthers(e trace.Event) bool {
	state := c.stateOf(e)
	isPoll := state == "sleep" && !c.goroutines[e.Stack].Stack.Has("runtime.SimSleep") // in which calls wait for the disk
	return isPoll || slices.Contains([]string{"chan receive", "select", "sync.Cond.Wait", "sync.WaitGroup.Wait"}, state)
}

// isLockWait reports whether a Stop waits for a lock, or a Resume has.
func (c *code) isLockWait(e trace.Event) bool { return strings.HasSuffix(c.stateOf(e), "Lock") }

// isWaking reports whether an event is a send, a close or a go statement in the store's own code.
func (c *code) isWaking(e trace.Event) bool {
	stack := c.goroutines[e.Stack].Stack
	caller := slices.IndexFunc(stack, func(f gostack.Frame) bool { return !strings.HasPrefix(f.Function, "runtime.") })
	return e.Kind == trace.Pass && caller >= 0 && stack[caller].IsOwn()
}

// isAccepting reports whether an event is in a listener's wait for a connection.
func (c *code) isAccepting(e trace.Event) bool {
	return c.goroutines[e.Stack].Stack.Has("internal/poll.(*FD).Accept")
}

// sourceOf returns the text of a frame's line, or "" if that cannot be read.
func (c *code) sourceOf(f gostack.Frame) string {
	lines := c.fileOf(f).lines
	if f.Line < 1 || f.Line > len(lines) {
		return ""
	}
	return textfmt.Truncate(strings.Join(strings.Fields(lines[f.Line-1]), " "), sourceRunesMax)
}

// foldersOf returns the entries of c.folders that a diagnosis needs.
func (c *code) foldersOf(d diagnosis.Diagnosis) map[string]string {
	used := map[string]string{}
	use := func(f gostack.Frame) {
		if dir := path.Dir(f.File); c.folders[dir] != "" {
			used[dir] = c.folders[dir]
		}
	}

	for _, place := range d.Places {
		use(place.Site().Frame)
	}
	for _, section := range d.Sections {
		for _, item := range section.Items {
			for _, call := range item.Calls {
				use(call.Frame)
			}
		}
	}
	return used
}

// callNode is a node of a call tree. Its children are in the order of their first calls.
type callNode struct {
	frame    gostack.Frame
	notes    []string
	isMarked bool // it or a descendant has a note
	children []*callNode
}

const notesMax = 3

// add adds a stack after all others, unless the tree has it already.
func (n *callNode) add(stack gostack.Stack, note string) {
	for depth, frame := range slices.Backward(stack) {
		i := n.childWith(stack[:depth+1])
		if i < 0 {
			if len(n.children) == 0 || n.children[len(n.children)-1].frame != frame {
				n.children = append(n.children, &callNode{frame: frame})
			}
			i = len(n.children) - 1
		}
		n = n.children[i]
		n.isMarked = n.isMarked || note != ""
	}
	if note != "" && len(n.notes) < notesMax && !slices.Contains(n.notes, note) {
		n.notes = append(n.notes, note)
	}
}

// childWith returns the index of the child that holds the whole of a non-empty stack, or -1.
func (n *callNode) childWith(stack gostack.Stack) int {
	outermost := len(stack) - 1
	return slices.IndexFunc(n.children, func(child *callNode) bool {
		return child.frame == stack[outermost] && (outermost == 0 || child.childWith(stack[:outermost]) >= 0)
	})
}

// flatten lists the descendants of n in preorder. It leaves out those at depthMax and below, or at markedDepthMax and
// below if they are marked.
func (n *callNode) flatten(depth, depthMax, markedDepthMax int) []diagnosis.Call {
	var calls []diagnosis.Call
	for _, child := range n.children {
		if depth < depthMax || child.isMarked && depth < markedDepthMax {
			calls = append(calls, diagnosis.Call{Frame: child.frame, Depth: depth, Note: strings.Join(child.notes, ", ")})
			calls = append(calls, child.flatten(depth+1, depthMax, markedDepthMax)...)
		}
	}
	return calls
}

// callTree merges the stacks of the events into one tree of at most limit lines.
func (c *code) callTree(events []trace.Event, limit int) []diagnosis.Call {
	var root callNode
	for _, e := range events {
		root.add(c.stackOf(e), noteOf(e))
	}
	return c.render(&root, limit)
}

// callChain is callTree for a single stack.
func (c *code) callChain(stack gostack.Stack, limit int) []diagnosis.Call {
	var root callNode
	root.add(stack, "")
	return c.render(&root, limit)
}

// render fits a tree into limit lines. It drops the outer calls that all stacks share, then the deepest calls without a
// note, and then the deepest of all.
func (c *code) render(root *callNode, limit int) []diagnosis.Call {
	const deepest, sharedCallsKept = 100, 4 // a traceback has at most 100 frames
	calls := root.flatten(0, deepest, deepest)
	for len(calls) > limit && root.trunkLength() > sharedCallsKept {
		root = root.children[0]
		calls = root.flatten(0, deepest, deepest)
	}
	fork := root.trunkLength() + 1
	for depth := deepest; len(calls) > limit && depth >= fork; depth-- {
		calls = root.flatten(0, depth, deepest)
	}
	for depth := deepest; len(calls) > limit && depth >= fork; depth-- {
		calls = root.flatten(0, fork, depth)
	}
	calls = calls[:min(len(calls), limit)]
	for i := range calls {
		calls[i].Source = c.sourceOf(calls[i].Frame)
	}
	return calls
}

// trunkLength counts the calls that all stacks below n share.
func (n *callNode) trunkLength() int {
	if len(n.children) != 1 {
		return 0
	}
	return 1 + n.children[0].trunkLength()
}

func noteOf(e trace.Event) string {
	name := path.Base(e.Path)
	switch e.Kind {
	case trace.Resume:
		return "resumes"
	case trace.Stop:
		return "waits"
	case trace.Freeze:
		return "stalls"
	case trace.Reply:
		return "sends"
	case trace.Open:
		return "opens " + name
	case trace.Create:
		return "creates " + name
	case trace.Write:
		return "writes " + name
	case trace.BeginSync:
		return "syncs " + name
	case trace.Truncate:
		return "truncates " + name
	case trace.Rename:
		return "renames " + name + " to " + path.Base(e.NewPath)
	case trace.Remove:
		return "removes " + name
	}
	return ""
}

// appendItem adds an item to a section, unless it has no code, repeats that of another, or the section has limit items.
func appendItem(section *diagnosis.Section, limit int, text string, calls []diagnosis.Call) {
	isRepeated := slices.ContainsFunc(section.Items, func(item diagnosis.Item) bool {
		return slices.EqualFunc(item.Calls, calls, func(a, b diagnosis.Call) bool { return a.Frame == b.Frame })
	})
	if len(calls) > 0 && !isRepeated && len(section.Items) < limit {
		section.Items = append(section.Items, diagnosis.Item{Text: text, Calls: calls})
	}
}

// listClues fills the section of some evidence with its strongest clues.
func (in *investigation) listClues(ev *evidence, limit int) {
	clues := slices.Clone(ev.clues)
	slices.SortStableFunc(clues, func(a, b clue) int { return cmp.Compare(b.weight, a.weight) })
	for _, c := range clues {
		appendItem(&ev.Section, limit, c.text, in.code.callChain(c.stack, stalledCallsMax))
	}
}
