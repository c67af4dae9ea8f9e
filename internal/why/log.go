package why

import (
	"cmp"
	"context"
	"fmt"

	"senkei/harness/record/facts"
	"senkei/harness/record/nodelog"
	"senkei/harness/record/rundir"
	"senkei/internal/base/textfmt"
)

// This file quotes the merged log.

const (
	logLinesMax = 12
	logRunesMax = 200
	// hangLogLines is how many of those lines may follow the last success of a store that hangs.
	hangLogLines = 8
)

// logExcerpt returns the lines of the merged log that lead up to the failure. For a hang, they surround its beginning.
func (in *investigation) logExcerpt(ctx context.Context) (excerpt []string) {
	until, _ := in.shownAt()
	linesAfter := 0
	var death facts.Death
	switch {
	case in.isStuck():
		until, linesAfter = in.lastSuccess(), hangLogLines
	case in.isAboutDeath():
		death = in.crashes()[0].Death
		until = cmp.Or(death.At, in.end())
	}

	ctx, stop := context.WithCancel(ctx)
	defer stop()
	nodelog.Logs{Dir: rundir.Dir(in.run.Dir)}.Each(ctx, func(line nodelog.Line) {
		if line.At > until {
			linesAfter--
		}

		// A traceback has the time of its panic, and would displace all other lines.
		isTraceback := line.Source == death.Node && line.Number > death.Number
		if linesAfter < 0 || isTraceback {
			stop()
			return
		}

		text := fmt.Sprintf("%11.6fs %s  %s", line.At.Seconds(), line.Source, line.Text())
		excerpt = append(excerpt, textfmt.Truncate(text, logRunesMax))
		excerpt = excerpt[max(0, len(excerpt)-logLinesMax):]
	})
	return excerpt
}
