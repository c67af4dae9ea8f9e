package why

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/internal/base/gostack"
	"senkei/internal/check/diagnosis"
)

// This file turns all evidence into a few places in the store's code. README.md explains the ranking with an example.

const (
	placesMax = 3
	// A place shows so many of its callers, and of those of its clues that weigh half as much as the first.
	cluesShown   = 2
	callersShown = 2
)

// A clue's weight says how often its kind of observation points at the faulty function. It is a judgement.
const (
	proved    = 200.0 // by an experiment, which no sum of other clues may outweigh
	fatal     = 140.0 // the store has died or deadlocked there
	direct    = 100.0
	strong    = 80.0
	plausible = 55.0
	weak      = 30.0
)

// These factors divide a clue's weight among the frames of its stack, and add up the clues of one function.
const (
	callerFactor  = 0.6  // for each deciding function further in
	helperFactor  = 0.35 // for a helper that the clue does not point at
	engineFactor  = 0.6  // for a library that replicates or stores the data
	libraryFactor = 0.15 // for any other library
	furtherFactor = 0.3  // for each stronger kind of evidence on the same function
	usedFactor    = 0.65 // for evidence that has given a place already
	chainFactor   = 0.25 // for a clue whose stack has given two places already
)

// evidence is one kind of observation. Its section is for the reader, and its clues are for the ranking.
type evidence struct {
	diagnosis.Section
	clues []clue
	// isPair is set if the clues suspect two functions together, so that the second loses nothing to the first.
	isPair bool
	// isReserved is set if the best function of the clues gets a place, whatever its score.
	isReserved bool
}

func newEvidence(title string) *evidence { return &evidence{Section: diagnosis.Section{Title: title}} }

// clue is an observation that points at a stack.
type clue struct {
	weight float64
	stack  gostack.Stack
	text   string // a sentence in which "here" is a frame of the stack
	// isExact is set if the innermost frame itself is suspect, as the site of a panic is, and not only on the way.
	isExact bool
	// isAboutRole is set if that frame is suspect for its role in the store, which its callers do not share.
	isAboutRole bool
	// isAboutLine is set if the text describes the line itself, such as the taking of a lock.
	isAboutLine bool
}

func (e *evidence) add(c clue) {
	if len(c.stack) > 0 && c.weight > 0 {
		e.clues = append(e.clues, c)
	}
}

// poolClues moves all clues to the first of several pieces of evidence, so that the ranking takes them for one kind. All
// operations pass through the same handlers, which makes those no more suspect.
func poolClues(all ...*evidence) {
	for _, e := range all[1:] {
		all[0].clues, e.clues = append(all[0].clues, e.clues...), nil
	}
}

// credit is the part of a clue's weight that goes to one frame of its stack.
type credit struct {
	weight float64
	clue   clue
	depth  int // the index of the frame
}

func (cr credit) frame() gostack.Frame { return cr.clue.stack[cr.depth] }

// credits divides a clue among its frames. The whole weight goes to the innermost function that decides something, and
// less to each of its callers. Helpers and libraries on the way get a part, and generated code gets nothing.
// Neither do logging and metrics, unless the clue means them.
func (c *code) credits(cl clue) (all []credit) {
	if cl.isAboutRole {
		return []credit{{cl.weight, cl, 0}}
	}

	weight := cl.weight
	for depth, f := range cl.stack {
		isPointedAt := cl.isExact && len(all) == 0
		if c.fileOf(f).isGenerated || isChore(f) && !(isPointedAt && cl.isAboutLine) {
			continue
		}
		hasStoreCaller := slices.ContainsFunc(cl.stack[depth+1:], func(caller gostack.Frame) bool {
			return c.isStores(caller) && !c.fileOf(caller).isGenerated
		})

		cr := credit{weight, cl, depth}
		switch {
		case c.isStores(f):
		case c.isEngine(f) || isPointedAt:
			cr.weight *= engineFactor
		default:
			cr.weight *= libraryFactor
		}

		// The outermost of the store's functions has no caller to leave the decision to.
		passesOn := hasStoreCaller && (!c.isStores(f) || c.isHelper(f))
		switch {
		case passesOn && isPointedAt:
			weight *= (1 + callerFactor) / 2
		case passesOn:
			cr.weight *= helperFactor
		default:
			weight *= callerFactor
		}
		all = append(all, cr)
	}
	return all
}

// candidate is a function, with its best credit from each kind of evidence.
type candidate map[*evidence]credit

// rank returns the places that the evidence points at most, each in another function.
func (c *code) rank(all []*evidence) (places []diagnosis.Item) {
	candidates := c.findCandidates(all)
	reserved := c.findReserved(all)

	// Evidence counts for less once it has given a place, so that a misleading kind cannot take all of them.
	uses := map[*evidence]int{}
	var chosen []string
	for len(places) < placesMax && len(candidates) > 0 {
		best := bestOf(candidates, all, uses)
		if len(places) == placesMax-1 && candidates[reserved] != nil {
			best = reserved
		}

		support := candidates[best].support(all, uses)
		places = append(places, c.describe(candidates[best], support))
		uses[support[0]]++
		delete(candidates, best)

		chosen = append(chosen, best)
		c.discountChain(candidates, chosen)
	}
	return places
}

// findCandidates returns the functions that any clue points at, by site.function.
func (c *code) findCandidates(all []*evidence) map[string]candidate {
	candidates := map[string]candidate{}
	for _, e := range all {
		for _, cl := range e.clues {
			for _, cr := range c.credits(cl) {
				function := c.siteOf(cr.frame()).function
				if candidates[function] == nil {
					candidates[function] = candidate{}
				}

				cr.weight *= c.sizeFactor(cr.frame())
				if c.isBetter(cr, candidates[function][e]) {
					candidates[function][e] = cr
				}
			}
		}
	}
	return candidates
}

// isBetter compares two credits of one function. Of two that weigh the same, it prefers the one whose line tells more.
func (c *code) isBetter(cr, other credit) bool {
	if cr.weight != other.weight {
		return cr.weight > other.weight
	}
	return c.siteOf(other.frame()).telling != 0 && c.siteOf(cr.frame()).telling == 0
}

// findReserved returns the function that must get a place. It may be "".
func (c *code) findReserved(all []*evidence) string {
	for _, e := range all {
		if e.isReserved {
			own := []*evidence{e}
			if candidates := c.findCandidates(own); len(candidates) > 0 {
				return bestOf(candidates, own, nil)
			}
		}
	}
	return ""
}

func bestOf(candidates map[string]candidate, all []*evidence, uses map[*evidence]int) string {
	return slices.MaxFunc(slices.Sorted(maps.Keys(candidates)), func(a, b string) int {
		return cmp.Compare(candidates[a].score(all, uses), candidates[b].score(all, uses))
	})
}

// discountChain lowers the credits from stacks that hold two chosen functions. The reader will see the rest of such a
// call chain anyway, so the last place should be another hypothesis.
func (c *code) discountChain(candidates map[string]candidate, chosen []string) {
	for _, ca := range candidates {
		for e, cr := range ca {
			onChain := 0
			for _, function := range chosen {
				if slices.ContainsFunc(cr.clue.stack, func(f gostack.Frame) bool { return c.siteOf(f).function == function }) {
					onChain++
				}
			}
			if onChain >= 2 {
				cr.weight *= chainFactor
				ca[e] = cr
			}
		}
	}
}

// sizeFactor breaks ties in favour of the longer function, which has more room for a mistake.
func (c *code) sizeFactor(f gostack.Frame) float64 {
	const statementsMax, bonusMax = 50, 0.1
	return 1 + bonusMax*float64(min(max(0, c.siteOf(f).statements), statementsMax))/statementsMax
}

// weight returns the candidate's credit from one kind of evidence, given how often that has been used.
func (ca candidate) weight(e *evidence, uses map[*evidence]int) float64 {
	weight := ca[e].weight
	for use := range uses[e] {
		if use > 0 || !e.isPair {
			weight *= usedFactor
		}
	}
	return weight
}

// support returns the kinds of evidence that point at the candidate, the strongest first.
func (ca candidate) support(all []*evidence, uses map[*evidence]int) []*evidence {
	kinds := slices.DeleteFunc(slices.Clone(all), func(e *evidence) bool { return ca[e].weight == 0 })
	slices.SortStableFunc(kinds, func(a, b *evidence) int { return cmp.Compare(ca.weight(b, uses), ca.weight(a, uses)) })
	return kinds
}

func (ca candidate) score(all []*evidence, uses map[*evidence]int) (score float64) {
	factor := 1.0
	for _, e := range ca.support(all, uses) {
		score += factor * ca.weight(e, uses)
		factor *= furtherFactor
	}
	return score
}

// describe returns the place of a candidate, at the line of its strongest clue.
func (c *code) describe(ca candidate, support []*evidence) diagnosis.Item {
	first := ca[support[0]]

	// A lock or a sleep is only where the trace saw the function, unless the clue is about that very line.
	shown := first.frame()
	if telling := c.siteOf(shown).telling; telling != 0 && !first.clue.isAboutLine {
		shown.Line = telling
	}

	var callers []gostack.Frame
	for _, caller := range first.clue.stack[first.depth+1:] {
		if len(callers) < callersShown && !c.fileOf(caller).isGenerated {
			callers = append(callers, caller)
		}
	}

	var reasons []string
	for _, e := range support {
		cr := ca[e]
		text := strings.TrimSuffix(cr.clue.text, ".")
		isSaid := slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(reason, text) })
		if len(reasons) == cluesShown || isSaid || cr.weight < first.weight/2 {
			continue
		}

		// A reason says where it applies, unless that is the place's own line.
		var where []string
		if line := cr.frame().Line; line != first.frame().Line && line != shown.Line {
			where = append(where, fmt.Sprint("line ", line))
		}
		if cr.depth > 0 {
			where = append(where, "within "+cr.clue.stack[cr.depth-1].Name())
		}

		reason := cr.clue.text
		if len(where) > 0 {
			reason = "(" + strings.Join(where, ", ") + ") " + reason
		}
		reasons = append(reasons, reason)
	}
	return diagnosis.NewPlace(shown, c.sourceOf(shown), callers, reasons)
}
