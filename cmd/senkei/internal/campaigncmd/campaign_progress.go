package campaigncmd

import (
	"fmt"
	"io"
	"sync"
	"time"

	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/textfmt"
	"senkei/internal/campaign"
	"senkei/internal/sweep"
)

// campaignProgress shows a status line with the number of shards, runs and findings so far. Its methods are
// called concurrently with the goroutine that redraws the line.
type campaignProgress struct {
	*terminal.StatusLine
	mu           sync.Mutex // guards the counters below
	began        time.Time
	shards       int
	done         int
	reused       int // the shards among those done that an earlier command ran
	runs         int
	findings     int
	currentSweep *sweep.Totals
	pods         int // running pods; 0 for a local campaign
	stop         func()
}

func newCampaignProgress(out io.Writer, shards int) *campaignProgress {
	m := &campaignProgress{StatusLine: terminal.NewStatusLine(out), began: time.Now(), shards: shards}
	m.stop = m.Follow(30*time.Second, m.text)
	return m
}

func (p *campaignProgress) followSweep(t *sweep.Totals) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.currentSweep = t
}

func (p *campaignProgress) addResult(r campaign.Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.currentSweep = nil
	p.done++
	if len(r.Done) > 0 && r.Done[0].Began.Before(p.began.Truncate(time.Second)) {
		p.reused++
	}
	for _, d := range r.Done {
		p.runs += d.Runs
		if !d.Canary {
			p.findings += d.Failed
		}
	}
}

func (p *campaignProgress) text(ended bool) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	runs, findings := p.runs, p.findings
	done := float64(p.done - p.reused)
	if t := p.currentSweep; t != nil {
		sweepRuns, sweepFailures, _ := t.Progress()
		runs += sweepRuns
		findings += sweepFailures
		done += float64(sweepRuns) / float64(max(1, sweepRuns, t.Planned))
	}
	text := fmt.Sprintf("%d of %d shards, %s, %d failed", p.done, p.shards, textfmt.Count(runs, "run"), findings)
	if !ended {
		elapsed := time.Since(p.began)
		text += textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(elapsed, done, float64(p.shards-p.reused)))
		text += terminal.DescribeRate(runs, elapsed)
	}
	if p.pods > 0 {
		text += fmt.Sprintf(", %d pods", p.pods)
	}
	return text
}
