package play

import (
	"fmt"
	"strings"
	"time"

	"senkei/history"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/node/kv"
	"senkei/node/raft"
)

// Frame is a snapshot of the session, for the page to draw. Times are in microseconds since the session began.
// The JSON names in this file are shared with the page's scripts.
type Frame struct {
	Now      int64  `json:"now"`
	Seen     int64  `json:"seen"`           // the latest time that the session has reached
	Ends     int64  `json:"ends,omitempty"` // start of the liveness phase; 0 if none is planned
	Settling bool   `json:"settling,omitempty"`
	Over     string `json:"over,omitempty"` // the outcome, once the run is over
	Seed     uint64 `json:"seed"`
	Events   int    `json:"events"`
	Hash     string `json:"hash"` // fingerprint of the run so far
	Ended    int    `json:"ended"`

	Servers  []Server  `json:"servers"`
	Messages []Message `json:"messages"`
	Held     []Message `json:"held"` // messages that the user holds back
	Cut      []string  `json:"cut"`  // links such as "n1>n2"
	Faults   []Fault   `json:"faults"`
	Ops      []Op      `json:"ops"`
	Moments  []Moment  `json:"moments"`
	Broken   *Broken   `json:"broken,omitempty"`
}

// Server is the state of one server.
type Server struct {
	Node    history.NodeID `json:"node"`
	ID      raft.ID        `json:"id"`
	State   string         `json:"state"` // a role, or "down" or "paused"
	Term    uint64         `json:"term"`
	Vote    raft.ID        `json:"vote,omitempty"`
	Leader  raft.ID        `json:"leader,omitempty"`
	Commit  uint64         `json:"commit"`
	Applied uint64         `json:"applied"`
	Stable  uint64         `json:"stable,omitempty"` // last durable index; 0 if not reported
	Wait    int64          `json:"wait"`             // time left on its election timer
	Member  string         `json:"member"`
	First   uint64         `json:"first"` // index of Log[0]
	Log     []Entry        `json:"log"`
	Items   []string       `json:"items"`
}

// Entry is a log entry.
type Entry struct {
	Term uint64 `json:"t"`
	Text string `json:"x"`
}

// Message is a message in flight, between two servers or between a client and a server. The Number field is the
// message's sequence number on its link, or 0 for client traffic.
type Message struct {
	From   string `json:"from"`
	To     string `json:"to"`
	Number uint64 `json:"n,omitempty"`
	Sent   int64  `json:"sent"`
	Due    int64  `json:"due"`
	Kind   string `json:"kind"`
	Text   string `json:"text"`
}

// Fault is an active fault that the user can heal.
type Fault struct {
	Number int              `json:"number"`
	Kind   string           `json:"kind"`
	Text   string           `json:"text"`
	Nodes  []history.NodeID `json:"nodes"`
	Links  []string         `json:"links"`
}

// Op is an operation of a client.
type Op struct {
	ID     int    `json:"id"`
	Client string `json:"client"`
	Node   string `json:"node"`
	Text   string `json:"text"`
	Start  int64  `json:"start"`
	End    int64  `json:"end"` // -1 while it is open
	State  string `json:"state"`
}

// Moment is a notable event at a server, such as a crash or a change of role.
type Moment struct {
	Node string `json:"node"`
	At   int64  `json:"at"`
	Kind string `json:"kind"`
	Text string `json:"text"`
}

// Broken describes the first invariant that the servers violated.
type Broken struct {
	Class string `json:"class"`
	Node  string `json:"node"`
	At    int64  `json:"at"`
	Text  string `json:"text"`
}

// These constants limit how many log entries, client operations and server events (such as crashes) the page
// shows. It shows the most recent ones.
const (
	logShown     = 12
	opsShown     = 60
	momentsShown = 100
)

// Frame describes the session as it is now.
func (p *Player) Frame() Frame {
	w := p.session.World()
	view, h := w.View(), p.session.History()
	f := Frame{
		Cut: []string{}, Held: []Message{},
		Now: micros(p.session.Now()), Seen: micros(p.furthest), Settling: p.session.Settling(), Seed: p.plan.Seed,
		Events: w.Events(), Hash: simulation.FormatHash(w.Hash()), Ended: countCompleted(h), Moments: p.latestMoments(),
		Ops: p.latestOps(h),
	}
	if p.plan.Safety < simulation.SafetyMax {
		f.Ends = micros(p.plan.Safety)
	}
	if o := p.session.Outcome(); o != nil {
		f.Over = "valid"
		if o.Class != "" {
			f.Over = o.Class + ": " + o.Text()
		}
	}
	members := membersOf(view)
	for _, s := range view.Servers {
		f.Servers = append(f.Servers, p.serverState(s, members))
	}
	f.Messages = p.messages(view)
	for _, m := range view.Held {
		f.Held = append(f.Held, newMessage(m))
	}
	for _, l := range view.Cut {
		f.Cut = append(f.Cut, string(l.From)+">"+string(l.To))
	}
	f.Faults = p.activeFaults()
	if b := w.Broken(); b != nil {
		f.Broken = &Broken{Class: b.Class, Node: string(b.Node), At: micros(b.At), Text: b.Text}
	}
	return f
}

func micros(d time.Duration) int64 { return int64(d / time.Microsecond) }

func countCompleted(h history.History) int {
	n := 0
	for _, op := range h.Ops {
		if op.Ended() {
			n++
		}
	}
	return n
}

// membersOf returns the configuration of the running server with the highest term. If several have that term,
// a leader wins the tie.
func membersOf(v sim.View) raft.Configuration {
	var c raft.Configuration
	term := uint64(0)
	for _, s := range v.Servers {
		if !s.Up || s.Status.Term < term {
			continue
		}
		if s.Status.Term > term || s.Status.Role == raft.Leader {
			c, term = s.Status.Configuration, s.Status.Term
		}
	}
	return c
}

func (p *Player) serverState(s sim.ServerView, members raft.Configuration) Server {
	out := Server{
		Node: s.Node, ID: s.ID, State: s.Status.Role.String(), Term: s.Status.Term, Vote: s.Inside.Vote,
		Leader: s.Status.Leader,
		Commit: s.Status.Commit, Applied: s.Status.Applied, Stable: s.Inside.Stable, Wait: micros(s.Inside.Wait),
		First: max(s.Status.FirstIndex, 1), Member: "none", Log: []Entry{}, Items: []string{},
	}
	switch {
	case !s.Up:
		out.State = "down"
	case s.Paused:
		out.State = "paused"
	}
	if member, is := members.Find(s.ID); is && member.Learner {
		out.Member = "learner"
	} else if is {
		out.Member = "voter"
	}
	entries := s.Inside.Entries
	if over := len(entries) - logShown; over > 0 {
		entries, out.First = entries[over:], out.First+uint64(over)
	}
	for _, e := range entries {
		text := string(e.Data)
		if p.node.New == nil {
			text = describeEntry(e)
		}
		out.Log = append(out.Log, Entry{e.Term, text})
	}
	for _, item := range s.Inside.Items {
		out.Items = append(out.Items, item.Key+" = "+item.Item.Value)
	}
	return out
}

// describeEntry returns a short description of a reference node's log entry.
func describeEntry(e raft.Entry) string {
	switch e.Kind {
	case raft.NoOp:
		return "no-op"
	case raft.Reconfigure:
		var names []string
		for _, s := range e.Configuration.Servers {
			names = append(names, string(s.ID))
		}
		return "members " + strings.Join(names, " ")
	}
	c, err := kv.Decode(e.Data)
	switch {
	case err != nil:
		return err.Error()
	case c.Op == kv.Put:
		return fmt.Sprintf("%s ← %s", c.Key, c.Value)
	case c.Op == kv.CompareAndSet:
		return fmt.Sprintf("%s: %s → %s", c.Key, c.Expect, c.Value)
	default:
		return fmt.Sprintf("%s %s", c.Op, c.Key)
	}
}

// messages returns all messages in flight.
func (p *Player) messages(v sim.View) []Message {
	all := []Message{}
	for _, m := range v.Packets {
		all = append(all, newMessage(m))
	}
	// sim.View lists only the messages between servers, so the messages to and from clients must come from
	// the trace. Scan the trace backwards, and stop at messages that are older than the longest possible
	// delay, since those have already arrived.
	now, longest := p.session.Now(), p.plan.Settings.Client.DelayMax
	for i := len(p.trace.Messages) - 1; i >= 0 && p.trace.Messages[i].At >= now-longest; i-- {
		m := p.trace.Messages[i]
		betweenServers := m.From != "" && m.To != ""
		if betweenServers || m.Lost != "" || m.Arrived <= now {
			continue
		}
		out := Message{
			From: string(m.From), To: string(m.To), Sent: micros(m.At), Due: micros(m.Arrived), Kind: m.Kind,
			Text: m.Text,
		}
		if m.From == "" {
			out.From = p.clientName(m.Process)
		} else {
			out.To = p.clientName(m.Process)
		}
		all = append(all, out)
	}
	return all
}

func newMessage(m sim.PacketView) Message {
	return Message{string(m.From), string(m.To), m.Number, micros(m.Sent), micros(m.Due), m.Kind, m.Text}
}

// clientName returns the name of the client that a process belongs to. Verdicts use the same names.
func (p *Player) clientName(of history.Process) string {
	return history.ClientName(history.First(of, p.plan.Clients, len(p.plan.Nodes)))
}

// activeFaults returns the active faults that can be healed.
func (p *Player) activeFaults() []Fault {
	all := []Fault{}
	now := p.session.Now()
	for i, s := range p.session.Plan().Faults {
		active := s.At <= now && now < s.At+s.For
		if s.Fault == nil || !active || s.Fault.Damage().Momentary {
			continue
		}
		f := Fault{
			Number: i + 1, Kind: s.Fault.Kind(), Text: s.Fault.String(), Nodes: []history.NodeID{}, Links: []string{},
		}
		if bound, err := s.Fault.Bind(nemesis.View{Nodes: p.plan.Nodes}); err == nil {
			f.Text, f.Nodes = bound.String(), append(f.Nodes, bound.Damage().Nodes...)
			for _, l := range bound.Damage().Links {
				f.Links = append(f.Links, string(l.From)+">"+string(l.To))
			}
		}
		all = append(all, f)
	}
	return all
}

// latestOps returns the last opsShown operations of the history, converted for display on the web page.
func (p *Player) latestOps(h history.History) []Op {
	all := []Op{}
	for _, op := range h.Ops[max(0, len(h.Ops)-opsShown):] {
		all = append(all, p.convertOp(op))
	}
	return all
}

func (p *Player) convertOp(op history.Op) Op {
	out := Op{
		ID: op.ID, Client: p.clientName(op.Process), Node: string(op.Node),
		Text:  op.Label(func(s string) string { return s }) + " of " + op.In.Key,
		Start: micros(op.Start), End: micros(op.End), State: op.Outcome.String(),
	}
	if op.Outcome == history.Unknown && op.End == op.Start {
		out.State, out.End = "open", -1
	}
	return out
}

// latestMoments returns the most recent notable events at the servers, such as crashes, newest first.
func (p *Player) latestMoments() []Moment {
	all := []Moment{}
	for i := len(p.trace.Moments) - 1; i >= 0 && len(all) < momentsShown; i-- {
		m := p.trace.Moments[i]
		all = append(all, Moment{string(m.From), micros(m.At), m.Kind, m.Text})
	}
	return all
}
