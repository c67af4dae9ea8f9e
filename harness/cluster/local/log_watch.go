package local

import (
	"context"
	"io"
	"math"
	"os"
	"regexp"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/record/nodelog"
)

// logPollInterval is how often a watch reads the end of a log file.
const logPollInterval = 2 * time.Millisecond

// WatchLogs implements [cluster.LogWatcher]. All incarnations of a program append to one file, so it follows that file.
func (c *Cluster) WatchLogs(pattern *regexp.Regexp) (cluster.Watch, error) {
	watch := live.NewWatch()
	for _, id := range c.Nodes() {
		for _, p := range c.nodes[id].programs {
			info, err := os.Stat(p.log)
			if err != nil {
				return nil, err
			}
			tail := &fileTail{path: p.log, offset: info.Size()}
			watch.Add(id, live.AwaitLine(pattern, logPollInterval, tail.copyNew), nil)
		}
	}
	return watch, nil
}

// fileTail is a position in a file that grows.
type fileTail struct {
	path   string
	offset int64
}

// wholeFile is an offset beyond the end of any file.
const wholeFile = math.MaxInt64

func (t *fileTail) copyNew(_ context.Context, w io.Writer) error { return t.copyUpTo(w, wholeFile) }

// copyUpTo writes to w what the file has gained before the offset end.
func (t *fileTail) copyUpTo(w io.Writer, end int64) error {
	info, err := os.Stat(t.path)
	if err != nil || info.Size() == t.offset {
		return err
	}
	switch {
	case info.Size() >= t.offset:
	case info.Size() > nodelog.TrimmedFrom: // the log was trimmed, and what is left of it is old
		t.offset = info.Size()
	default: // the program has truncated its output
		t.offset = 0
	}

	file, err := os.Open(t.path)
	if err != nil {
		return err
	}
	defer file.Close()

	copied, err := io.Copy(w, io.NewSectionReader(file, t.offset, min(info.Size(), end)-t.offset))
	t.offset += copied
	return err
}
