//go:build linux && !portable

package world

import (
	"regexp"
	"slices"
)

// LogWatch waits for a line in the log of a host. The other lines do not wake the driver, so they stay without effect on
// the run.
type LogWatch struct {
	host    *Host
	pattern *regexp.Regexp
	matched chan struct{}
}

// WatchLog watches for the first line from now on that matches the pattern.
func (h *Host) WatchLog(pattern *regexp.Regexp) *LogWatch {
	l := &LogWatch{host: h, pattern: pattern, matched: make(chan struct{})}

	// A process may be ahead of the world, so the log can already hold lines of the future.
	future := len(h.log)
	for future > 0 && h.log[future-1].At > h.world.Now() {
		future--
	}
	if !slices.ContainsFunc(h.log[future:], l.take) {
		h.logWatches = append(h.logWatches, l)
	}
	return l
}

// Matched returns a channel that is closed at the time of the line.
func (l *LogWatch) Matched() <-chan struct{} { return l.matched }

// Remove ends the watch. A second call does nothing.
func (l *LogWatch) Remove() {
	l.host.logWatches = slices.DeleteFunc(l.host.logWatches, func(other *LogWatch) bool { return other == l })
}

// take reports whether the line matches, and if so, announces it.
func (l *LogWatch) take(line LogLine) bool {
	if !l.pattern.MatchString(line.Text) {
		return false
	}

	w := l.host.world
	w.at(line.At, func() {
		w.driver.wakeBy(w.now)
		close(l.matched)
	})
	return true
}

// notifyLogWatches shows a new line to the host's watches, and removes those that it matches.
func (h *Host) notifyLogWatches(line LogLine) {
	h.logWatches = slices.DeleteFunc(h.logWatches, func(l *LogWatch) bool { return l.take(line) })
}
