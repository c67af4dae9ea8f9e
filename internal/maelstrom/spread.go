package maelstrom

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"senkei/checker/converge"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/maelstrom/network"
)

// This file explains a lost value by showing how far the value spread through the cluster. It works from the journal,
// which is the network's record of every message. The result only adds to the explanation, and never changes a verdict.

// spread describes how far a lost value travelled through the cluster. A value is lost if a client added it
// successfully, but a node's final read lacks it.
type spread struct {
	loss     converge.Loss
	carriers []network.Entry // the client's add request, and the server messages that passed the value on
	reached  []string        // the nodes and services that received the value, in order
	// lookalike is the first message that reached the lacking node with the value's number in a field that carries no
	// values, such as a round number. It is nil if there is none.
	lookalike      *network.Entry
	lookalikeField string
	// isComplete is false if some messages were left out of the journal. The absence of a message then proves nothing.
	isComplete bool
}

// followValue traces how far a lost value spread through the cluster, by finding the messages in the journal
// that carried it. Nodes define their own message formats, so followValue can only search each message body for
// the value, in the fields that findValueFields trusts.
func (cr checkedRun) followValue(loss converge.Loss) (spread, error) {
	digits := []byte(loss.Element)
	entries, err := cr.readJournal(func(sent time.Duration, line []byte) bool {
		return sent >= loss.Add.Start && hasNumber(line, digits)
	})
	if err != nil {
		return spread{}, err
	}
	carriesValues, err := cr.findValueFields()
	if err != nil {
		return spread{}, err
	}
	s := spread{loss: loss, isComplete: cr.record.JournalIsComplete}
	since := map[string]time.Duration{} // when each node or service first got the value
	for _, e := range entries {
		// Decide whether this message really carried the lost value. The value is just a number, so an unrelated
		// message may contain it by chance. To rule out most of those, count a message only if it is the client's
		// original request, or if its sender had already received the value.
		got, hasIt := since[e.From]
		isRequest := isClient(e.From) && len(s.carriers) == 0 && e.To == string(loss.Add.Node)
		isRelay := hasIt && got <= e.Sent && !isClient(e.To)
		fields := fieldsWith(e.Body, string(loss.Element))
		if !isRequest && !isRelay || len(fields) == 0 {
			continue
		}
		// A service is never read by a client, so nothing shows which of its requests carry values.
		isToService := !slices.Contains(cr.test.Nodes, history.NodeID(e.To))
		if isRelay && !isToService && !slices.ContainsFunc(fields, carriesValues) {
			if s.lookalike == nil && e.To == string(loss.Read.Node) && e.Lost == "" {
				s.lookalike, s.lookalikeField = &e, fields[0].path
			}
			continue
		}
		s.carriers = append(s.carriers, e)
		if e.Lost != "" {
			continue
		}
		if earlier, ok := since[e.To]; !ok || e.Arrived < earlier {
			since[e.To] = e.Arrived
		}
		if !slices.Contains(s.reached, e.To) {
			s.reached = append(s.reached, e.To)
		}
	}
	return s, nil
}

// hasNumber reports whether text contains the given digits with no other digit next to them. This quick test avoids
// decoding most messages.
func hasNumber(text, digits []byte) bool {
	isDigit := func(i int) bool { return i >= 0 && i < len(text) && '0' <= text[i] && text[i] <= '9' }
	for from := 0; ; {
		i := bytes.Index(text[from:], digits)
		if i < 0 {
			return false
		}
		if !isDigit(from+i-1) && !isDigit(from+i+len(digits)) {
			return true
		}
		from += i + 1
	}
}

// listedNodesMax is the maximum number of nodes that one sentence of the explanation names.
const listedNodesMax = 8

// describe explains, in a few sentences for the user, where the lost value stopped spreading. It returns nil
// if the message journal is incomplete, or if no message in the journal carried the value.
func (s spread) describe() []string {
	if len(s.carriers) == 0 || !s.isComplete {
		return nil
	}
	value, lacking := s.loss.Element, s.loss.Read.Node
	var dropped, droppedOnLastHop []network.Entry
	for _, e := range s.carriers {
		switch {
		case e.To == string(lacking) && e.Lost == "":
			return []string{fmt.Sprintf("%s did get a message with %s in it: %s from %s at %s.",
				lacking, value, typeOf(e), senderOf(e), formatTime(e.Arrived))}
		case e.To == string(lacking):
			droppedOnLastHop = append(droppedOnLastHop, e)
		case e.Lost != "" && !slices.Contains(s.reached, e.To):
			dropped = append(dropped, e)
		}
	}
	sentences := []string{fmt.Sprintf("Messages with %s in them reached only %s.", value,
		textfmt.JoinFirst(s.reached, listedNodesMax))}
	if len(droppedOnLastHop) > 0 {
		dropped = droppedOnLastHop
	}
	if len(dropped) == 0 {
		sentences = append(sentences, fmt.Sprintf("No node sent such a message to %s.", lacking))
	} else {
		last := dropped[len(dropped)-1]
		sentences = append(sentences, fmt.Sprintf("It stopped at %s, whose %s to %s at %s did not arrive (%s). "+
			"Nobody sent it to %s again.", last.From, typeOf(last), last.To, formatTime(last.Sent), last.Lost, last.To))
	}
	if e := s.lookalike; e != nil {
		sentences = append(sentences, fmt.Sprintf("%s's %s to %s at %s does not count: it has %s as its %.40q, "+
			"but nodes did not learn values from that field.",
			e.From, typeOf(*e), e.To, formatTime(e.Sent), value, s.lookalikeField))
	}
	return sentences
}

func senderOf(e network.Entry) string {
	if isClient(e.From) {
		return "a client"
	}
	return e.From
}

func formatTime(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }
