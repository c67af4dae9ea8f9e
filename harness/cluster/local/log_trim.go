package local

import (
	"context"
	"sync"
	"time"

	"senkei/harness/record/nodelog"
)

// trimInterval is how often the size of a log is checked.
const trimInterval = 100 * time.Millisecond

// trimLogs keeps the programs' logs from growing without bound, until stop is called. A pipe would do that too, but the
// nodes could then not outlive this process.
func (c *Cluster) trimLogs() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var trimming sync.WaitGroup
	for _, n := range c.nodes {
		for _, p := range n.programs {
			trimming.Go(func() { p.trimLog(ctx) })
		}
	}

	return func() {
		cancel()
		trimming.Wait()
	}
}

func (p *program) trimLog(ctx context.Context) {
	trimmer := nodelog.NewTrimmer(p.log)
	ticker := time.NewTicker(trimInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			p.logMu.Lock()
			_ = trimmer.Trim(ctx) // the log may not exist yet, and a full disk is noticed elsewhere
			p.logMu.Unlock()
		case <-ctx.Done():
			return
		}
	}
}
