package table

import (
	"bytes"
	"regexp"

	"senkei/history"
	"senkei/history/instant"
)

// This file handles a file that may have been cut off in the middle of its last number. That is possible if
// the last row has no newline, and its last cell is an end time or a duration.
//
// For example, a crash may have cut the end time 1234 to 12. The operation would then seem to precede
// operations that it really overlapped, which can turn a valid history into a violation. The rest of the row
// is intact, so only the operation's interval is in doubt.

// cutEnd describes an end time or a duration that may have lost its final digits. That can happen if it is the
// very last thing in a file with no final newline, since a crash may have interrupted the writing of the file.
type cutEnd struct {
	line    int          // line of the last row; 0 if its end is not in doubt
	largest instant.Time // the largest value that the uncut cell could have held; zero if there is no bound
	isShort bool         // the end time has fewer characters than the start time, so a cut is likely
}

// fractionPattern matches the fraction at the end of a number or a date.
var fractionPattern = regexp.MustCompile(`[.,]\d*$`)

// cutEndOf examines a file's last row, which must lack a newline. A crash may have interrupted the writing of
// such a row, and shortened an end time or a duration in its last cell, say from 1234 to 12.
//
// If that is possible, cutEndOf returns the row's line number and, where it can tell, an upper bound on the
// original value. Otherwise it returns the zero cutEnd.
func (r *rowReader) cutEndOf(row []field, line int) cutEnd {
	// If the end time has as many digits as the start time, it is probably complete. It can have lost a digit
	// only if the clock gained one during the operation, as from 999 to 1000. We ignore that risk for a clock
	// with at least minTrustedDigits digits, which very rarely gains another.
	const minTrustedDigits = 9
	const fractionDigits = 9
	last, start := len(row)-1, r.column[roleStart]
	isEnd := last == r.column[roleEnd]
	if !isEnd && last != r.column[roleDuration] || start < 0 || start >= last || r.hasPositions() {
		return cutEnd{}
	}
	text, began := row[last].text, row[start].text
	if row[last].kind != fieldBare || len(text) == 0 || !bytes.ContainsAny(text[len(text)-1:], "0123456789.,") {
		return cutEnd{}
	}
	cut := cutEnd{line: line, isShort: isEnd && len(text) < len(began)}
	if fraction := fractionPattern.Find(text); fraction != nil {
		nines := bytes.Repeat([]byte("9"), max(0, fractionDigits+1-len(fraction)))
		if largest, err := parseTime(append(bytes.Clone(text), nines...), r.cells.decimalComma); err == nil {
			cut.largest = largest
		}
	} else if isEnd && !cut.isShort && len(began) >= minTrustedDigits {
		return cutEnd{}
	}
	return cut
}

// widenCutEnd prevents a false violation when the file may have been cut off in the middle of its last number.
// That number is the end time or the duration of the operation p.
//
// For example, a crash may have truncated the end time 125 to 12. Then p would wrongly seem to precede an
// operation that starts at 100. So widenCutEnd extends p until it overlaps every operation that it may really
// have overlapped.
//
// Extending p can also hide a real violation, so any change is reported in History.Ignored.
func (s *sequencer) widenCutEnd(p *pendingOp) {
	earliest, latest := s.widestInterval(p)
	from, to := p.from, p.to
	if to < from && from <= latest {
		to = from
	}
	for i := range s.pending[:len(s.pending)-1] { // all but p, which is the last entry
		other := &s.pending[i]
		if other.isFromHarness() {
			continue
		}
		if p.to < other.from && other.from <= latest {
			to = max(to, other.from+1)
		}
		if earliest <= other.to && other.to < p.from {
			from = min(from, other.to-1)
		}
	}
	if from != p.from || to != p.to {
		p.from, p.to, p.began, p.ended = from, to, from, to
		s.assembler.Ignore(history.Ignored{
			What: "the end on the last line, which may be cut off", Line: p.line, Decisive: true,
			Remedy: "The operation counts as lasting as long as lost digits would allow. " +
				"If the line is complete, end it with a line break.",
		})
	} else if s.cutEnd.isShort {
		s.assembler.Note("Line %d has no line end, and its end is shorter than its start, so it may be cut off. "+
			"It was read as it stands.", p.line)
	}
}

// widestInterval returns the earliest start and the latest end that p may have had, if its end time or duration
// lost its final digits. For example, an end time of 1.2 may have been as late as 1.299999999. An integer such
// as 12 gives no bound, because any number of digits may be missing.
func (s *sequencer) widestInterval(p *pendingOp) (from, to int64) {
	if whole := p.operation; s.cutEnd.largest != (instant.Time{}) {
		whole.end = s.cutEnd.largest
		if from, to, err := s.clock.interval(&whole); err == nil {
			return from, to
		}
	}
	if s.clock.startHoldsEnd { // a longer duration means an earlier start
		return -instant.Never, p.to
	}
	return p.from, instant.Never
}
