package gostack

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// idsShown is how many goroutines of a group are listed by their IDs.
const idsShown = 6

// group is a set of goroutines with the same state and the same stack.
type group struct {
	Goroutine
	ids []string
}

// rank puts the program's own code first, and within it the goroutines that do not merely wait for work.
func (g group) rank() int {
	switch {
	case len(g.Stack.Own()) == 0:
		return 2
	case slices.Contains([]string{"select", "chan receive", "IO wait", "sync.Cond.Wait"}, g.State):
		return 1
	}
	return 0
}

// Summarize shortens a traceback of all goroutines. Goroutines with equal stacks share an entry, and each frame takes
// one line. Of the frames of libraries, it keeps those that the program's own code calls, and the outermost.
func Summarize(traceback string) string {
	var groups []*group
	byStack := map[string]*group{}
	for _, g := range Parse(traceback) {
		key := fmt.Sprint(g.State, g.Stack, g.Creator)
		if byStack[key] == nil {
			byStack[key] = &group{Goroutine: g}
			groups = append(groups, byStack[key])
		}
		byStack[key].ids = append(byStack[key].ids, fmt.Sprint(g.ID))
	}
	slices.SortStableFunc(groups, func(a, b *group) int { return cmp.Compare(a.rank(), b.rank()) })

	var text strings.Builder
	for _, g := range groups {
		fmt.Fprintf(&text, "%s [%s]:\n", g.title(), g.State)
		for i, f := range g.Stack {
			if f.IsOwn() || i == len(g.Stack)-1 || g.Stack[i+1].IsOwn() {
				fmt.Fprintf(&text, "    %s  %s\n", f.Name(), f.Place())
			}
		}
		if g.Creator.IsOwn() {
			fmt.Fprintf(&text, "    created by %s  %s\n", g.Creator.Name(), g.Creator.Place())
		}
	}
	return text.String()
}

func (g group) title() string {
	switch n := len(g.ids); {
	case n == 1:
		return "goroutine " + g.ids[0]
	case n > idsShown:
		return fmt.Sprintf("goroutines %s and %d more", strings.Join(g.ids[:idsShown], ", "), n-idsShown)
	}
	return "goroutines " + strings.Join(g.ids, ", ")
}
