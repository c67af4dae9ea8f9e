package certcheck

import (
	"bufio"
	"context"
	"errors"
	"io"
	"slices"

	"senkei/checker/certificate"
	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/checker/verify"
	"senkei/history"
	"senkei/history/formats"
	"senkei/history/txn"
	"senkei/internal/run/usage"
)

// Request names a history and its certificate.
type Request struct {
	Path        string // of the history
	Options     formats.Options
	Certificate io.Reader
	Initial     *history.Initial // the values that the certificate must assume; nil for any
}

// Status is the verdict on a certificate, and not on its history.
type Status uint8

const (
	Inconclusive Status = iota // nothing in it is known to be wrong, but it leaves something undecided
	Verified                   // it is right and decides everything, even if what it proves is a violation
	Rejected
)

// ExitCode returns the exit code of "senkei verify".
func (s Status) ExitCode() int { return [...]int{Verified: 0, Rejected: 1, Inconclusive: 2}[s] }

// Result is the outcome of [Verify].
type Result struct {
	Status Status
	// Problem says why the certificate is rejected, or which part of it was too large to verify. If it is set, the
	// certificate's claims must not be shown as proved.
	Problem error
	// MissingEvidence says why the history is too thin to count as valid, if only that makes Status inconclusive.
	MissingEvidence string
	Notes           []string // on how the history was read

	// OfTransactions says which of the next two fields holds the certificate.
	OfTransactions bool
	Levels         certificate.Transactions
	Keys           certificate.Certificate

	// The history to which the certificate refers, in the form that goes with it.
	Transactions *txn.History
	Operations   history.History
}

// ErrNoTransactions is the [Result.Problem] of a certificate for transactions whose history holds other operations.
var ErrNoTransactions = errors.New("the history holds no transactions")

// Verify checks a certificate against its history. An error means that one of the two could not be read, or that
// req.Initial does not fit them. Result.Notes may be set even then.
func Verify(ctx context.Context, req Request) (Result, error) {
	in := bufio.NewReader(req.Certificate)
	r := Result{OfTransactions: certificate.OfTransactions(in)}

	// A certificate of linearizability numbers operations, even if each of them is a transaction.
	options := pipeline.ReadOptions{Options: req.Options, Operations: !r.OfTransactions, Hold: true}
	input, err := pipeline.Read(ctx, req.Path, options)
	if err != nil {
		return r, err
	}
	missing, err := input.MissingEvidence(ctx, "")
	if err := errors.Join(err, input.Close()); err != nil {
		return r, err
	}
	r.Notes = input.Notes

	if r.OfTransactions {
		err = r.verifyLevels(in, input.Transactions, req.Initial, missing)
	} else {
		err = r.verifyKeys(in, input.Ops, req.Initial)
	}

	if doubt := input.DoubtAboutViolations(); doubt != "" && r.Status == Verified && r.claimsViolation() {
		r.Status, r.MissingEvidence = Inconclusive, doubt
	}
	return r, err
}

// claimsViolation reports whether the certificate calls some key or level invalid.
func (r *Result) claimsViolation() bool {
	return slices.ContainsFunc(r.Keys.Keys, func(k certificate.Key) bool { return k.Status == certificate.Invalid }) ||
		slices.ContainsFunc(r.Levels.Levels, func(l certificate.Level) bool { return l.Status == certificate.Invalid })
}

// verifyKeys completes r for a certificate of linearizability.
func (r *Result) verifyKeys(in io.Reader, h *parallel.History, initial *history.Initial) error {
	var err error
	r.Keys, r.Operations, err = operations(in, h.History, initial)
	switch {
	case errors.As(err, new(pipeline.UsageError)):
		return err
	case errors.Is(err, certificate.ErrVersion):
		return usage.Wrap(err)
	case errors.Is(err, verify.ErrTooLarge):
		r.Status, r.Problem = Inconclusive, err
		return nil
	case err != nil:
		r.Status, r.Problem = Rejected, err
		return nil
	}

	var claims []certificate.Status
	for _, k := range r.Keys.Keys {
		claims = append(claims, k.Status)
	}
	missing, _ := h.Evidence.Missing(r.Keys.Model)
	r.grade(claims, missing)
	return nil
}

// verifyLevels completes r for a certificate of isolation levels. h is nil if the history holds no transactions.
func (r *Result) verifyLevels(in io.Reader, h *txn.History, initial *history.Initial, missingEvidence string) error {
	if h == nil {
		r.Status, r.Problem = Rejected, ErrNoTransactions
		return nil
	}

	var err error
	r.Transactions = h
	r.Levels, err = transactions(in, h, initial)
	switch {
	case errors.As(err, new(usage.Error)):
		return err
	case err != nil:
		r.Status, r.Problem = Rejected, err
		return nil
	}

	var claims []certificate.Status
	for _, l := range r.Levels.Levels {
		claims = append(claims, l.Status)
	}
	r.grade(claims, missingEvidence)
	return nil
}

// grade sets the status of a certificate whose claims, one for each key or level, have all been verified.
func (r *Result) grade(claims []certificate.Status, missingEvidence string) {
	isUndecided := len(claims) == 0 || slices.Contains(claims, certificate.Unknown)
	provesViolation := slices.Contains(claims, certificate.Invalid)

	switch {
	case isUndecided:
		r.Status = Inconclusive
	case missingEvidence != "" && !provesViolation:
		// A legal order of a history in which nothing succeeded says nothing of the store. A violation always does.
		r.Status, r.MissingEvidence = Inconclusive, missingEvidence
	default:
		r.Status = Verified
	}
}
