package signature

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"senkei/internal/base/textfile"
)

// Known lists the failures that a user knows of, each as the String of its signature.
type Known []string

const knownBytesMax = 256 << 10

// Label precedes a signature in Senkei's output. It may be copied to a file of known failures.
const Label = "Signature"

// ReadKnown reads a file with one signature on each line. A # begins a comment.
func ReadKnown(r io.Reader) (Known, error) {
	content, err := io.ReadAll(io.LimitReader(r, knownBytesMax+1))
	if err != nil {
		return nil, err
	}
	if len(content) > knownBytesMax {
		return nil, fmt.Errorf("it is larger than %d KiB", knownBytesMax>>10)
	}
	text := textfile.Decode(content)
	if !utf8.Valid(text) || slices.Contains(text, 0) {
		return nil, errors.New("it is not text in UTF-8: save it as UTF-8")
	}

	var known Known
	isLineEnd := func(r rune) bool { return r == '\n' || r == '\r' }
	for line := range strings.FieldsFuncSeq(string(text), isLineEnd) {
		line, _, _ = strings.Cut(line, "#")
		entry := strings.TrimPrefix(strings.Join(strings.Fields(line), " "), Label+": ")
		if entry != "" {
			known = append(known, entry)
		}
	}
	slices.Sort(known)
	return slices.Compact(known), nil
}

// Has reports whether s is known. [Unchecked] never is, because it may stand for any failure.
func (k Known) Has(s Signature) bool { return k.Covers(Failure{Signature: s}) }

const incidentalSuffix = ", beside another failure"

// Entry returns the line that makes f known. That of an incidental failure does not cover the same failure on its own,
// which would be another bug.
func (f Failure) Entry() string {
	if f.Secondary {
		return f.Signature.String() + incidentalSuffix
	}
	return f.Signature.String()
}

// Covers reports whether f is known.
func (k Known) Covers(f Failure) bool { return slices.ContainsFunc(k, f.IsCoveredBy) }

// CoversFirst reports whether the failure that a run's verdict explains is known.
func (k Known) CoversFirst(all Failures) bool { return len(all) > 0 && k.Covers(all[0]) }

// IsCoveredBy reports whether one entry of a list makes f known.
func (f Failure) IsCoveredBy(entry string) bool {
	if f.Secondary {
		entry = strings.TrimSuffix(entry, incidentalSuffix)
	}
	return f.Signature != Unchecked && f.matches(entry)
}

// New returns the failures that are not known, the violations first.
func (k Known) New(all Failures) Failures {
	var violations, doubts Failures
	for _, f := range all {
		switch {
		case k.Covers(f):
		case f.Signature.IsViolation():
			violations = append(violations, f)
		default:
			doubts = append(doubts, f)
		}
	}
	return append(violations, doubts...)
}

// Listed returns the failures under which a run is listed. An incidental one is, only if nothing else explains why the
// run does not pass.
func (k Known) Listed(all Failures) Failures {
	decisive := k.New(all).First()
	return slices.DeleteFunc(slices.Clone(all), func(f Failure) bool {
		return f.Secondary && f.Signature != decisive
	})
}

// Target returns the failure that shrinking keeps: the first new one, or else the first.
func (k Known) Target(all Failures) Signature {
	if s := k.New(all).First(); !s.IsZero() && s != Unchecked && s.Symptom != Undecided {
		return s
	}
	return all.First()
}
