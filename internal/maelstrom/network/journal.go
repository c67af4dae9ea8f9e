package network

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"time"

	"senkei/internal/base/redact"
)

// JournalBytesMax bounds the size of the journal, which is the run's record of each message and whether it arrived.
// Once the journal is full, further messages are not recorded.
const JournalBytesMax = 64 << 20

// Entry is a line of the journal. It is written when the message arrives or is lost. Times are on the clock of
// Network.Now.
//
// The journal is stored as a run's messages.jsonl, and read back to explain a violation, so the JSON names must not
// change.
type Entry struct {
	Sent    time.Duration   `json:"sent"`
	Arrived time.Duration   `json:"arrived"` // meaningless if Lost
	Lost    string          `json:"lost"`    // why the message did not arrive; empty if it did
	From    string          `json:"from"`    // the real sender, which may differ from the message's src
	To      string          `json:"to"`
	Body    json.RawMessage `json:"body"`
}

// entryStart begins every line. ReadJournal relies on this to find the sending time without decoding the line.
const entryStart = `{"sent":`

type journal struct {
	out       *bufio.Writer // nil if there is no journal
	bytesLeft int           // negative once a line did not fit
	secrets   *redact.Redactor
}

func newJournal(w io.Writer, secrets *redact.Redactor) journal {
	if w == nil {
		return journal{}
	}
	return journal{out: bufio.NewWriterSize(w, 256<<10), bytesLeft: JournalBytesMax, secrets: secrets}
}

// add writes the journal line for packet p. The argument lost says why the packet was lost, or is "" if it
// arrived.
//
// The JSON is built by hand. Its field names must match the tags of Entry, because ReadJournal decodes each
// line into an Entry. Nothing needs escaping: the body is already JSON, and the other fields cannot contain
// special characters.
func (j *journal) add(p *packet, now time.Duration, lost string) {
	if j.out == nil || j.bytesLeft < 0 {
		return
	}
	line := append(j.out.AvailableBuffer(), entryStart...)
	line = strconv.AppendInt(line, int64(p.sent), 10)
	if lost == "" {
		line = strconv.AppendInt(append(line, `,"arrived":`...), int64(now), 10)
	} else {
		line = append(append(append(line, `,"lost":"`...), lost...), '"')
	}
	line = append(append(line, `,"from":"`...), p.sender...)
	line = append(append(line, `","to":"`...), p.Dest...)
	line = append(append(line, `","body":`...), j.secrets.JSON(p.Body)...)
	line = append(line, "}\n"...)
	j.bytesLeft -= len(line)
	if j.bytesLeft >= 0 {
		_, _ = j.out.Write(line) // flush reports any error
	}
}

func (j *journal) flush() error {
	if j.out == nil {
		return nil
	}
	if err := j.out.Flush(); err != nil {
		return fmt.Errorf("write the journal of messages: %w", err)
	}
	return nil
}

// JournalIsComplete reports whether every message so far is in the journal.
func (n *Network) JournalIsComplete() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.journal.out != nil && n.journal.bytesLeft >= 0
}

// ReadJournal calls visit for each journal entry that passes the filter wanted. The filter receives the
// time at which the message was sent, and the undecoded line. Malformed lines are skipped, such as the
// incomplete last line of a run that was killed.
func ReadJournal(r io.Reader, wanted func(sent time.Duration, line []byte) bool, visit func(Entry)) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 256<<10), JournalBytesMax)
	for lines.Scan() {
		line := lines.Bytes()
		digits, _, _ := bytes.Cut(bytes.TrimPrefix(line, []byte(entryStart)), []byte(","))
		sent, err := strconv.ParseInt(string(digits), 10, 64)
		if err != nil || !wanted(time.Duration(sent), line) {
			continue
		}
		var e Entry
		if json.Unmarshal(line, &e) == nil {
			visit(e)
		}
	}
	return lines.Err()
}
