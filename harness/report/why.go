package report

import (
	"fmt"
	"math"
	"strings"
	"time"

	"senkei/internal/check/diagnosis"
)

// This file shows the result of "senkei why".

// The plot's lines for all and for no continuations, in pixels from its top. why.html has them too.
const (
	plotTop    = 30
	plotBottom = 150
)

// whyView is the section of the page. Horizontal positions are percentages.
type whyView struct {
	*diagnosis.Diagnosis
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
	v := &whyView{Diagnosis: r.Diagnosis}
	end := time.Second
	for _, s := range v.Shares {
		end = max(end, s.At+s.At/10)
	}
	x := func(at time.Duration) float64 { return math.Round(1e4*float64(min(at, end))/float64(end)) / 100 }
	for i, s := range v.Shares {
		dot := plotMark{
			X: x(s.At), Y: float64(plotBottom - (plotBottom-plotTop)*s.Failed/max(1, s.Runs())),
			Size: math.Round(2 * math.Sqrt(float64(s.Runs()))),
			Text: fmt.Sprintf("%.3f s, step %d: %s fail", s.At.Seconds(), s.Step, s),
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
	interval := (end / 5).Truncate(time.Second) + time.Second
	for at := time.Duration(0); at <= end; at += interval {
		v.Ticks = append(v.Ticks, plotMark{X: x(at), Text: fmt.Sprintf("%.0f s", at.Seconds())})
	}
	if v.Found != diagnosis.Nothing {
		v.Moment = &plotMark{X: x(v.At), Text: fmt.Sprintf("%.3f s", v.At.Seconds())}
	}
	return v
}

func (r Report) whyMarkdown() string {
	if r.Diagnosis == nil {
		return ""
	}
	text := paragraphs(strings.Join(r.Diagnosis.Summary, " "))
	if details := strings.TrimSpace(r.Diagnosis.Details()); details != "" {
		text += collapsible("The store's code at that time", "\n"+codeBlock(details))
	}
	return text
}
