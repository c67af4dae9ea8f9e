package serve

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"

	"senkei/harness"
	"senkei/history"
)

// This file computes the progress of a run by counting the lines of its history file. It serves both the live
// view of a running test and the page of a run that has no verdict.

// Moment is a snapshot of the progress of a run. The server sends it as JSON under /live/PATH, and assets/script.js
// displays it.
type Moment struct {
	Elapsed float64        `json:"elapsed"` // seconds since the run began
	Counts  history.Counts `json:"counts"`
	Open    int            `json:"open"` // operations in flight
	Rate    float64        `json:"rate"` // recent successful operations per second
	// Rates holds the successful operations per second since the run began, one figure for every RateInterval seconds.
	Rates        []float64 `json:"rates"`
	RateInterval float64   `json:"rate_interval"`
	Faults       []string  `json:"faults"`  // those that are being injected, in force, or not yet healed
	Down         []string  `json:"down"`    // the nodes that do not answer
	Leader       string    `json:"leader"`  // empty if the latest leader has stepped down, or is down
	Leaders      int       `json:"leaders"` // number of leader changes
	// Violations lists the keys on which the online checker, which runs alongside the test, has found a
	// violation. It is only an early warning: the verdict is computed later, from the whole history.
	Violations []string `json:"violations"`
	Over       bool     `json:"over"` // true if the run has ended or died
}

const (
	// pollInterval is the interval between two progress updates for a running test.
	pollInterval = 500 * time.Millisecond
	// rateWindow is the number of recent progress updates over which Moment.Rate, the number of successful
	// operations per second, is averaged.
	rateWindow = 6
	// lineBytesMax is the maximum length of a line in the history file. Reading stops at a longer line, so
	// the displayed totals of operations and faults leave out the rest of the file.
	lineBytesMax = 32 << 20
	// recentPollsBytes is how much of the end of observations.jsonl is read at first. It holds many polls of every node.
	recentPollsBytes = 256 << 10
)

// follow tails the history of a run and calls send with a snapshot every pollInterval. It returns when the
// run is over, ctx ends or send fails.
func (s *Store) follow(ctx context.Context, r Run, send func(Moment) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	file, err := s.root.Open(s.historyPath(r.Path))
	if err != nil {
		return err
	}
	c := newCounter()
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	reading.Go(func() { readLines(tailReader{ctx, file, true}, c.count) })
	// A run creates these files before it starts its nodes. Without them, the view only has less to say.
	if probes, err := s.root.Open(r.Path + "/evidence.jsonl"); err == nil {
		reading.Go(func() { readLines(tailReader{ctx, probes, true}, c.state.addProbe) })
	}
	if polls, err := s.root.Open(r.Path + "/observations.jsonl"); err == nil {
		_, _ = polls.Seek(-recentPollsBytes, io.SeekEnd) // fails for a shorter file, which is then read whole
		reading.Go(func() { readLines(tailReader{ctx, polls, true}, c.state.addPoll) })
	}

	var recentOK []int
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
		now, err := s.Run(r.Path)
		if err != nil {
			return err
		}
		m := c.snapshot()
		m.Violations = s.violatedKeys(r.Path)
		m.Over = now.State != Going
		recentOK = append(recentOK, m.Counts.OK)
		recentOK = recentOK[max(0, len(recentOK)-rateWindow):]
		m.Rate = float64(m.Counts.OK-recentOK[0]) / (time.Duration(max(1, len(recentOK)-1)) * pollInterval).Seconds()
		if err := send(m); err != nil || m.Over {
			return err
		}
	}
}

// violatedKeys returns the keys on which the online checker, which runs alongside the test, has found a
// violation. The result is never nil.
func (s *Store) violatedKeys(run string) []string {
	keys := []string{}
	text, _ := s.readFile(run+"/noticed.jsonl", 1<<20) // most runs have no such file
	lines := json.NewDecoder(bytes.NewReader(text))
	var notice struct{ Key string }
	for lines.Decode(&notice) == nil {
		keys = append(keys, notice.Key)
	}
	return keys
}

// If a run has no verdict yet, its page shows totals of operations and faults that are counted from the
// history file. countTimeout limits how long we read that file, which can be huge.
const countTimeout = 5 * time.Second

// countHistory counts the events in the history of a run that has no verdict. The second result is false if
// countTimeout passed before the end of the file was reached.
func (s *Store) countHistory(ctx context.Context, r Run) (result harness.Result, complete bool) {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	file, err := s.root.Open(s.historyPath(r.Path))
	if err != nil {
		return result, true
	}
	c := newCounter()
	readLines(tailReader{ctx, file, false}, c.count)
	return harness.Result{Counts: c.m.Counts, Faults: c.faults, Leaders: c.m.Leaders,
		Duration: harness.Duration(c.last)}, ctx.Err() == nil
}

// counter accumulates the statistics of a history. It is safe for concurrent use.
type counter struct {
	mu      sync.Mutex
	m       Moment
	faults  map[string]int // number of injected faults, by kind
	last    time.Duration  // time of the latest event
	elected bool           // some node has led
	rates   rateHistogram
	state   *clusterState
}

func newCounter() *counter {
	return &counter{faults: map[string]int{}, rates: rateHistogram{width: time.Second}, state: newClusterState()}
}

func (c *counter) snapshot() Moment {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.m
	m.Rates, m.RateInterval = c.rates.rates(), c.rates.width.Seconds()
	c.state.describe(&m)
	return m
}

// readLines passes each line that r delivers to add, and then closes r's file.
func readLines(r tailReader, add func(line []byte)) {
	defer r.file.Close()
	from := io.Reader(r)
	if strings.HasSuffix(r.file.Name(), ".zst") {
		unpacked, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return
		}
		defer unpacked.Close()
		from = unpacked
	}
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, lineBytesMax)
	for lines.Scan() {
		add(lines.Bytes())
	}
}

// historyEvent mirrors some of the JSON fields that package history writes for each event. Keep the two in sync.
type historyEvent struct {
	Time     time.Duration
	Process  json.RawMessage
	Type     string
	F        string
	Value    json.RawMessage
	Observed json.RawMessage // set for a refused compare-and-set, which counts as ok
	Node     string
	Fault    int
	Phase    string
	Text     string
	Targets  []string
	Error    string
}

// count adds one line of the history. Malformed lines are ignored, because the counts are only for
// display.
func (c *counter) count(line []byte) {
	var e historyEvent
	if json.Unmarshal(line, &e) != nil || len(e.Process) == 0 {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = max(c.last, e.Time)
	c.m.Elapsed = e.Time.Seconds()
	bucket := c.rates.extend(e.Time)

	byHarness := e.Process[0] == '"' // a client's process is a JSON number, not a string
	if byHarness {
		c.state.addEvent(e)
	}
	switch {
	case byHarness && e.F == "leader":
		if c.elected { // the first election does not count as a change
			c.m.Leaders++
		}
		c.elected = true
	case byHarness && e.Phase == "inject" && e.Error == "":
		c.faults[e.F]++
	case byHarness:
	case e.Type == "invoke":
		c.m.Open++
	default:
		c.m.Open--
		if e.Type == "fail" && len(e.Observed) > 0 {
			e.Type = "ok"
		}
		c.m.Counts.Add(outcomes[e.Type])
		if e.Type == "ok" {
			c.rates.counts[bucket]++
		}
	}
}

var outcomes = map[string]history.Outcome{"ok": history.OK, "fail": history.Failed, "info": history.Unknown}

// tailReader reads a file until ctx ends. If follow is set, it waits at the end of the file for more data,
// like tail -f.
type tailReader struct {
	ctx    context.Context
	file   *os.File
	follow bool
}

func (r tailReader) Read(p []byte) (int, error) {
	for r.ctx.Err() == nil {
		n, err := r.file.Read(p)
		if n > 0 || !r.follow || !errors.Is(err, io.EOF) {
			return n, err
		}
		select {
		case <-r.ctx.Done():
		case <-time.After(pollInterval / 2):
		}
	}
	return 0, r.ctx.Err()
}
