package pipeline

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/changes"
	"senkei/checker/isolation"
	"senkei/checker/linearizable"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/checker/verify"
	"senkei/checker/verify/levels"
	"senkei/history"
	"senkei/history/txn"
	"senkei/internal/base/output"
)

// This file makes the output of --certificate: a proof of the verdict that "senkei verify" can check
// independently. Each certificate is verified before it is written, if time allows.

// ErrUnproved means that time or memory ran out before a certificate was made.
var ErrUnproved = errors.New("--certificate was not written")

// Proof is an encoded certificate, ready to be written. As a self-check, Senkei has decoded the certificate
// again and run the verifier on it. If that self-check ran out of time or memory, the Notes field says so.
type Proof struct {
	// Notes warns the user if Senkei could not finish verifying the certificate. Otherwise it is empty.
	//
	// This can happen if the checker ran out of time before it had shrunk the proof, because a large proof can
	// take far longer to verify than it took to find.
	Notes []string

	text []byte
}

// Write writes the certificate to the file. It ignores the cancellation and deadline of ctx.
func (p *Proof) Write(ctx context.Context, file output.File) error {
	return file.Write(context.WithoutCancel(ctx), output.Bytes(p.text))
}

// certify makes the certificate for v, the verdict on property, if the request asks for one.
func (p plan) certify(ctx context.Context, r *Result, property checker.Property, v checker.Verdict) {
	if p.Certificate.Path == "" {
		return
	}
	ctx, release := p.certificateBudget(ctx)
	defer release()
	level, byLevel := isolation.LevelOf(property)
	switch {
	case r.Levels != nil:
		r.proof, r.Unwritten = certifyLevels(ctx, r.Transactions, r.Levels)
	case byLevel:
		r.proof, r.Unwritten = certifyLevel(ctx, r.Ops.History, level, v)
	default:
		r.proof, r.Unwritten = certifyOperations(ctx, p.spec, property, r.Ops.History, v)
	}
}

// certifyOperations returns a certificate for v, the verdict from checking the history h.
//
// p is the property that was checked. It must implement checker.Keyed, and must use the model m. Run the
// check with Limits.Orders set, so that v includes a linearization of each valid key.
func certifyOperations(
	ctx context.Context, m specs.Spec, p checker.Property, h history.History, v checker.Verdict,
) (*Proof, error) {
	if _, isWrapped := p.(changes.Registers); isWrapped {
		p = m.Property
	}
	encode := func(w io.Writer) error { return certificate.Encode(w, linearizable.Certify(p.(checker.Keyed), h, v)) }
	return newProof(ctx, encode, func(r io.Reader) error {
		c, err := certificate.Decode(r, h)
		if err != nil {
			return err
		}
		return m.VerifyContext(ctx, h, c)
	})
}

// certifyLevel returns a certificate for v, the verdict on one isolation level. A verdict holds no proof, so
// the level is checked again.
func certifyLevel(ctx context.Context, h history.History, level isolation.Level, v checker.Verdict) (*Proof, error) {
	transactions, err := txn.Of(h)
	if err != nil || len(transactions.Txns) == 0 {
		return nil, usagef("the history holds no transactions, so there is nothing to prove; omit --certificate")
	}
	whole, err := checkLevels(ctx, transactions, isolation.Options{Level: string(level)})
	if err != nil {
		return nil, err
	}
	if whole.Verdict == checker.Invalid && v.Status == checker.Valid {
		const reason = "the run was checked without transactions that read writes a crash may roll back, " +
			"but a certificate covers the whole history"
		whole.Decisive = []isolation.Verdict{{Level: level, Reason: reason}}
	}
	return certifyLevels(ctx, transactions, whole)
}

// certifyLevels returns the certificate of a verdict on isolation levels.
func certifyLevels(ctx context.Context, h *txn.History, result *isolation.Result) (*Proof, error) {
	encode := func(w io.Writer) error { return certificate.EncodeTransactions(w, result.Certificate(ctx)) }
	return newProof(ctx, encode, func(r io.Reader) error {
		c, err := certificate.DecodeTransactions(r, h)
		if err != nil {
			return err
		}
		// Applying the initial values copies the history, so do it once for both checks.
		initialized, err := h.WithInitial(c.Initial)
		if err != nil {
			return err
		}
		c.Initial = history.Initial{}
		digest := make(chan error, 1)
		go func() { digest <- levels.Digest(initialized, c) }()
		claims := levels.Claims(context.WithoutCancel(ctx), initialized, c)
		return cmp.Or(<-digest, claims)
	})
}

// newProof encodes a certificate, verifies it, and returns it as a Proof.
//
// If ctx ends during encoding, newProof returns ErrUnproved. An unfinished verification is not an error: it
// only adds a warning to Proof.Notes.
func newProof(ctx context.Context, encode func(io.Writer) error, check func(io.Reader) error) (*Proof, error) {
	var text bytes.Buffer
	switch err, done := parallel.Await(ctx, func() error { return encode(&text) }); {
	case !done:
		return nil, fmt.Errorf("%w: %s", ErrUnproved, parallel.Exhausted(ctx))
	case err != nil:
		return nil, err
	}
	proof := &Proof{text: text.Bytes()}
	switch err, done := parallel.Await(ctx, func() error { return check(bytes.NewReader(proof.text)) }); {
	case !done, ctx.Err() != nil && errors.Is(err, ctx.Err()):
		proof.Notes = []string{"The certificate is not verified yet: " + parallel.Exhausted(ctx) + ", or run senkei verify."}
	case errors.Is(err, verify.ErrTooLarge): // such a proof may still be right
		proof.Notes = []string{"The certificate is not verified: " + verify.ErrTooLarge.Error() + "."}
	case err != nil:
		return nil, fmt.Errorf(
			"--certificate was not written, because it does not verify, which is a bug in Senkei: %w", err)
	}
	return proof, nil
}
