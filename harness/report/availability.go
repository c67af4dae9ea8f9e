package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"senkei/checker"
	"senkei/internal/base/textfmt"
)

// availability holds the data of the page's availability section, which presents a checker.Availability. The
// section has a plot of the outages and of how long clients waited for service after each fault, and a table of
// which roles the faults hit. The template is assets/availability.html.
type availability struct {
	Sentences []string

	Height, Bottom int
	Ticks          []recoveryTick
	Rows           []recoveryRow
	HasImpaired    bool // some dot is hollow

	Roles []string
	Kinds []hitRow
}

type recoveryTick struct {
	X    int // percent of the width
	Text string
}

// recoveryRow is one row of the plot. It has a dot for each outage, or for each recovery from one kind of fault.
type recoveryRow struct {
	Name                string
	IsOutages           bool
	Y, Top, Low, Median int
	Dots                []recoveryDot
}

type recoveryDot struct {
	X      int // percent of the width
	Text   string
	Hollow bool // see checker.Recovery.Impaired
}

// pause is a time without successful writes, before it is laid out as a dot.
type pause struct {
	row, text string
	took      time.Duration
	impaired  bool
}

// hitRow counts the faults of one kind by the role of the nodes that they hit, such as the leader or the
// followers.
type hitRow struct {
	Name       string
	Cells      []string
	Operations string
}

const recoveryRowHeight = 42

func newAvailability(r Report) *availability {
	found := checker.AvailabilityOf(r.Verdict)
	if found == nil || len(found.Sentences)+len(found.Hits) == 0 {
		return nil
	}
	a := &availability{Sentences: clipAll(found.Sentences, sentenceRunes, maxNotes)}
	a.plot(pausesOf(found))
	a.count(found.Hits)
	return a
}

// recoveryScale is a logarithmic axis between two powers of ten.
type recoveryScale struct{ least, most time.Duration }

// newRecoveryScale returns the shortest axis that covers all the given pauses. The axis never extends
// below 1 ms or above 1000 s.
func newRecoveryScale(all []pause) recoveryScale {
	shortest, longest := 100*time.Second, time.Duration(0)
	for _, p := range all {
		shortest, longest = min(shortest, p.took), max(longest, p.took)
	}
	s := recoveryScale{least: time.Millisecond}
	for s.least*10 <= shortest {
		s.least *= 10
	}
	s.most = s.least * 10
	for s.most < min(longest, 1000*time.Second) {
		s.most *= 10
	}
	return s
}

// x returns the position of the duration d on the axis, as a percentage of the plot's width. A duration
// outside the axis is placed at the nearer end.
func (s recoveryScale) x(d time.Duration) int {
	const margin = 7 // percent left free at each end, for the labels of the outer ticks
	d = min(max(d, s.least), s.most)
	share := math.Log(float64(d)/float64(s.least)) / math.Log(float64(s.most)/float64(s.least))
	return margin + int(math.Round(share*(100-2*margin)))
}

// outagesRow names the row of the plot that the outages share.
const outagesRow = "outages of a second or more"

// plottedOutagesMax bounds the dots in the row of outages. The longest outages are kept.
const plottedOutagesMax = 2000

// pausesOf returns the pauses to plot. The outages share one row. Each fault kind has up to two: one for recoveries
// after an injection, and one for recoveries after a healing.
func pausesOf(found *checker.Availability) (all []pause) {
	describe := func(took, at time.Duration, unfinished bool) string {
		text := fmt.Sprintf("%s from %.1f s on", latency(took.Microseconds()), at.Seconds())
		if unfinished {
			text += ", until the clients stopped"
		}
		return text
	}

	outages := slices.Clone(found.Outages)
	slices.SortStableFunc(outages, func(a, b checker.Outage) int { return cmp.Compare(b.Took, a.Took) })
	for _, o := range outages[:min(len(outages), plottedOutagesMax)] {
		faults := cmp.Or(textfmt.JoinClauses(o.Faults, 3), "no fault")
		text := clip(faults, nameRunes) + ": " + describe(o.Took, o.At, o.Unfinished)
		all = append(all, pause{row: outagesRow, text: text, took: o.Took})
	}

	for _, r := range found.Recoveries {
		p := pause{row: clip(r.Kind, 14), took: r.Took, impaired: r.Impaired}
		p.text = clip(r.Text, nameRunes) + ": " + describe(r.Took, r.At, r.Unfinished)
		if r.Healed {
			p.row += ", healed"
		}
		all = append(all, p)
	}
	return all
}

// plot lays out the pauses. Their rows appear in the order of their first use.
func (a *availability) plot(all []pause) {
	scale := newRecoveryScale(all)
	took := map[string][]time.Duration{}
	for _, p := range all {
		i := slices.IndexFunc(a.Rows, func(row recoveryRow) bool { return row.Name == p.row })
		if i < 0 {
			if len(a.Rows) > 2*maxKinds {
				continue
			}
			i = len(a.Rows)
			top := i * recoveryRowHeight
			a.Rows = append(a.Rows, recoveryRow{Name: p.row, IsOutages: p.row == outagesRow, Y: top + 27, Top: top + 18, Low: top + 36})
		}
		took[p.row] = append(took[p.row], p.took)
		a.Rows[i].Dots = append(a.Rows[i].Dots, recoveryDot{scale.x(p.took), p.text, p.impaired})
		a.HasImpaired = a.HasImpaired || p.impaired
	}

	for i := range a.Rows {
		times := took[a.Rows[i].Name]
		slices.Sort(times)
		a.Rows[i].Median = scale.x(times[(len(times)-1)/2])
	}
	for d := scale.least; d <= scale.most; d *= 10 {
		text := fmt.Sprintf("%d ms", d.Milliseconds())
		if d >= time.Second {
			text = fmt.Sprintf("%.0f s", d.Seconds())
		}
		a.Ticks = append(a.Ticks, recoveryTick{scale.x(d), text})
	}
	a.Bottom = len(a.Rows) * recoveryRowHeight
	a.Height = a.Bottom + 20
}

// The report has a table that shows which nodes the faults hit. standardHitColumns lists the columns that this
// table always has. The entry "" is for faults that began while no leader was known.
var standardHitColumns = []string{"leader", "followers", "majority", "all", ""}

func (a *availability) count(hits []checker.Hit) {
	roles := slices.Clone(standardHitColumns)
	for _, h := range hits { // add a column for each role that is not in standardHitColumns
		if !slices.Contains(roles, h.Role) && len(roles) < len(standardHitColumns)+maxKinds {
			roles = append(roles, h.Role)
		}
	}
	for _, role := range roles {
		a.Roles = append(a.Roles, clip(cmp.Or(role, "no leader"), 24))
	}
	counts := map[string][]int{}
	operations := map[string]int{}
	var kinds []string
	for _, h := range hits {
		if counts[h.Kind] == nil {
			kinds, counts[h.Kind] = append(kinds, h.Kind), make([]int, len(roles))
		}
		if role := slices.Index(roles, h.Role); role >= 0 {
			counts[h.Kind][role] += h.Times
		}
		operations[h.Kind] += h.Operations
	}
	for _, kind := range kinds[:min(len(kinds), 2*maxKinds)] {
		row := hitRow{Name: clip(kind, kindRunes), Operations: textfmt.Number(operations[kind])}
		for _, n := range counts[kind] {
			row.Cells = append(row.Cells, textfmt.Number(n))
		}
		a.Kinds = append(a.Kinds, row)
	}
}
