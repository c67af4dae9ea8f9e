package history

import (
	"errors"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
)

// This file splits the operations of Jepsen's Kafka test into operations on single logs. In that test, one
// operation is a batch of sends and polls. This batch sends "a" to log 3 and then polls, and the response
// adds the offsets:
//
//	request:  [[:send 3 "a"] [:poll]]
//	response: [[:send 3 [7 "a"]] [:poll {3 [[6 "b"] [7 "a"]]}]]
//
// Each send becomes an Append. Each poll becomes one Poll for every log in its response. All of these
// operations begin and end with the batch.
//
// Kafka's transaction markers leave gaps in the offsets, but the checkers expect none. So each offset is
// replaced by its rank among the offsets seen in its log. For example, 6, 7 and 9 become 0, 1 and 2.

// isKafkaBatch reports whether v is a batch of sends and polls.
func (v Value) isKafkaBatch() bool {
	rest, isList := strings.CutPrefix(string(v), `[["`)
	rest = strings.TrimPrefix(rest, ":")
	if !isList {
		return false
	}
	return strings.HasPrefix(rest, `send",`) || strings.HasPrefix(rest, `poll"`)
}

// consumerFuncs lists the operations of Jepsen's Kafka test that only manage a Kafka consumer. They reveal
// nothing about the contents of logs.
var consumerFuncs = []string{"assign", "subscribe", "crash", "debug-topic-partitions"}

// batchPart is one of the operations that a Kafka batch is split into: an append to one log, or a poll of one
// log. It holds that operation's two events.
type batchPart struct {
	invocation, completion Event
	borrowed               bool // its process was taken from batchSplitter.spare
}

// logEntry is a log entry with its offset.
type logEntry struct {
	offset int64
	value  Value
}

// batchSplitter splits the batches of Jepsen's Kafka test into operations that each access a single log.
type batchSplitter struct {
	offsets map[string][]int64        // observed offsets by log, ascending
	polled  map[string]map[int64]bool // offsets returned by a poll, by log
	spare   []Process                 // idle extra processes
	output  []bufferedEvent
}

// splitKafkaBatches rewrites the events in a.buffered so that each operation accesses only one log. In Jepsen's
// Kafka test, one operation is a batch of sends and polls that may involve several logs. Each batch is replaced by
// separate Append and Poll operations.
func (a *Assembler) splitKafkaBatches() error {
	u := batchSplitter{offsets: map[string][]int64{}, polled: map[string]map[int64]bool{}}
	open := map[string]int{}  // by process: the index of its open invocation
	partners := map[int]int{} // pairs the indexes of an invocation and its completion, both ways
	for i := range a.buffered {
		e := &a.buffered[i]
		if e.isFromHarness() {
			continue
		}
		if process := processName(&e.Event); e.Type == typeInvoke {
			open[process] = i
		} else if from, begun := open[process]; begun {
			delete(open, process)
			partners[from], partners[i] = i, from
		}
		if e.Type == typeOK && e.Value.isKafkaBatch() {
			if err := u.recordOffsets(e.Value); err != nil {
				return NewLineError(e.line, "%v", err)
			}
		}
	}
	gaps := false
	for log, offsets := range u.offsets {
		slices.Sort(offsets)
		u.offsets[log] = slices.Compact(offsets)
		gaps = gaps || u.offsets[log][len(u.offsets[log])-1] >= int64(len(u.offsets[log]))
	}
	if gaps {
		a.Note(renumberedNote)
	}
	parts := map[int][]batchPart{} // keyed by the index of the batch's invocation
	for i := range a.buffered {
		e := a.buffered[i]
		e.Index = nil
		other, paired := partners[i]
		switch {
		case e.isFromHarness():
			u.output = append(u.output, e)
		case slices.Contains(consumerFuncs, e.F):
		case e.Type == typeInvoke && e.Value.isKafkaBatch():
			end := Event{Type: typeInfo}
			if paired {
				end = a.buffered[other].Event
			}
			split, err := u.split(a, &e.Event, &end)
			if err != nil {
				return NewLineError(e.line, "%v", err)
			}
			isPoll := func(p batchPart) bool { return Func(p.invocation.F) == Poll }
			hasPolls := len(slices.Collect(e.Value.Elements())) > len(split)
			if !slices.ContainsFunc(split, isPoll) && hasPolls { // such polls name neither a log nor an offset
				a.Ignore(Ignored{What: "polls that returned nothing", Line: e.line, IsEmptyPoll: true})
			}
			parts[i] = split
			for _, p := range split {
				u.output = append(u.output, bufferedEvent{Event: p.invocation, line: e.line, at: e.at})
			}
		case paired && e.Type != typeInvoke && a.buffered[other].Value.isKafkaBatch():
			for _, p := range parts[other] {
				u.output = append(u.output, bufferedEvent{Event: p.completion, line: e.line, at: e.at})
				if p.borrowed && p.completion.Type != typeInfo {
					u.spare = append(u.spare, *p.invocation.Process)
				}
			}
		default:
			u.output = append(u.output, e)
		}
	}
	a.buffered = u.output
	return nil
}

// recordOffsets adds the offsets in a batch's response to s.offsets. It also marks in s.polled the offsets
// that a poll returned.
func (s *batchSplitter) recordOffsets(response Value) error {
	for micro := range response.Elements() {
		name, log, v := parseSend(micro)
		if name == "send" {
			if entry, hasOffset := parseLogEntry(v); hasOffset {
				s.offsets[log] = append(s.offsets[log], entry.offset)
			}
			continue
		}
		for log, entries := range polledEntries(micro) {
			for item := range entries.Elements() {
				entry, hasOffset := parseLogEntry(item)
				if !hasOffset {
					return errors.New("a poll tells " + textfmt.Excerpt(string(orJSONNull(item))) +
						" where an offset and an entry should be; write [offset entry]")
				}
				if log := logKey(log); s.polled[log] == nil {
					s.polled[log] = map[int64]bool{}
				}
				s.offsets[logKey(log)] = append(s.offsets[logKey(log)], entry.offset)
				s.polled[logKey(log)][entry.offset] = true
			}
		}
	}
	return nil
}

// split converts one Kafka operation, which is a batch of sends and polls, to ordinary operations. It returns an
// Append for each send, and a Poll for each log from which a poll returned entries. request and response are
// the batch's invocation and completion.
func (s *batchSplitter) split(a *Assembler, request, response *Event) (parts []batchPart, err error) {
	add := func(f Func, log string, v, result Value) {
		p := batchPart{
			invocation: Event{
				Time: request.Time, stamp: request.stamp, Type: typeInvoke, F: string(f), Key: log, Value: v,
				Node: request.Node,
			},
			completion: Event{
				Time: response.Time, stamp: response.stamp, Type: response.Type, F: string(f), Key: log, Value: v,
				Result: result, Error: response.Error, Node: response.Node,
			},
		}
		if response.Type == typeOK && result == "" { // a send without an offset was not acknowledged by a broker
			p.completion.Type, p.completion.Error = typeInfo, "no offset was told"
		}
		p.invocation.Process, p.invocation.Client = request.Process, request.Client
		// The appends and polls of one Kafka request all run at the same time, but a process can run only one
		// operation at a time. So only the first of them gets the client's own process number. Each of the others
		// borrows an unused number from the pool s.spare.
		isFirst := len(parts) == 0
		// Above, we turned a send without an offset from "ok" into "info" (unknown outcome). A process must not
		// be used again after an "info" event, but the real client saw "ok", and goes on using its process
		// number. So such a send always borrows a spare number.
		becameInfo := p.completion.Type != response.Type
		p.borrowed = !isFirst || becameInfo
		if p.borrowed {
			if len(s.spare) == 0 {
				s.spare = append(s.spare, a.allocateProcess())
			}
			last := len(s.spare) - 1
			p.invocation.Process, p.invocation.Client = new(s.spare[last]), processName(request)
			s.spare = s.spare[:last]
		}
		p.completion.Process, p.completion.Client = p.invocation.Process, p.invocation.Client
		parts = append(parts, p)
	}
	micros, answers := slices.Collect(request.Value.Elements()), slices.Collect(response.Value.Elements())
	if response.Type == typeOK && len(answers) != len(micros) {
		return nil, errors.New("the answer has a different number of sends and polls than the request; " +
			"make both the same")
	}
	for i, micro := range micros {
		name, log, v := parseSend(micro)
		switch {
		case name == "send" && response.Type == typeOK:
			_, key, answer := parseSend(answers[i])
			entry, hasOffset := parseLogEntry(answer)
			if !hasOffset {
				entry.value = answer
			}
			if key != log || entry.value != v {
				return nil, errors.New("a send of " + v.String() + " to " + ShowKey(log) + " ends as one of " +
					entry.value.String() + " to " + ShowKey(key) + "; make both the same")
			}
			if hasOffset {
				add(Append, log, v, Int(s.rank(log, entry.offset)))
			} else {
				add(Append, log, v, "")
			}
		case name == "send":
			add(Append, log, v, "")
		case name != "poll":
			return nil, errors.New(textfmt.Excerpt(string(orJSONNull(micro))) +
				" is neither a send nor a poll; write [:send log entry] or [:poll]")
		case response.Type == typeOK:
			for log, entries := range polledEntries(answers[i]) {
				log := logKey(log)
				var values []Value
				from := int64(-1)
				for item := range entries.Elements() {
					entry, _ := parseLogEntry(item)
					if from < 0 {
						from = s.rank(log, entry.offset)
					}
					values = append(values, entry.value)
				}
				if from >= 0 {
					from = s.pollStart(log, from)
					add(Poll, log, Int(from), List(values...))
				}
			}
		}
	}
	return parts, nil
}

// rank returns the index of offset in the sorted list of the log's observed offsets.
func (s *batchSplitter) rank(log string, offset int64) int64 {
	at, _ := slices.BinarySearch(s.offsets[log], offset)
	return int64(at)
}

// pollStart infers where in the log a poll started reading. firstRank is the position of the first entry that
// the poll returned. Positions count the log's observed offsets from 0 (see batchSplitter.rank), so if the
// history mentions the Kafka offsets 10, 20 and 30, their positions are 0, 1 and 2.
//
// Say that firstRank is 5, and other polls returned only the entries 0 to 2. Entries 3 and 4 were sent but
// never received, although consumers must not skip entries. Like Jepsen, we blame this poll: pollStart returns
// 3, so the checker sees a poll that started at 3 and missed two entries.
func (s *batchSplitter) pollStart(log string, firstRank int64) int64 {
	start := firstRank
	for start > 0 && !s.polled[log][s.offsets[log][start-1]] {
		start--
	}
	return start
}

// parseSend parses one element of a Kafka batch:
//
//	[:send k v]  gives "send", k, v
//	[:poll]      gives "poll", "", Absent
func parseSend(micro Value) (name, log string, v Value) {
	parts := slices.Collect(micro.Elements())
	if len(parts) == 0 {
		return "", "", Absent
	}
	name, _ = parts[0].Text()
	if name = strings.TrimPrefix(name, ":"); name == "send" && len(parts) == 3 {
		return name, logKey(parts[1]), parts[2]
	}
	return name, "", Absent
}

// polledEntries parses a completed poll, which has the form [:poll {log [[offset entry] ...]}]. It yields
// each log together with its list of [offset entry] pairs.
func polledEntries(micro Value) func(func(Value, Value) bool) {
	if parts := slices.Collect(micro.Elements()); len(parts) > 1 {
		return parts[1].Entries()
	}
	return Absent.Entries()
}

// logKey returns the key for the log with the given name.
//
// The names 3 and "3" give the same key. This is needed because a poll's response is an object keyed by log
// name, and JSON writes the key 3 as "3".
func logKey(name Value) string {
	if text, isText := name.Text(); isText && IsWhole(text) {
		return text
	}
	return KeyOf(name)
}

// parseLogEntry reads [offset entry].
func parseLogEntry(v Value) (e logEntry, ok bool) {
	parts := slices.Collect(v.Elements())
	if len(parts) != 2 {
		return logEntry{}, false
	}
	offset, isOffset := parseOffset(parts[0])
	return logEntry{offset, parts[1]}, isOffset
}
