package report

import (
	"fmt"
	"math"
	"strings"
	"time"

	"senkei/harness/record/diagnosis"
	"senkei/internal/base/textfmt"
)

// This file shows the result of "senkei why".

// The plot's lines for all and for no continuations, in pixels from its top. why.html has them too.
const (
	plotTop    = 30
	plotBottom = 150
)

const (
	dotsMax   = 100 // side by side
	radiusMax = 8
	ticksMax  = 7
)

// whyView is the section of the page. Horizontal positions are percentages.
type whyView struct {
	*diagnosis.Diagnosis
	LogTitle            string
	Dots, Faults, Ticks []plotMark
	Moment              *plotMark
}

// plotMark is a point of the plot. A dot is joined to the previous one at FromX and FromY.
type plotMark struct {
	X, Y, FromX, FromY float64
	Size               float64 // the radius of a dot, or the width of a fault
	Text               string
}

func newWhyView(r Report) *whyView {
	if r.Diagnosis == nil {
		return nil
	}
	v := &whyView{Diagnosis: r.Diagnosis, LogTitle: diagnosis.LogTitle(r.Facts)}
	end := time.Second
	for _, s := range v.Shares {
		end = max(end, s.At+s.At/10)
	}
	x := func(at time.Duration) float64 { return math.Round(1e4*float64(min(at, end))/float64(end)) / 100 }
	for i, s := range poolShares(v.Shares, end/dotsMax) {
		dot := plotMark{
			X: x(s.At), Y: float64(plotBottom - (plotBottom-plotTop)*s.Failed/max(1, s.Runs())),
			Size: min(radiusMax, math.Round(2*math.Sqrt(float64(s.Runs())))),
			Text: fmt.Sprintf("%.3f s: %s fail", s.At.Seconds(), s),
		}
		dot.FromX, dot.FromY = dot.X, dot.Y
		if i > 0 {
			dot.FromX, dot.FromY = v.Dots[i-1].X, v.Dots[i-1].Y
		}
		v.Dots = append(v.Dots, dot)
	}
	for _, f := range r.History.Faults {
		if f.Start < end {
			v.Faults = append(v.Faults, plotMark{X: x(f.Start), Size: max(0.3, x(f.End)-x(f.Start)), Text: clip(f.Text, nameRunes)})
		}
	}
	interval := time.Second
	for i := 0; end/interval >= ticksMax; i++ {
		interval = interval * []time.Duration{4, 5, 4}[i%3] / 2 // 1, 2, 5, 10 and so on
	}
	for at := time.Duration(0); at <= end; at += interval {
		v.Ticks = append(v.Ticks, plotMark{X: x(at), Text: fmt.Sprintf("%.0f s", at.Seconds())})
	}
	if v.Found != diagnosis.Nothing {
		v.Moment = &plotMark{X: x(v.At), Text: fmt.Sprintf("%.3f s", v.At.Seconds())}
	}
	return v
}

// Prose splits a sentence at its backquotes, for the template.
func (*whyView) Prose(sentence string) prose { return newProse([]string{sentence})[0] }

// poolShares adds up the shares that lie within width of each other, but not across the last one with a pass.
func poolShares(shares []diagnosis.Share, width time.Duration) []diagnosis.Share {
	certain := len(shares)
	for certain > 0 && shares[certain-1].Passed == 0 {
		certain--
	}
	var pools []diagnosis.Share
	for i, s := range shares {
		if i == 0 || i == certain || s.At-pools[len(pools)-1].At > width {
			pools = append(pools, s)
		} else {
			pools[len(pools)-1] = pools[len(pools)-1].Plus(s)
		}
	}
	return pools
}

func (r Report) whyMarkdown() string {
	if r.Diagnosis == nil {
		return ""
	}

	var text string
	if log := strings.Join(r.Diagnosis.Log, "\n"); log != "" {
		text += "\n" + diagnosis.LogTitle(r.Facts) + ":\n\n" + textfmt.MarkdownCodeBlock(log)
	}
	if places := strings.TrimSpace(r.Diagnosis.PlacesText()); places != "" {
		text += "\nPlaces in the code:\n\n" + textfmt.MarkdownCodeBlock(places)
	}

	var sentences []string
	for _, s := range newProse(r.Diagnosis.Summary) {
		sentences = append(sentences, s.markdown())
	}
	text += "\n" + strings.Join(sentences, " ") + "\n"

	if details := strings.TrimSpace(r.Diagnosis.Details()); details != "" {
		text += textfmt.MarkdownCollapsible("The store's code at that time", "\n"+textfmt.MarkdownCodeBlock(details))
	}
	return text
}
