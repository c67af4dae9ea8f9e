package campaign

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"senkei/harness/record/signature"
	"senkei/internal/base/textfmt"
)

// This file reads stored results and checks them against the limits below, because results are untrusted
// input. When you add a field to a result, add a limit for it to the validate method of the enclosing type.

// Limits on the size of a result. The process that runs a shard stays within them, and readers reject a
// result that exceeds them. No external format dictates the values, but lowering one could make stored
// results unreadable.
const (
	// ShardBytesMax is the maximum encoded size of one shard's result.
	ShardBytesMax = 256 << 10
	// resultBytesMax is the maximum encoded size of a merged result.
	resultBytesMax = 1 << 30
	// FindingsMax is the maximum number of findings in one shard's result, after similar failures are merged.
	FindingsMax      = 16
	findingSeedsMax  = 8
	failuresBytesMax = 1500 // of Finding.Failures, encoded
	// PlanBytesMax is the maximum size of Finding.Plan. A larger plan is left out of the finding.
	PlanBytesMax    = 12 << 10
	textRunes       = 400
	namesMax        = 512
	warningsMax     = 16
	combinationsMax = 256
	nameBytesMax    = 200
	// BrokenMax is the largest number of failed attempts that a result may list for one piece of work that was
	// retried. The list is Cost.Broken.
	BrokenMax = 8
	countMax  = 1 << 45 // so that the sum over all shards fits in 63 bits
	// durationMax limits the wall time and the processor time that a shard may report, so that the sums over
	// all shards fit in 63 bits.
	durationMax = 24 * time.Hour
)

// ReadResult reads and validates an untrusted result.
func ReadResult(r io.Reader) (Result, error) {
	return readResult(r, resultBytesMax)
}

// ReadShard parses and validates the result of a single shard. It returns an error unless the result covers
// exactly one shard.
func ReadShard(text []byte) (Result, error) {
	r, err := readResult(bytes.NewReader(text), ShardBytesMax)
	if err == nil && len(r.Done) != 1 {
		return Result{}, fmt.Errorf("it covers %d shards instead of one", len(r.Done))
	}
	return r, err
}

func readResult(from io.Reader, most int64) (Result, error) {
	limited := &io.LimitedReader{R: from, N: most + 1}
	decoder := json.NewDecoder(limited)
	decoder.DisallowUnknownFields()
	var r Result
	err := decoder.Decode(&r)
	if limited.N <= 0 {
		return Result{}, fmt.Errorf("it is longer than %d bytes", most)
	}
	if err != nil {
		return Result{}, fmt.Errorf("it is not the result of a campaign: %w", err)
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return Result{}, errors.New("it is not the result of a campaign: something follows it")
	}
	return r, r.validate()
}

var digestPattern = regexp.MustCompile(`^[0-9a-f]{16}$`)

func (r Result) validate() error {
	switch {
	case r.Format != formatVersion:
		return fmt.Errorf("format %d; this Senkei knows format %d", r.Format, formatVersion)
	case !namePattern.MatchString(r.Campaign), !digestPattern.MatchString(r.ID), !fitsName(r.Version):
		return errors.New("it names no campaign")
	case r.Shards < 1 || r.Shards > ShardsMax || len(r.Done) > r.Shards:
		return fmt.Errorf("%d of %d shards", len(r.Done), r.Shards)
	}
	before := 0
	for _, d := range r.Done {
		if d.Number <= before || d.Number > r.Shards {
			return fmt.Errorf("shard %d after shard %d of %d", d.Number, before, r.Shards)
		}
		before = d.Number
		if err := d.validate(); err != nil {
			return fmt.Errorf("shard %d: %w", d.Number, err)
		}
	}
	return nil
}

func (d Done) validate() error {
	for _, n := range []int{d.Runs, d.Failed, d.Unknown, d.Operations, d.OK, d.Events, d.First} {
		if n < 0 || n > countMax {
			return fmt.Errorf("a count of %d", n)
		}
	}
	exceedsTotals := d.Failed+d.Unknown > d.Runs || d.First > d.Runs || d.OK > d.Operations
	badDuration := func(t time.Duration) bool { return t < 0 || t > durationMax }
	badYear := d.Began.Year() < 0 || d.Began.Year() > 9999
	tooManyNames := len(d.Faults) > namesMax || len(d.Marks) > namesMax || len(d.Kept) > FindingsMax
	switch {
	case exceedsTotals || (d.First > 0) != (d.Failed > 0):
		return errors.New("its counts contradict each other")
	case badDuration(d.Took) || badDuration(d.CPU) || badYear:
		return errors.New("its times are out of range")
	case !fitsName(d.Part) || !fitsName(d.Bug) || tooManyNames:
		return errors.New("a name is too long, or there are too many")
	case len(d.Findings) > FindingsMax || len(d.OutcomeHashes) > shardOutcomesMax:
		return fmt.Errorf("%d findings and %d tellings are more than %d and %d",
			len(d.Findings), len(d.OutcomeHashes), FindingsMax, shardOutcomesMax)
	}
	for kind, n := range d.Faults {
		if !fitsName(kind) || n < 0 || n > countMax {
			return errors.New("its faults are out of range")
		}
	}
	for mark, n := range d.Marks {
		if !fitsName(mark) || n > countMax {
			return errors.New("its marks are out of range")
		}
	}
	for _, sum := range d.OutcomeHashes {
		if !digestPattern.MatchString(sum) {
			return errors.New("its tellings are no sums")
		}
	}
	if len(d.Broken) > BrokenMax ||
		slices.ContainsFunc(d.Broken, func(why string) bool { return len(why) > 4*textRunes }) {
		return errors.New("its list of restarts is too long")
	}
	for group, dir := range d.Kept {
		if len(group) > 4*nameBytesMax+10 || len(dir) > 4096 {
			return errors.New("a folder's name is too long")
		}
	}
	for i, f := range d.Findings {
		if err := f.validate(); err != nil {
			return err
		}
		if i > 0 && d.Findings[i-1].shardKey() >= f.shardKey() {
			return errors.New("its findings are not in order, each once")
		}
	}
	return d.validateTally()
}

// validateTally checks the inconclusive runs, the combinations and the warnings.
func (d Done) validateTally() error {
	if len(d.Combinations) > combinationsMax || len(d.Warnings) > warningsMax {
		return errors.New("it has too many combinations or warnings")
	}
	rest := SeedCounts{Runs: d.Runs, Inconclusive: d.Inconclusive}
	for name, c := range d.Combinations {
		if !fitsName(name) || c.Inconclusive < 0 || c.Inconclusive > c.Runs || c.Runs > rest.Runs {
			return errors.New("its combinations are out of range")
		}
		rest.Runs -= c.Runs
		rest.Inconclusive -= c.Inconclusive
	}
	if d.Inconclusive < 0 || d.Inconclusive > d.Unknown || rest.Inconclusive < 0 {
		return errors.New("its counts contradict each other")
	}
	for text, runs := range d.Warnings {
		if utf8.RuneCountInString(text) > textRunes+1 || runs < 0 || runs > countMax {
			return errors.New("its warnings are out of range")
		}
	}
	return nil
}

func (f Finding) validate() error {
	switch {
	case f.Finder == "", !fitsName(f.Finder), !fitsName(f.Shape), !fitsName(f.Place):
		return errors.New("a finding without a finder, or with one too long")
	case f.Runs < 1 || f.Runs > countMax || len(f.Seeds) > findingSeedsMax:
		return errors.New("the runs of a finding are out of range")
	case utf8.RuneCountInString(f.Text) > textRunes+1 || utf8.RuneCountInString(f.Replay) > textRunes+1 ||
		len(f.Plan) > PlanBytesMax || len(encode(f.Failures)) > failuresBytesMax:
		return errors.New("a finding is too long")
	}
	return nil
}

func fitsName(name string) bool { return len(name) <= nameBytesMax }

// Bounded returns a copy of f that fits the size limits of a result. It truncates long texts and the list of
// seeds, and drops a plan or a command that is too large.
func (f Finding) Bounded() Finding {
	f.Finder = truncateName(f.Finder)
	f.Shape = truncateName(f.Shape)
	f.Place = truncateName(f.Place)
	f.Text = textfmt.Abridge(f.Text, textRunes)
	if utf8.RuneCountInString(f.Replay) > textRunes {
		f.Replay = "" // a shortened command would do something else
	}
	f.Seeds = f.Seeds[:min(len(f.Seeds), findingSeedsMax)]
	if len(f.Plan) > PlanBytesMax {
		f.Plan = nil
	}
	f.Failures = slices.Clone(f.Failures)
	for i := range f.Failures {
		f.Failures[i].Reason = ""
	}
	for n := len(f.Failures) - 1; len(encode(f.Failures)) > failuresBytesMax; n-- {
		f.Failures = f.Failures[:n].With(signature.Failure{Signature: signature.Unchecked, Secondary: true})
	}
	return f
}

// truncateName truncates a name to nameBytesMax without splitting a character.
func truncateName(name string) string {
	return strings.ToValidUTF8(name[:min(len(name), nameBytesMax)], "")
}
