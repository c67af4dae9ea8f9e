package main

import (
	"fmt"
	"io"
	"sync"
	"time"

	"senkei/harness/campaign"
	"senkei/internal/base/textfmt"
	"senkei/internal/batch/sweep"
)

// campaignProgress shows a status line with the number of shards, runs and findings so far. Its methods are
// called concurrently with the goroutine that redraws the line.
type campaignProgress struct {
	*statusLine
	mu           sync.Mutex // guards the counters below
	began        time.Time
	shards       int
	done         int
	runs         int
	findings     int
	currentSweep *sweep.Totals
	pods         int // running pods; 0 for a local campaign
	stop         func()
}

func newCampaignProgress(out io.Writer, shards int) *campaignProgress {
	m := &campaignProgress{statusLine: newStatusLine(out), began: time.Now(), shards: shards}
	m.stop = m.follow(30*time.Second, m.text)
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
	for _, d := range r.Done {
		p.runs += d.Runs
		if !d.Canary {
			p.findings += d.Failed
		}
	}
}

func (p *campaignProgress) text() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	runs, findings := p.runs, p.findings
	if t := p.currentSweep; t != nil {
		sweepRuns, sweepFailures, _ := t.Progress()
		runs += sweepRuns
		findings += sweepFailures
	}
	text := fmt.Sprintf("%d of %d shards, %s, %s runs/s, %s",
		p.done, p.shards, textfmt.Count(runs, "run"),
		formatRate(float64(runs)/time.Since(p.began).Seconds()), textfmt.Count(findings, "finding"))
	if p.pods > 0 {
		text += fmt.Sprintf(", %d pods", p.pods)
	}
	return text
}
