package live

import (
	"bytes"
	"context"
	"errors"
	"io"
	"regexp"
	"time"
)

// lineBytesMax is how much of a log line is searched.
const lineBytesMax = 1 << 20

// AwaitLine returns a wait for [Watch.Add], which ends at the first line of a program's log that matches the pattern.
//
// copyNew must write to w what the program has logged since the previous call, or at first since the watch began. It may
// go on with later output for as long as it likes, and must return the errors of w. It is called again after each interval.
func AwaitLine(
	pattern *regexp.Regexp, interval time.Duration, copyNew func(ctx context.Context, w io.Writer) error,
) func(context.Context) error {
	return func(ctx context.Context) error {
		lines := &lineMatcher{pattern: pattern}
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for {
			err := copyNew(ctx, lines)
			if lines.matched {
				return nil
			}
			if err != nil {
				return err
			}

			select {
			case <-ticker.C:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}

// lineMatcher is a writer that fails once it has been given a whole line that matches its pattern.
type lineMatcher struct {
	pattern *regexp.Regexp
	line    []byte // so far
	matched bool
}

var errMatched = errors.New("the line has been found")

func (m *lineMatcher) Write(text []byte) (int, error) {
	for piece := range bytes.Lines(text) {
		piece, isEnd := bytes.CutSuffix(piece, []byte("\n"))
		m.line = append(m.line, piece[:min(len(piece), lineBytesMax-len(m.line))]...)
		if !isEnd {
			break
		}

		if m.pattern.Match(m.line) {
			m.matched = true
			return 0, errMatched
		}
		m.line = m.line[:0]
	}
	return len(text), nil
}
