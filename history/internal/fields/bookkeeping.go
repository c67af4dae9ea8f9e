package fields

import (
	"regexp"
	"strconv"
	"strings"
)

// This file decides which unused fields and columns need no report. A name alone is not always enough: "row" may
// number the rows of a file, or be the key. Such a field is dropped only if its values agree with its name.

// Kind is the purpose that the name of an unused field suggests.
type Kind uint8

// The kinds of unused fields.
const (
	Unknown    Kind = iota
	Irrelevant      // no verdict depends on it, whatever it holds
	Server          // names a server, unless its values look like keys; see [LooksLikeKey]
	RowNumber       // numbers the operations of the file, so no number repeats
	Sequence        // numbers the operations of the file or of each client
	Label           // names the run, so it never changes
)

var kinds = func() map[string]Kind {
	all := map[string]Kind{}
	for kind, names := range map[Kind]string{
		Irrelevant: `leader thread threadid threadname tid pid worker workerid goroutine
			timestamp ts date datetime walltime duration elapsed latency took rtt responsetime
			durationms durationus durationns elapsedms elapsedus elapsedns latencyms latencyus latencyns
			attempt attempts retry retries round iteration step
			requestid reqid traceid spanid correlationid opid operationid
			comment comments note notes level logger debug stacktrace trace
			size bytes final isolation pollms seektobeginning rebalancelog unnamed0`,
		Server:    `node nodeid nodename server serverid host hostname replica endpoint`,
		RowNumber: `id index idx no nr number row line`,
		Sequence:  `seq sequence`,
		Label:     `run runid seed test testname workload`,
	} {
		for _, name := range strings.Fields(names) {
			all[name] = kind
		}
	}
	return all
}()

// KindOf returns the purpose that the name of a field suggests.
func KindOf[T ~string | []byte](name T) Kind {
	var buffer [nameMax]byte
	return kinds[string(normalize(buffer[:0], name))]
}

// IsIrrelevant reports whether a field of this name, such as "latency", cannot affect the verdict.
func IsIrrelevant[T ~string | []byte](name T) bool { return KindOf(name) == Irrelevant }

// keyLike matches a path, a name such as x or key7, and a number that is too large for a server and too small for
// a port.
var keyLike = regexp.MustCompile(`^"?(?:(?:https?://[^/]+)?/[^.:"]+|[kxyz]|k(?:ey)?[-_:]?\d+|[1-9]\d\d?)"?$`)

// LooksLikeKey reports whether the text of a field such as "node" names an object, like ZooKeeper's /app/lock,
// rather than a server.
func LooksLikeKey(text string) bool {
	mayMatch := text != "" && text[0] != 'n' // spares the usual n1, n2, … the pattern
	return mayMatch && keyLike.MatchString(text)
}

// Usage summarizes the values of a field that the reader does not use.
type Usage struct {
	Count int // number of occurrences
	Line  int // line of the first one

	name       string
	kind       Kind
	first      string
	varies     bool
	hasData    bool // some value is not null
	inRequests bool // some request has a value
	// numbers is a bit set of the numbers in requests, for a RowNumber or a Sequence. It is dropped once
	// isMisnumbered is set, which means that a value repeats or is not a number.
	numbers       map[numberBlock]uint64
	isMisnumbered bool
	texts         map[string]bool // the first values in requests, for a RowNumber
	repeats       bool            // one of texts occurred again
}

// numberBlock identifies 64 consecutive numbers of a client.
type numberBlock struct {
	client string
	block  uint64
}

// NewUsage returns an empty Usage for the field with the given name.
func NewUsage(name string) *Usage { return &Usage{name: name, kind: KindOf(name)} }

// Occurrence is one value of an unused field.
type Occurrence struct {
	Line     int
	Client   string
	Text     string
	IsNull   bool
	IsAnswer bool // the event completes an operation whose request is a separate event
}

// Add records an occurrence of the field.
func (u *Usage) Add(o Occurrence) {
	if u.Count == 0 {
		u.Line, u.first = o.Line, o.Text
	}
	u.Count++
	u.varies = u.varies || o.Text != u.first
	u.hasData = u.hasData || !o.IsNull
	if o.IsNull || o.IsAnswer {
		return
	}
	u.inRequests = true
	if u.kind == RowNumber && !u.repeats {
		u.addText(o.Text)
	}
	if (u.kind == RowNumber || u.kind == Sequence) && !u.isMisnumbered {
		u.addNumber(o)
	}
}

func (u *Usage) addText(text string) {
	const textsMax = 4096
	if u.texts == nil {
		u.texts = map[string]bool{}
	}
	u.repeats = u.texts[text]
	if len(u.texts) < textsMax {
		u.texts[strings.Clone(text)] = true
	}
}

func (u *Usage) addNumber(o Occurrence) {
	n, err := strconv.ParseUint(strings.TrimSuffix(strings.Trim(o.Text, `"`), ".0"), 10, 64)
	at, bit := numberBlock{block: n / 64}, uint64(1)<<(n%64)
	if u.kind == Sequence {
		at.client = o.Client
	}
	if err != nil || u.numbers[at]&bit != 0 {
		u.isMisnumbered, u.numbers = true, nil
		return
	}
	if u.numbers == nil {
		u.numbers = map[numberBlock]uint64{}
	}
	u.numbers[at] |= bit
}

// IsBookkeeping reports whether the field's values agree with a name that suggests no evidence. The number of
// operations in the file is given. A field that only some operations have, or only their answers, does not number
// them: it may hold a position in a log, or a fencing token.
func (u *Usage) IsBookkeeping(operations int) bool {
	switch u.kind {
	case RowNumber, Sequence:
		return !u.hasData || (u.inRequests && !u.isMisnumbered && u.Count >= operations)
	case Label, Server:
		return !u.varies
	}
	return u.kind == Irrelevant
}

// MayBeKey reports whether a field such as "row", which every operation has, repeats its values. It may then name
// the objects.
func (u *Usage) MayBeKey(operations int) bool {
	return u.kind == RowNumber && u.repeats && u.varies && u.Count >= operations
}

// IsDecisive reports whether the field could change the verdict of a file with the given number of client events
// or rows. A field cannot if it is always null, or if it is the same everywhere, as "version": 1 would be. The
// latter does not excuse a field whose name suggests a result, a success flag or an error.
func (u *Usage) IsDecisive(events int) bool {
	isEvidence := IsResult(u.name) || IsSuccessFlag(u.name) || IsErrorDetail(u.name)
	isConstant := !u.varies && u.Count == events && !isEvidence
	return u.hasData && !isConstant
}
