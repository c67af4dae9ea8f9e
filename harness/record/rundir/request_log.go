package rundir

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"senkei/history"
	"senkei/internal/base/exchange"
)

// This file stores the raw requests and replies of a run's operations, in bounded space.
//
// The log is a directory of segments, which hold gzipped JSON lines in the order of completion. A segment is named
// after the time of its first operation. A full log drops segments from its middle.

const (
	segmentBytes = 4 << 20 // compressed
	maxSegments  = 16
	headSegments = 4 // the oldest segments, which are never dropped
)

// record is one line of a segment. [FindRequests] relies on the order of its fields.
type record struct {
	Process   history.Process     `json:"process"`
	End       time.Duration       `json:"time"`
	Exchanges []exchange.Exchange `json:"exchanges"`
}

func segmentName(first time.Duration) string { return fmt.Sprintf("%018d.jsonl.gz", first) }

// RemoveRequestLog deletes the log in dir, and then dir itself unless it holds other files. A leftover is harmless, so errors are
// ignored.
func RemoveRequestLog(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		first, _ := strconv.ParseInt(strings.TrimSuffix(entry.Name(), ".jsonl.gz"), 10, 64)
		if entry.Name() == segmentName(time.Duration(first)) {
			_ = os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
	_ = os.Remove(dir)
}

// RequestLog writes a log. No verdict depends on it, so after an error it just stops.
type RequestLog struct {
	dir          string
	mask         func(string) string
	segmentBytes int
	segments     []string // paths, oldest first
	file         countingFile
	packer       *gzip.Writer // nil between segments
	err          error
}

type countingFile struct {
	file     *os.File
	buffered *bufio.Writer
	bytes    int
}

func (f *countingFile) Write(p []byte) (int, error) {
	f.bytes += len(p)
	return f.buffered.Write(p)
}

// NewRequestLog returns a RequestLog that creates dir when it is first needed, and passes all text through mask.
func NewRequestLog(dir string, mask func(string) string) *RequestLog {
	return &RequestLog{dir: dir, mask: mask, segmentBytes: segmentBytes}
}

// Add records the exchanges of an operation that has just ended.
func (w *RequestLog) Add(op history.Op, exchanges []exchange.Exchange) {
	if len(exchanges) == 0 || w.err != nil {
		return
	}
	if w.packer == nil {
		if w.err = w.beginSegment(op.End); w.err != nil {
			return
		}
	}
	r := record{Process: op.Process, End: op.End}
	for _, e := range exchanges {
		e.Request, e.Reply = w.clean(e.Request), w.clean(e.Reply)
		r.Exchanges = append(r.Exchanges, e)
	}
	w.err = json.NewEncoder(w.packer).Encode(r)
	if w.file.bytes >= w.segmentBytes {
		w.Close()
	}
}

// clean masks text, and quotes it if JSON cannot hold its bytes.
func (w *RequestLog) clean(text string) string {
	text = w.mask(text)
	if !utf8.ValidString(text) {
		return strconv.Quote(text)
	}
	return text
}

func (w *RequestLog) beginSegment(first time.Duration) error {
	if err := os.MkdirAll(w.dir, 0o755); err != nil {
		return err
	}
	if len(w.segments) == maxSegments {
		if err := os.Remove(w.segments[headSegments]); err != nil {
			return err
		}
		w.segments = slices.Delete(w.segments, headSegments, headSegments+1)
	}
	file, err := os.Create(filepath.Join(w.dir, segmentName(first)))
	if err != nil {
		return err
	}
	w.segments = append(w.segments, file.Name())
	w.file = countingFile{file: file, buffered: bufio.NewWriter(file)}
	w.packer, err = gzip.NewWriterLevel(&w.file, gzip.BestSpeed)
	return err
}

// Close ends the current segment.
func (w *RequestLog) Close() {
	if w.packer == nil {
		return
	}
	_ = w.packer.Close() // a segment that is cut short can still be read
	_ = w.file.buffered.Flush()
	_ = w.file.file.Close()
	w.packer = nil
}

// FindRequests returns the exchanges of those operations that the log in dir holds, by operation ID.
func FindRequests(dir string, ops []history.Op) map[int]exchange.List {
	found := map[int]exchange.List{}
	segments, _ := os.ReadDir(dir) // a run need not have a log
	for i, segment := range segments {
		wanted := map[string]int{}
		for _, op := range ops {
			name := segmentName(op.End)
			if name >= segment.Name() && (i+1 == len(segments) || name <= segments[i+1].Name()) {
				wanted[fmt.Sprintf(`{"process":%d,"time":%d`, op.Process, op.End)] = op.ID
			}
		}
		if len(wanted) > 0 {
			search(filepath.Join(dir, segment.Name()), wanted, found)
		}
	}
	return found
}

// search adds to found the records of a segment whose beginnings are wanted. It stops at any damage.
func search(path string, wanted map[string]int, found map[int]exchange.List) {
	file, err := os.Open(path)
	if err != nil {
		return
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		return
	}
	lines := bufio.NewScanner(unpacked)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		head, _, _ := bytes.Cut(lines.Bytes(), []byte(`,"exchanges"`))
		id, isWanted := wanted[string(head)]
		if !isWanted {
			continue
		}
		var r record
		if _, isAmbiguous := found[id]; !isAmbiguous { // a coarse clock may give two operations one time
			_ = json.Unmarshal(lines.Bytes(), &r)
		}
		found[id] = r.Exchanges
	}
}
