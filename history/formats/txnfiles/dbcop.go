package txnfiles

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"senkei/history"
	"senkei/history/internal/fields"
	"senkei/history/txn"
)

// sessionsPattern matches the start of a dbcop file's list of sessions, up to the first field name of the
// first transaction. An example is [[{"events".
const sessionsPattern = `\[\s*(?:\[\s*\]\s*,\s*)*\[\s*\{\s*"(?:events|committed)"`

// beginsDbcop matches a list of sessions, either alone or as the "data" field of an object.
var beginsDbcop = regexp.MustCompile(`^(?:\{(?s:.*?)"data"\s*:\s*)?` + sessionsPattern)

// BeginsDbcop reports whether head is the start of a file in dbcop's JSON format.
func BeginsDbcop(head string) bool { return beginsDbcop.MatchString(head) }

// ReadDbcop reads the JSON format of the checker dbcop. The file is a list of sessions, and each session is a
// list of transactions such as {"events":[{"Write":{"variable":7,"version":41}}],"committed":true}. An event
// may also be written as ["w",7,41].
//
// The "version" is the value that was written or read. In a read, null stands for the initial state. So does
// 0, unless some transaction wrote 0 to that variable. sizeBytes is the size of the file, or 0 if unknown.
func ReadDbcop(r io.Reader, sizeBytes int64) (*txn.History, error) {
	ended := false // the list of sessions has ended
	unknown := history.Ignored{
		What: "unknown fields of transactions", Decisive: true, Remedy: "Remove them if they are irrelevant.",
	}
	b := historyReader{Builder: txn.Builder{ZeroInitial: true}, sizeBytes: sizeBytes}
	session := 0
	worker := func() func(*history.Piece, *dbcopBatch) {
		var u fastParser
		return func(p *history.Piece, to *dbcopBatch) { to.read(&u, p) }
	}
	err := history.ReadPieces(r, &dbcopSplitter{}, worker, func(p *history.Piece, batch *dbcopBatch) error {
		b.countPiece(p)
		if ended && len(batch.events) > 0 {
			return history.NewLineError(batch.events[0].Line, trailingTxnsText)
		}
		ended = ended || batch.closed
		for i := range batch.events {
			e := &batch.events[i]
			session += int(e.index)
			if e.hasUnknown {
				unknown.Count++
				unknown.Line = cmp.Or(unknown.Line, e.Line)
			}
			e.Client = strconv.Itoa(session)
			if err := b.Add(&e.Event); err != nil {
				return err
			}
		}
		session += batch.endedSessions
		if batch.strayLine > 0 {
			b.ignored = append(b.ignored, history.Ignored{
				What: "the text after the list of sessions", Count: 1, Line: batch.strayLine, Decisive: true,
				Remedy: "Remove it, or move it into a session.",
			})
		}
		if batch.truncatedLine > 0 {
			b.notes = append(b.notes, fmt.Sprintf("The file ends within the transaction on line %d: it is cut off "+
				"and was left out.", batch.truncatedLine))
		} else if p.Open && batch.err == nil {
			b.notes = append(b.notes, "The file ends within the list of sessions: it is cut off.")
		}
		isTruncated := batch.truncatedLine > 0 || p.Open
		if batch.err == nil && isTruncated {
			b.ignored = append(b.ignored, history.Ignored{
				What: "the cut-off end of the file", Count: 1, Line: batch.truncatedLine, Decisive: true,
			})
		}
		return batch.err
	})
	if unknown.Count > 0 {
		b.ignored = append([]history.Ignored{unknown}, b.ignored...)
	}
	return b.finish(err)
}

const trailingTxnsText = "transactions follow the list of sessions; put all sessions into one list"

// dbcopSplitter is a history.Splitter that cuts the file after a transaction. A transaction ends at a closing
// brace that is nested in exactly two lists: its session, and the list of all sessions.
type dbcopSplitter struct {
	at, end, depth  int
	quoted, escaped bool
	opened, closed  bool // whether the list of sessions has begun, and whether it has ended
}

func (s *dbcopSplitter) Begin([]byte) {}

func (s *dbcopSplitter) Open() bool { return !s.closed }

func (s *dbcopSplitter) Split(text []byte) (end, at int, err error) {
	for ; s.at < len(text); s.at++ {
		switch c := text[s.at]; {
		case s.escaped:
			s.escaped = false
		case s.quoted:
			s.escaped, s.quoted = c == '\\', c != '"'
		case c == '"':
			s.quoted = true
		case c == '[':
			s.depth++
			s.opened = s.opened || s.depth == 2
		case c == ']':
			s.depth--
			if s.opened && s.depth == 0 {
				s.closed = true
			}
		case c == '}' && s.depth == 2:
			s.end = s.at + 1
		}
	}
	end = s.end
	if end > 0 { // the remainder starts the next piece, inside a session
		*s = dbcopSplitter{depth: 2, opened: s.opened, closed: s.closed}
	}
	return end, 0, nil
}

// dbcopBatch holds the transactions of one history.Piece, which is a chunk of the file.
type dbcopBatch struct {
	events        []event // event.index counts the sessions that ended since the previous transaction
	ops           []history.Micro
	endedSessions int   // sessions that ended after the last transaction
	truncatedLine int   // line of a transaction that is cut off at the end of the file; 0 for none
	closed        bool  // the list of sessions has ended
	strayLine     int   // line of text that follows the list and is no part of the document; 0 for none
	err           error // the error that stopped parsing after these events, if any
}

// read parses the transactions of the piece p into b.
//
// A transaction's session number is the number of sessions that ended before it in the file. Pieces are parsed
// concurrently, so read cannot know that number. It only counts the session ends within p, and ReadDbcop later
// adds up the counts to number the sessions.
func (b *dbcopBatch) read(u *fastParser, p *history.Piece) {
	*b = dbcopBatch{events: b.events[:0], ops: b.ops[:0]}
	u.text, u.pos = p.Text, 0
	u.line = p.Line
	u.ops = b.ops
	defer func() { b.ops = u.ops }()
	u.skipSpace()
	if p.Line == 1 && u.peek() == '{' && !u.seekDataField() { // it may hold no transaction yet
		b.err = history.NewLineError(u.line, `the sessions should be in "data"; write them there, or alone`)
		return
	}
	betweenSessions := false // a piece starts after a transaction, or at the top of the file
	for ; u.pos < len(u.text); u.skipSpace() {
		switch c := u.peek(); c {
		case ',':
			u.pos++
		case '[':
			u.pos++
			betweenSessions = false
		case ']':
			u.pos++
			betweenSessions = true
			u.skipSpace()
			if u.peek() == ']' {
				u.pos++
				b.close(u)
				return
			}
			b.endedSessions++
		default:
			line := u.line
			if betweenSessions {
				b.err = history.NewLineError(line,
					"a transaction is outside every session; begin a session with [, or remove the ] before it")
				return
			}
			e := event{index: int64(b.endedSessions)}
			if !u.parseDbcopTxn(&e) {
				if p.Last && p.Open {
					b.truncatedLine = line
				} else {
					b.err = history.NewLineError(line, `no transaction where one should be; `+
						`write it as {"events":[{"Write":{"variable":7,"version":41}}],"committed":true}`)
				}
				return
			}
			e.Line, b.endedSessions = line, 0
			b.events = append(b.events, e)
		}
	}
}

// close marks the list of sessions as ended, and checks the text after it. The only valid text there is the
// remainder of the object that encloses the list.
func (b *dbcopBatch) close(u *fastParser) {
	b.closed = true
	u.skipSpace()
	switch rest := u.text[u.pos:]; {
	case bytes.Contains(rest, []byte(`"events"`)):
		b.err = history.NewLineError(u.line, trailingTxnsText)
	case len(rest) > 0 && !json.Valid(append([]byte(`{"data":[]`), rest...)):
		b.strayLine = u.line
	}
}

// seekDataField advances to the value of an object's "data" field.
func (p *fastParser) seekDataField() bool {
	for more, ok := p.openCollection('{', '}'); more && ok; more, ok = p.nextElement('}') {
		name, ok := p.parseName()
		if name == "data" || !ok || !p.skipValue() {
			return name == "data" && ok
		}
	}
	return false
}

// parseDbcopTxn reads a transaction.
func (p *fastParser) parseDbcopTxn(e *event) bool {
	more, ok := p.openCollection('{', '}')
	eventsFields, committedFields := 0, 0
	for ; more && ok; more, ok = p.nextElement('}') {
		name, isName := p.parseName()
		isValue := false
		switch name {
		case "events":
			eventsFields++
			from := len(p.ops)
			more, ok := p.openCollection('[', ']')
			for ; more && ok; more, ok = p.nextElement(']') {
				p.ops = append(p.ops, history.Micro{})
				if !p.parseDbcopEvent(&p.ops[len(p.ops)-1]) {
					return false
				}
			}
			e.Ops, isValue = p.ops[from:], ok
		case "committed":
			committedFields++
			e.Outcome = txn.Aborted
			word := p.readToken()
			if word == "true" {
				e.Outcome = txn.Committed
			}
			isValue = word == "true" || word == "false"
		default:
			isValue = p.skipValue()
			e.hasUnknown = e.hasUnknown || fields.KindOf(name) == fields.Unknown
		}
		if !isName || !isValue {
			return false
		}
	}
	return ok && eventsFields == 1 && committedFields == 1
}

// parseDbcopEvent reads {"Read":{"variable":7,"version":41}} or ["r",7,41].
func (p *fastParser) parseDbcopEvent(m *history.Micro) bool {
	if p.peek() == '[' {
		return p.parseTxnOp(m)
	}
	p.openCollection('{', '}')
	switch name, _ := p.parseName(); name {
	case "Read":
		m.F = history.Read
	case "Write":
		m.F = history.Write
	default:
		return false
	}
	hasVersion := false
	more, ok := p.openCollection('{', '}')
	for ; more && ok; more, ok = p.nextElement('}') {
		name, _ := p.parseName()
		isValue := false
		switch name {
		case "variable":
			m.Key, isValue = p.parseKey()
		case "version":
			m.Value, isValue = p.parseScalar()
			hasVersion = true
		}
		if !isValue {
			return false
		}
	}
	more, ends := p.nextElement('}')
	isClosed := ok && ends && !more
	return isClosed && m.Key != "" && hasVersion
}
