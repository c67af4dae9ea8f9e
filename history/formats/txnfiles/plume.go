package txnfiles

import (
	"bytes"
	"io"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/history/txn"
)

// BeginsPlume reports whether head is the start of a file in Plume's format.
func BeginsPlume(head string) bool {
	if len(head) <= 2 || head[1] != '(' {
		return false
	}
	return head[0] == 'r' || head[0] == 'w'
}

// ReadPlume reads the text format of the isolation checkers Plume, PolySI, IsoVista and AWDIT. The line
// w(7,41,1,3) means that transaction 3 of session 1 wrote 41 to key 7. The transaction number -1 marks
// aborted writes. Every key starts with the value 0. sizeBytes is the size of the file, or 0 if unknown.
func ReadPlume(r io.Reader, sizeBytes int64) (*txn.History, error) {
	p := plumeReader{sessions: map[int64]*plumeSession{}, ended: map[txnID]bool{}}
	p.ZeroInitial, p.sizeBytes = true, sizeBytes
	worker := func() func(*history.Piece, *plumeBatch) { return readPlumeBatch }
	err := history.ReadPieces(r, lineSplitter{}, worker, p.take)
	for i := 0; i < len(p.order) && err == nil; i++ {
		err = p.end(p.order[i])
	}
	return p.finish(err)
}

// lineSplitter is a history.Splitter that cuts at line ends.
type lineSplitter struct{}

func (lineSplitter) Begin([]byte) {}

func (lineSplitter) Open() bool { return false }

func (lineSplitter) Split(text []byte) (end, at int, err error) {
	return bytes.LastIndexByte(text, '\n') + 1, 0, nil
}

// txnID identifies a transaction within a file.
type txnID struct{ session, number int64 }

// abortedTxnNumber is the transaction number that all aborted transactions share.
const abortedTxnNumber = -1

// plumeOp is the operation on one line of the file. Its strings share memory with the history.Piece that it was read
// from, so they must be copied if they are to outlive that piece.
type plumeOp struct {
	txnID
	history.Micro
	line int
}

type plumeBatch struct {
	rows []plumeOp
	err  error // the error that stopped parsing after these rows, if any
}

func readPlumeBatch(p *history.Piece, to *plumeBatch) {
	*to = plumeBatch{rows: to.rows[:0]}
	rest := unsafeString(p.Text)
	for line := p.Line; rest != ""; line++ {
		var text string
		text, rest, _ = strings.Cut(rest, "\n")
		text = strings.TrimSpace(text)
		if text == "" {
			continue
		}
		r := plumeOp{line: line}
		if !r.read(text) {
			if p.Last && rest == "" && !strings.HasSuffix(text, ")") {
				to.err = history.NewLineError(line,
					"the file ends within a line; take a whole copy of it, or delete that line")
			} else {
				to.err = history.NewLineError(line, "%.40q is no operation; write w or r with whole numbers for key, "+
					"value, session and transaction, such as w(7,41,1,3)", text)
			}
			return
		}
		to.rows = append(to.rows, r)
	}
}

// read parses a line, and reports whether it is valid.
func (o *plumeOp) read(text string) bool {
	if !BeginsPlume(text) || !strings.HasSuffix(text, ")") {
		return false
	}
	o.F = history.Read
	if text[0] == 'w' {
		o.F = history.Write
	}
	var parts [4]string
	rest := text[2 : len(text)-1]
	for i := range parts {
		var more bool
		parts[i], rest, more = strings.Cut(rest, ",")
		parts[i] = strings.Trim(parts[i], " ")
		if more != (i < len(parts)-1) {
			return false
		}
	}
	for _, number := range parts[:2] {
		if _, err := strconv.ParseUint(number, 10, 64); err != nil || hasLeadingZero(number) {
			return false
		}
	}
	o.Key, o.Value = parts[0], history.Value(parts[1])
	var err1, err2 error
	o.session, err1 = strconv.ParseInt(parts[2], 10, 64)
	o.number, err2 = strconv.ParseInt(parts[3], 10, 64)
	return err1 == nil && err2 == nil
}

func hasLeadingZero(number string) bool { return len(number) > 1 && number[0] == '0' }

// plumeReader groups the operations of a Plume file into transactions, and adds them to the history.
type plumeReader struct {
	historyReader
	sessions map[int64]*plumeSession
	order    []*plumeSession
	ended    map[txnID]bool
}

// plumeSession collects the operations of the transaction that one session is currently running. A Plume file
// has a line for each operation, and may interleave the lines of different sessions.
type plumeSession struct {
	name string
	txnID
	line   int
	ops    []history.Micro
	copied int // ops[:copied] have been copied out of their piece
}

// take groups the operations from one piece of the file into transactions. When a session's transaction
// number changes, say from 5 to 6, transaction 5 ends. It is an error if the session later goes back to 5.
func (p *plumeReader) take(piece *history.Piece, read *plumeBatch) error {
	p.countPiece(piece)
	for i := range read.rows {
		r := &read.rows[i]
		s := p.sessions[r.session]
		if s == nil {
			s = &plumeSession{name: strconv.FormatInt(r.session, 10), txnID: r.txnID}
			p.sessions[r.session], p.order = s, append(p.order, s)
		}
		if r.number == abortedTxnNumber {
			if r.F == history.Write { // nothing is required of the reads of aborted transactions
				if err := p.Add(&txn.Event{Line: r.line, Client: s.name, Outcome: txn.Aborted,
					Ops: []history.Micro{r.Micro}}); err != nil {
					return err
				}
			}
			continue
		}
		if r.txnID != s.txnID {
			if err := p.end(s); err != nil {
				return err
			}
			s.txnID = r.txnID
			if p.ended[r.txnID] {
				return history.NewLineError(r.line, "transaction %d of session %s goes on after another one of the "+
					"session; put its lines together", r.number, s.name)
			}
		}
		s.ops, s.line = append(s.ops, r.Micro), r.line
	}
	for _, s := range p.order {
		for ; s.copied < len(s.ops); s.copied++ {
			m := &s.ops[s.copied]
			m.Key, m.Value = strings.Clone(m.Key), history.Value(strings.Clone(string(m.Value)))
		}
	}
	return read.err
}

// end adds the session's current transaction to the Builder.
func (p *plumeReader) end(s *plumeSession) error {
	if len(s.ops) == 0 {
		return nil
	}
	err := p.Add(&txn.Event{Line: s.line, Client: s.name, Outcome: txn.Committed, Ops: s.ops})
	s.ops, s.copied = s.ops[:0], 0
	p.ended[s.txnID] = true
	return err
}
