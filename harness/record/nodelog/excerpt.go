package nodelog

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"senkei/harness/record/rundir"
	"senkei/history"
)

// This file picks the lines of the nodes' logs that are quoted when a violation is reported.
//
// The Before function selects lines by timestamp. It only works for logs that use one of the
// timestampFormats, and returns no lines from other logs.

// excerptLines is the number of log lines that Before returns per node. There is no limit on their age,
// because a store may log the cause of a data loss long before a client notices the loss.
const excerptLines = 5

// timestampFormats lists the recognized log timestamp formats: ISO 8601, its variants, and that of Redis.
var timestampFormats = []struct {
	pattern *regexp.Regexp
	layouts []string
}{
	{
		regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)`),
		[]string{"2006-01-02T15:04:05Z07:00", "2006-01-02T15:04:05Z0700"},
	},
	{
		regexp.MustCompile(`\d{4}-\d\d-\d\d[T ] ?\d{1,2}:\d\d:\d\d([.,]\d+)?`),
		[]string{"2006-01-02 15:04:05", "2006-01-02T15:04:05", "2006-01-02  15:04:05"},
	},
	{regexp.MustCompile(`\d{4}/\d\d/\d\d \d\d:\d\d:\d\d(\.\d+)?`), []string{"2006/01/02 15:04:05"}},
	{regexp.MustCompile(`\d{1,2} [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d(\.\d+)?`), []string{"2 Jan 2006 15:04:05"}},
}

// Interval holds the wall-clock times at which a run started and ended.
type Interval struct{ Start, End time.Time }

// parseTimestamp returns the time at which a line was logged. It accepts only a time during the run, give or
// take a minute. A timestamp without a time zone is read as UTC, or as local time if UTC would put it outside
// the run.
func parseTimestamp(line string, run Interval) (time.Time, bool) {
	line = line[:min(len(line), 200)]
	if strings.Count(line, ":") < 2 { // every format has a time of day, and the patterns are slow
		return time.Time{}, false
	}
	for _, s := range timestampFormats {
		text := s.pattern.FindString(line)
		if text == "" {
			continue
		}
		for _, layout := range s.layouts {
			for _, zone := range []*time.Location{time.UTC, time.Local} {
				at, err := time.ParseInLocation(layout, text, zone)
				if err == nil && !at.Before(run.Start.Add(-time.Minute)) && !at.After(run.End.Add(time.Minute)) {
					return at, true
				}
			}
		}
		return time.Time{}, false
	}
	return time.Time{}, false
}

// Before returns what the nodes logged just before the time "until": up to excerptLines lines per node, each
// prefixed with the node's name. It skips lines that have no timestamp.
func Before(dir rundir.Dir, nodes []history.NodeID, run Interval, until time.Time) []string {
	var all []string
	for _, n := range nodes {
		var lines []string
		_ = eachLine(dir, n, func(line string) bool { // an unreadable log is skipped
			at, known := parseTimestamp(line, run)
			if known && at.After(until) {
				return false
			}
			if known {
				lines = append(lines, line)
				lines = lines[max(0, len(lines)-excerptLines):]
			}
			return true
		})
		for _, line := range lines {
			all = append(all, fmt.Sprintf("%s  %s", n, quote(dir, line)))
		}
	}
	return all
}

// LastLines quotes the last non-empty line of each node's log.
func LastLines(dir rundir.Dir, nodes []history.NodeID) []string {
	var all []string
	for _, n := range nodes {
		last := ""
		_ = eachBlockOf(dir.NodeLog(n), 0, func(block string, _ int64) bool { // an unreadable log is skipped
			block = strings.TrimSpace(block)
			last = cmp.Or(strings.TrimSpace(block[strings.LastIndexByte(block, '\n')+1:]), last)
			return true
		})
		if last != "" {
			all = append(all, fmt.Sprintf("the last line of %s's log: %s", n, quote(dir, last)))
		}
	}
	return all
}
