package nodelog

import (
	"bufio"
	"io"
	"os"
	"strings"
	"time"

	"senkei/harness/record/rundir"
)

// mergedLines is the number of lines that [Merged] returns.
const mergedLines = 30

// Merged returns the last lines of a simulated run's merged log, up to the time "until" on the run's clock.
func Merged(dir rundir.Dir, until time.Duration) []string {
	file, err := os.Open(dir.MergedLog())
	if err != nil {
		return nil // an interrupted run has none
	}
	defer file.Close()
	var last []string
	lines := bufio.NewScanner(io.LimitReader(file, logBytesMax))
	lines.Buffer(nil, logLineBytesMax)
	for lines.Scan() {
		stamp, _, _ := strings.Cut(strings.TrimSpace(lines.Text()), " ")
		if at, err := time.ParseDuration(stamp); err == nil && at > until {
			break
		}
		last = append(last[max(0, len(last)+1-mergedLines):], lines.Text())
	}
	for i, line := range last {
		last[i] = quote(dir, line)
	}
	return last
}
