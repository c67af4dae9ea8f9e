package record

import (
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"senkei/checker"
	"senkei/harness/record/assertions"
	"senkei/harness/record/recovery"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/history"
)

// storedHistoryBytesMax bounds the history that is read to sign the result of an earlier release.
const storedHistoryBytesMax = 16 << 20

// DecodeResult decodes the result.json of any release. After an error, the result has the fields that could be decoded.
//
// The notes and the signatures stay as they were stored, because their current form depends on the run's other files,
// including its history. [Dir.ReadResult] supplies it.
func DecodeResult(r io.Reader) (Result, error) {
	result, err := rundir.DecodeJSON[Result](r)
	result.Replay = migrateCommand(result.Replay)
	return result, err
}

// migrateResult brings the notes and the signatures of r, the stored result of the run in d, into their current form.
func (d Dir) migrateResult(r *Result) {
	t, _ := d.ReadTest() // a result can be shown without its test

	// The notes were stored only with their checks, and the remarks were not marked.
	if r.Notes == nil {
		r.Notes = append(NotesOf(r.Checks), t.ProblemNotes(r.Checks)...)
	}

	// Both the remarks and the signatures follow from the kinds of the violations. The result keeps its checks as they
	// were stored.
	stored := r.Checks
	r.Checks = withKinds(stored)
	r.SortNotes(t)
	if r.Signature.IsZero() && r.Checks.Status != checker.Valid {
		d.signStored(r, t)
	}
	r.Checks = stored
}

// formerKinds holds the kinds of the violations that earlier releases stored with only the name of their check.
var formerKinds = map[string]checker.Kind{
	"node logs":                ForbiddenLine,
	"store assertions":         assertions.Failed,
	"Raft invariants":          BrokenInvariant,
	"service after the faults": recovery.NoService,
	signature.Durability:       checker.LostForGood,
}

// withKinds returns a copy of v in which the violations that were stored without a kind have one.
func withKinds(v checker.Verdict) checker.Verdict {
	if v.Status != checker.Invalid {
		return v
	}

	v.Parts = slices.Clone(v.Parts)
	for i, part := range v.Parts {
		v.Parts[i] = withKinds(part)
	}

	switch {
	case v.Kind != "":
	case strings.HasPrefix(v.Property, "linearizable "):
		v.Kind = checker.NotLinearizable
	default:
		v.Kind = formerKinds[v.Property]
	}
	return v
}

// signStored derives the failures of a result that an earlier release wrote.
func (d Dir) signStored(r *Result, t Record) {
	byKey := sync.OnceValue(func() map[string][]history.Op {
		if info, err := os.Stat(d.History()); err != nil || info.Size() > storedHistoryBytesMax {
			return nil
		}
		h, _ := history.ReadFile(d.History()) // the verdict alone gives a coarser signature
		return maps.Collect(h.ByKey())
	})

	signed := Result{Checks: r.Checks, Faults: r.Faults}
	d.Sign(&signed, t, func(key string) ([]history.Op, error) { return byKey()[key], nil }, WrongAnswers{})
	r.Signature, r.Failures = signed.Signature, signed.Failures
}
