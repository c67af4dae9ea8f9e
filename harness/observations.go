package harness

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/expect"
	"senkei/harness/loop"
	"senkei/nemesis"
)

// observationBytesMax bounds observations.jsonl. What a run of many hours would add beyond
// it is not kept, and what is expected of that time remains unknown.
const observationBytesMax = 1 << 30

// observationLog writes what the nodes answered to observations.jsonl, and counts what they did.
type observationLog struct {
	boundedLog
	counts  Observed
	before  map[int]cluster.Status // the latest answer, by place in Nodes
	changed uint64                 // index of the newest committed configuration
	started bool                   // changed is known
}

// Observed counts what the nodes were seen to do: at least so often, because they are asked
// ten times a second and what happens in between, or just before a node dies, is missed.
type Observed struct {
	Snapshots         int `json:"snapshots_installed"`
	MembershipChanges int `json:"membership_changes"` // committed
	// Voters is set where the nodes tell who of them votes, so that a majority of these is needed.
	Voters bool `json:"voters,omitempty"`
}

func newObservationLog(path string) (*observationLog, error) {
	l, err := newBoundedLog(path, observationBytesMax)
	return &observationLog{boundedLog: l, before: map[int]cluster.Status{}}, err
}

// add takes the answers of one poll. A node that did not answer has an empty status.
func (l *observationLog) add(all []expect.Observation) error {
	for i, o := range all {
		if !o.Silent {
			l.count(i, o.Status)
		}
		if err := l.write(o); err != nil {
			return err
		}
	}
	return nil
}

func (l *observationLog) count(i int, s cluster.Status) {
	before := l.before[i]
	if s.Snapshots < before.Snapshots {
		before.Snapshots = 0 // the process began anew, and its counter with it
	}
	l.counts.Snapshots += int(s.Snapshots - before.Snapshots)
	l.before[i] = s
	l.counts.Voters = l.counts.Voters || slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.Voter })
	if s.Commit < s.Configuration || s.Configuration <= l.changed && l.started {
		return
	}
	if l.started {
		l.counts.MembershipChanges++
	}
	l.changed, l.started = s.Configuration, true
}

// observations returns what the nodes of a run answered; nothing where that was not noted.
func (d Dir) observations() ([]expect.Observation, error) {
	return optional(ReadFile(d.observed(), expect.Decode))
}

// evidenceBytesMax bounds evidence.jsonl. What a run of many hours would add beyond it is not kept.
const evidenceBytesMax = 256 << 20

// seen is a line of evidence.jsonl: what was seen of a fault.
type seen struct {
	Time  time.Duration `json:"time"` // ns since the run began
	Step  int           `json:"fault"`
	Text  string        `json:"text"`
	Want  string        `json:"want"` // in force or healed
	Saw   string        `json:"saw,omitempty"`
	Error string        `json:"error,omitempty"` // what was not as wanted
}

// addLook writes a line of evidence.jsonl.
func (l *boundedLog) addLook(look loop.Look) error {
	s := seen{Time: look.At, Step: look.Step, Text: look.Fault, Want: "in force", Saw: look.Saw}
	if look.Want == nemesis.Healed {
		s.Want = "healed"
	}
	if look.Err != nil {
		s.Error = look.Err.Error()
	}
	return l.write(s)
}
