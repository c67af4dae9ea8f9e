package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"senkei/internal/converge"
	"senkei/internal/maelstrom/network"
	"senkei/internal/textfmt"
)

// This file explains a lost value by showing how far the value spread through the cluster. It works from the journal,
// which is the network's record of every message. The result only adds to the explanation, and never changes a verdict.

// spread describes how far a lost value travelled through the cluster. A value is lost if a client added it
// successfully, but a node's final read lacks it.
type spread struct {
	loss     converge.Loss
	carriers []network.Entry // the client's add request, and the server messages that passed the value on
	reached  []string        // the nodes and services that received the value, in order
	// isComplete is false if some messages were left out of the journal. The absence of a message then proves nothing.
	isComplete bool
}

// followValue traces how far a lost value spread through the cluster, by finding the messages in the journal
// that carried it. Nodes define their own message formats, so followValue can only search each message body for
// the value.
func (j judgement) followValue(loss converge.Loss) (spread, error) {
	digits := []byte(loss.Element)
	entries, err := j.readJournal(func(sent time.Duration, line []byte) bool {
		return sent >= loss.Add.Start && hasNumber(line, digits)
	})
	if err != nil {
		return spread{}, err
	}
	s := spread{loss: loss, isComplete: j.record.JournalIsComplete}
	since := map[string]time.Duration{} // when each node or service first got the value
	for _, e := range entries {
		// Decide whether this message really carried the lost value. The value is just a number, so an unrelated
		// message may contain it by chance. To rule out most of those, count a message only if it is the client's
		// original request, or if its sender had already received the value.
		got, hasIt := since[e.From]
		isRequest := isClient(e.From) && len(s.carriers) == 0 && e.To == string(loss.Add.Node)
		isRelay := hasIt && got <= e.Sent && !isClient(e.To)
		if !isRequest && !isRelay || !mentions(e.Body, string(loss.Element)) {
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

// mentions reports whether a message body contains the number, either as a JSON value or as a field name. Message IDs
// do not count.
func mentions(body []byte, number string) bool {
	var fields map[string]any
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	if d.Decode(&fields) != nil {
		return false
	}
	delete(fields, "msg_id")
	delete(fields, "in_reply_to")
	return containsNumber(fields, number)
}

func containsNumber(v any, number string) bool {
	switch v := v.(type) {
	case json.Number:
		return string(v) == number
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return containsNumber(item, number) })
	case map[string]any:
		for name, item := range v {
			if name == number || containsNumber(item, number) {
				return true
			}
		}
	}
	return false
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
	reached := fmt.Sprintf("Messages with %s in them reached only %s.", value,
		textfmt.JoinTruncated(s.reached, listedNodesMax))
	if len(droppedOnLastHop) > 0 {
		dropped = droppedOnLastHop
	}
	if len(dropped) == 0 {
		return []string{reached, fmt.Sprintf("No node sent such a message to %s.", lacking)}
	}
	last := dropped[len(dropped)-1]
	return []string{reached, fmt.Sprintf("It stopped at %s, whose %s to %s at %s did not arrive (%s). "+
		"Nobody sent it to %s again.", last.From, typeOf(last), last.To, formatTime(last.Sent), last.Lost, last.To)}
}

func senderOf(e network.Entry) string {
	if isClient(e.From) {
		return "a client"
	}
	return e.From
}

func formatTime(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }
