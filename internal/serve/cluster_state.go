package serve

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"senkei/internal/base/textfmt"
)

// clusterState tracks the faults, the leader and the nodes that are down, for the live view. It is safe for concurrent
// use.
//
// It draws on three files, which are read independently: the history says when a fault begins and when its healing
// does, evidence.jsonl says when that healing is complete, and observations.jsonl has the nodes' answers to polls.
type clusterState struct {
	mu       sync.Mutex
	faults   map[int]liveFault     // the latest fault of each step
	healedAt map[int]time.Duration // by step: when its latest healing was complete
	polls    map[string]poll       // each node's latest answer
	leader   string                // the latest leader, which may be down by now
	term     string                // its term, or "0" if the store reports none
}

type liveFault struct {
	stage   textfmt.FaultStage
	since   time.Duration // when it reached the stage
	text    string
	stopped []string // the nodes that it certainly stops while it is in force
}

// haltingKinds are the kinds of fault whose targets answer nothing. Polls alone would miss those targets that
// cannot be polled.
var haltingKinds = []string{"kill", "terminate", "power", "crash", "pause"}

// poll mirrors some of the JSON fields of a line of observations.jsonl.
type poll struct {
	Node          string
	Silent, Leads bool
}

func newClusterState() *clusterState {
	return &clusterState{faults: map[int]liveFault{}, healedAt: map[int]time.Duration{}, polls: map[string]poll{}}
}

// addEvent takes in an event that the harness wrote to the history.
func (c *clusterState) addEvent(e historyEvent) {
	c.mu.Lock()
	defer c.mu.Unlock()

	f := liveFault{since: e.Time, text: e.Text}
	switch {
	case e.F == "leader":
		c.leader, c.term = e.Node, string(e.Value)
		return
	case e.Phase == "begin":
		f.stage = textfmt.FaultInjecting
	case e.Phase == "inject" && e.Error == "":
		f.stage = textfmt.FaultInForce
		if slices.Contains(haltingKinds, e.F) {
			f.stopped = e.Targets
		}
	case e.Phase == "inject":
		// A failed injection is undone, unless it never began.
		if before, ok := c.faults[e.Fault]; !ok || before.stage != textfmt.FaultInjecting {
			return
		}
		f.stage = textfmt.FaultHealing
	case e.Phase == "heal":
		f.stage = textfmt.FaultHealing
	default:
		return
	}
	c.faults[e.Fault] = f
}

// addProbe takes in a line of evidence.jsonl.
func (c *clusterState) addProbe(line []byte) {
	var probe struct {
		Time        time.Duration
		Fault       int
		Want, Error string
	}
	if json.Unmarshal(line, &probe) != nil || probe.Want != "healed" || probe.Error != "" {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.healedAt[probe.Fault] = probe.Time
}

// addPoll takes in a line of observations.jsonl.
func (c *clusterState) addPoll(line []byte) {
	var p poll
	if json.Unmarshal(line, &p) != nil || p.Node == "" {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.polls[p.Node] = p
}

// describe sets the faults, the leader and the nodes that are down in m.
func (c *clusterState) describe(m *Moment) {
	c.mu.Lock()
	defer c.mu.Unlock()

	m.Faults, m.Down = []string{}, []string{}
	for _, step := range slices.Sorted(maps.Keys(c.faults)) {
		f := c.faults[step]
		healedAt, wasHealed := c.healedAt[step]
		if f.stage == textfmt.FaultHealing && wasHealed && healedAt >= f.since {
			continue
		}
		m.Faults = append(m.Faults, f.stage.Describe(f.text))
		m.Down = append(m.Down, f.stopped...)
	}

	for _, p := range c.polls {
		if p.Silent {
			m.Down = append(m.Down, p.Node)
		}
	}
	slices.Sort(m.Down)
	m.Down = slices.Compact(m.Down)

	// The history records only that a new leader took over, so the polls must say whether it still leads.
	answer, wasPolled := c.polls[c.leader]
	if c.leader == "" || slices.Contains(m.Down, c.leader) || wasPolled && !answer.Leads {
		return
	}
	m.Leader = c.leader
	if c.term != "0" {
		m.Leader += fmt.Sprintf(" in term %s", c.term)
	}
}
