package explore

import (
	"fmt"
	"slices"
	"strings"

	"senkei/node/raft"
)

// violation builds a Violation, including its trace. The "at" argument is the index in ex.states of the last
// state before the violation, and "last" is the move that then broke the invariant.
//
// The trace lists the moves from the initial state up to and including "last". The method replays these moves
// in order to describe them.
func (ex *explorer) violation(at int, last move, invariant, text string) *Violation {
	moves := []move{last}
	for at != 0 {
		f := ex.states.at(at)
		moves, at = append(moves, f.move), int(f.parent)
	}
	v, w := &Violation{Invariant: invariant, Text: text}, ex.states.at(0).clusterState
	for _, m := range slices.Backward(moves) {
		e := ex.act(ex.servers.items[w.server[m.server]], m.input)
		v.Trace = append(v.Trace, ex.describeMove(m)+describeNotes(e.notes))
		w, _ = ex.step(&w, m)
	}
	for i := range ex.names {
		v.State = append(v.State, ex.servers.items[w.server[i]].describe())
	}
	return v
}

// describeMove describes a move in words.
func (ex *explorer) describeMove(m move) string {
	name := ex.names[m.server]
	var text string
	switch m.kind {
	case timeOut:
		text = fmt.Sprintf("%s hears no leader and times out", name)
	case heartbeat:
		text = fmt.Sprintf("%s sends heartbeats", name)
	case propose:
		text = fmt.Sprintf("a client proposes command %d to %s", m.argument, name)
	case crash:
		text = fmt.Sprintf("%s crashes and restarts", name)
	case finish:
		text = fmt.Sprintf("the disk of %s finishes its oldest write", name)
	case deliver:
		text = fmt.Sprintf("%s receives %s", name, describeMessage(ex.messages.items[m.argument]))
	}
	if m.leaderTimedOut {
		text += ", having heard no leader for long"
	}
	if m.syncDisk {
		text += ", and its disk finishes at once"
	}
	return text
}

// describeNotes formats the log messages that a Raft server emitted during one action, as a suffix for that
// action's line in a trace. It returns "" if there are none.
func describeNotes(notes []raft.Note) string {
	var parts []string
	for _, n := range notes {
		var attrs []string
		for i := 0; i+1 < len(n.Attrs); i += 2 {
			attrs = append(attrs, fmt.Sprint(n.Attrs[i], " ", n.Attrs[i+1]))
		}
		parts = append(parts, fmt.Sprintf("%s (%s)", n.Message, strings.Join(attrs, ", ")))
	}
	if len(parts) == 0 {
		return ""
	}
	return ": " + strings.Join(parts, ", ")
}

// describe formats a server's role, term and log, as in "n1 leader of term 1, log [1/1:- | 2/1:1]". Each
// entry is shown as index/term:command, with "-" for a no-op. The server knows that the entries before "|"
// are committed.
func (s *server) describe() string {
	n := s.raft.Commit()
	return fmt.Sprintf("%s %s of term %d, log [%s | %s]", s.id, s.raft.Role(), s.raft.Term(),
		describeEntries(s.log[:n]), describeEntries(s.log[n:]))
}

// describeEntries formats each entry as index/term:command, with a dash for a no-op.
func describeEntries(all []raft.Entry) string {
	var parts []string
	for _, e := range all {
		command := "-"
		if e.Kind == raft.Command {
			command = string(e.Data)
		}
		parts = append(parts, fmt.Sprintf("%d/%d:%s", e.Index, e.Term, command))
	}
	return strings.Join(parts, " ")
}

func describeMessage(m raft.Message) string {
	text := fmt.Sprintf("%s of term %d from %s", m.Type, m.Term, m.From)
	switch {
	case m.Type == raft.Append:
		return fmt.Sprintf("%s (after %d/%d [%s] commit %d)", text, m.Index, m.LogTerm, describeEntries(m.Entries),
			m.Commit)
	case m.Refused:
		return text + " (refused)"
	case m.Type == raft.AppendReply:
		return fmt.Sprintf("%s (match %d)", text, m.Match)
	}
	return text
}
