package levels

import (
	"context"
	"errors"
	"fmt"

	"senkei/checker/certificate"
	"senkei/history/txn"
)

// visibility says which other transactions an isolation level requires a transaction T to see. If T must see
// U, and U wrote x, then T must read U's version of x or a newer one.
//
// Each constant's comment lists the transactions that T must see. The constants go from weakest to strongest,
// and the code compares them with < and >.
type visibility uint8

const (
	seesUncommitted    visibility = iota // none, and T may read uncommitted writes
	seesCommitted                        // none, but T reads only committed writes
	seesEarlierSources                   // those that T's earlier operations read from
	seesAllSources                       // those that T reads from, or that precede T in its session
	seesCausalPast                       // like seesAllSources, but transitively
	seesSnapshot                         // those that had committed when T took its snapshot
)

// level holds the guarantees of an isolation level.
type level struct {
	visibility   visibility
	eventsPerTxn int32 // 2 if a transaction may commit later than it took its snapshot, else 1
	sessionOrder bool  // the order must respect session order
	realTime     bool  // the order must respect real time
}

// levels maps the name of each level to its guarantees. Certificates store these names, so they must match the names in
// package isolation.
var levels = map[string]level{
	"read-uncommitted":           {seesUncommitted, 1, false, false},
	"pl-2":                       {seesCommitted, 1, false, false},
	"read-committed":             {seesEarlierSources, 1, true, false},
	"read-atomic":                {seesAllSources, 1, true, false},
	"causal":                     {seesCausalPast, 1, true, false},
	"snapshot-isolation":         {seesSnapshot, 2, false, false},
	"session-snapshot-isolation": {seesSnapshot, 2, true, false},
	"strong-snapshot-isolation":  {seesSnapshot, 2, true, true},
	"serializable":               {seesSnapshot, 1, false, false},
	"session-serializable":       {seesSnapshot, 1, true, false},
	"strict-serializable":        {seesSnapshot, 1, true, true},
}

// A verifier checks a certificate's claim that a history satisfies, or violates, one isolation level.
type verifier struct {
	*txn.History
	level
	ctx         context.Context
	startedAt   []int32          // by transaction: the position of its start in the order, from 1, or 0
	sessionPrev []int32          // by transaction: the last unaborted one before it in its session, or -1
	visited     []int32          // by transaction: the last call of mustSeeAny that visited it
	calls       int32            // counts the calls of mustSeeAny
	assumed     map[[2]int32]int // the orders of transaction pairs that the current case assumes

	// The remaining fields are needed only to check the proof of a violation. indexReads fills them in.

	// position[e] is the place of the element Versions[e] in its list, counting from 1. It is 0 if no read
	// returned the element.
	position []int
	observed []bool // by transaction: a read shows one of its writes
}

// Certificate returns nil if c proves its claims about h.
func Certificate(h *txn.History, c certificate.Transactions) error {
	return CertificateContext(context.Background(), h, c)
}

// CertificateContext is like Certificate, but gives up and returns the cause of ctx if ctx ends first.
func CertificateContext(ctx context.Context, h *txn.History, c certificate.Transactions) error {
	h, err := h.WithInitial(c.Initial)
	if err != nil || c.History != certificate.DigestTransactions(h) {
		return errOtherHistory
	}
	return checkClaims(ctx, h, c.Levels)
}

var errOtherHistory = errors.New("it is of another history")

// Digest verifies that the certificate c was made for the history h, by comparing the hash that c records with
// the hash of h. It does not check the proofs in c; [Claims] does that.
func Digest(h *txn.History, c certificate.Transactions) error {
	h, err := h.WithInitial(c.Initial)
	if err != nil || c.History != certificate.DigestTransactions(h) {
		return errOtherHistory
	}
	return nil
}

// The function Claims verifies the proofs in c, one for each isolation level. It does not verify that c was
// made for the history h, so the caller must also call [Digest]. The two calls may run concurrently. To do both
// with one call, use [CertificateContext].
func Claims(ctx context.Context, h *txn.History, c certificate.Transactions) error {
	h, err := h.WithInitial(c.Initial)
	if err != nil {
		return errOtherHistory
	}
	return checkClaims(ctx, h, c.Levels)
}

// checkClaims verifies the proof of each claim. The certificate's initial values must already be applied to h.
func checkClaims(ctx context.Context, h *txn.History, claims []certificate.Level) error {
	for _, claim := range claims {
		if _, ok := levels[claim.Level]; !ok {
			return fmt.Errorf("it names the level %q, which does not exist", claim.Level)
		}
		if err := newVerifier(ctx, h, levelOf(h, claim.Level)).checkClaim(claim); err != nil {
			return fmt.Errorf("%s: %w", claim.Level, err)
		}
	}
	return nil
}

// levelOf returns the guarantees of the named level.
//
// The meaning of "read-committed" depends on the history. For lists, it is Adya's "pl-2": reads return
// committed data. For registers, it also forbids reads to go back in time. For example, if T1 wrote both x and
// y, a transaction that has read T1's y must not then read an x that is older than T1's.
func levelOf(h *txn.History, name string) level {
	if h.Lists && name == "read-committed" {
		name = "pl-2"
	}
	return levels[name]
}

func newVerifier(ctx context.Context, h *txn.History, l level) *verifier {
	n := len(h.Txns)
	v := &verifier{History: h, level: l, ctx: ctx, assumed: map[[2]int32]int{}}
	v.startedAt, v.sessionPrev, v.visited = make([]int32, n), make([]int32, n), make([]int32, n)
	last := make([]int32, len(h.Sessions)) // by session: 1 + its latest unaborted transaction, or 0
	for i, t := range h.Txns {
		v.sessionPrev[i] = last[t.Session] - 1
		if t.Outcome != txn.Aborted {
			last[t.Session] = int32(i + 1)
		}
	}
	return v
}

// checkClaim checks the proof for one level. An Unknown verdict claims nothing, and so always passes.
func (v *verifier) checkClaim(c certificate.Level) error {
	switch {
	case c.Status == certificate.Unknown:
		return nil
	case c.Status == certificate.Valid:
		return v.checkOrder(c.Order)
	}
	v.indexReads()
	if c.Flaw != nil {
		return v.checkFlaw(*c.Flaw)
	}
	rest, err := v.checkCases(c.Cases)
	if err == nil && len(rest) > 0 {
		return errors.New("something follows its last case")
	}
	return err
}
