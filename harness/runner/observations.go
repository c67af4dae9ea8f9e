package runner

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/polling"
	"senkei/harness/record/rundir"
	"senkei/harness/runner/loop"
	"senkei/nemesis"
)

// This file writes two logs of the run directory: observations.jsonl holds the nodes' answers to status polls, and
// evidence.jsonl holds the results of the probes that confirm faults. Their JSON names are part of the stored format of
// a run, and must not change. See docs/compatibility.md.

// observationBytesMax bounds the size of observations.jsonl, the file that records the nodes' replies to our
// periodic status requests. A run of many hours may reach this size, and later replies are then dropped. Checks
// that need those replies, such as "a new leader is elected", cannot be decided for the rest of the run.
const observationBytesMax = 1 << 30

// observationLog writes poll results to observations.jsonl and counts the events they reveal.
type observationLog struct {
	rundir.Log
	counts        record.Observed
	previous      map[int]cluster.Status // each node's latest status, by index in Nodes
	configuration uint64                 // index of the newest committed configuration
	started       bool                   // whether the configuration field is set
}

func newObservationLog(path string) (*observationLog, error) {
	l, err := rundir.CreateLog(path, observationBytesMax)
	return &observationLog{Log: l, previous: map[int]cluster.Status{}}, err
}

// add records the results of one poll. A node that did not answer has an empty status.
func (l *observationLog) add(all []polling.Observation) error {
	for i, o := range all {
		if !o.Unresponsive {
			l.count(i, o.Status)
		}
		if err := l.Append(o); err != nil {
			return err
		}
	}
	return nil
}

// count adds to l.counts the snapshot installs and membership changes that s reveals. s is the latest status
// of the node with index i.
//
// A membership change is counted once, as soon as any node reports it as committed. The first committed
// configuration that the poller sees is the initial membership, and does not count as a change.
func (l *observationLog) count(i int, s cluster.Status) {
	before := l.previous[i]
	if s.Snapshots < before.Snapshots {
		before.Snapshots = 0 // the process restarted, which reset its counter
	}
	l.counts.Snapshots += int(s.Snapshots - before.Snapshots)
	l.previous[i] = s
	l.counts.Voters = l.counts.Voters || slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.Voter })
	alreadyCounted := l.started && s.Configuration <= l.configuration
	if s.Commit < s.Configuration || alreadyCounted {
		return
	}
	if l.started {
		l.counts.MembershipChanges++
	}
	l.configuration, l.started = s.Configuration, true
}

// evidenceBytesMax bounds the size of evidence.jsonl. A run of many hours may reach this size. Later lines are then
// dropped.
const evidenceBytesMax = 256 << 20

// probeRecord is a line of evidence.jsonl: the result of probing one fault.
type probeRecord struct {
	Time  time.Duration `json:"time"` // ns since the run began
	Step  int           `json:"fault"`
	Text  string        `json:"text"`
	Want  string        `json:"want"` // "in force" or "healed"
	Saw   string        `json:"saw,omitempty"`
	Error string        `json:"error,omitempty"` // why the probe did not confirm the wanted state
}

func newProbeRecord(look loop.Look) probeRecord {
	s := probeRecord{Time: look.At, Step: look.Step, Text: look.Fault, Want: "in force", Saw: look.Saw}
	if look.Want == nemesis.Healed {
		s.Want = "healed"
	}
	if look.Err != nil {
		s.Error = look.Err.Error()
	}
	return s
}
