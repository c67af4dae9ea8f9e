package certificate

import (
	"fmt"
	"strings"

	"senkei/history"
)

// The JSON names in this file are the format of certificate files. Certificates of earlier releases must stay readable,
// so the names must not change (see docs/compatibility.md).

// Certificate holds a verdict and its proof for each key of a history.
type Certificate struct {
	// Model is the ID of the sequential specification, such as "fifo-queue".
	Model string
	// History is the Digest of the history.
	History string
	// Keys has an entry for each key of the history, in ascending order.
	Keys []Key
	// AtOnce matters only for queues that have a drain operation, which takes all remaining elements. It is
	// true for a certificate in the old format, version 2, which treats a drain as one atomic step. Key.Order
	// then lists each drain just once, however many elements it took.
	AtOnce bool
}

// Excused rewrites a verification error that an outdated certificate format could have caused, so that the user
// hears "old version" rather than "wrong proof". err is the result of verifying one key. Excused returns either
// an error that wraps ErrVersion, or err unchanged.
//
// Only queues are affected. Set drainOverlaps if a drain (an operation that takes all elements) on this key
// overlapped a dequeue or another drain.
func (c Certificate) Excused(err error, drainOverlaps bool) error {
	// Format version 2 treated a drain as one atomic step, whereas the current rules let other operations take
	// elements in the middle of a drain. That difference matters only if such an operation overlaps a drain.
	if err != nil && c.AtOnce && drainOverlaps {
		return fmt.Errorf("%w: it took every drain for one moment", ErrVersion)
	}
	return err
}

// Status is the verdict that a certificate claims for a key or a level.
type Status string

// The verdicts that a certificate can claim.
const (
	Valid   Status = "valid"
	Invalid Status = "invalid"
	Unknown Status = "unknown" // nothing is claimed
)

// Key holds the verdict on one key, and its proof.
type Key struct {
	Key    string `json:"key"`
	Status Status `json:"verdict"`
	// Initial is the key's initial value, or Absent if none was given.
	Initial history.Value `json:"initial,omitempty"`
	// Order holds the operation IDs of a valid key, in an order that the model allows. It includes every
	// operation known to have happened, and each operation of unknown outcome that took effect.
	Order []int `json:"order,omitempty"`
	// Violation is the proof for an invalid key.
	Violation *Violation `json:"violation,omitempty"`
	// Reason is set if Status is Unknown. It says in one sentence why the checker reached no verdict.
	Reason string `json:"reason,omitempty"`
}

// Violation is the proof that the operations on one key are not linearizable. It names a subset of those
// operations, the core, and makes two claims that a verifier can check:
//
//   - The model allows no order of the operations in the core.
//   - The operations outside the core cannot change that. For example, the core must not leave out the write
//     that one of its reads saw. verify.Removable has the exact rules.
type Violation struct {
	// Cut is the position of the completion at which the key became invalid. Operations that were open at the cut are
	// treated as having an unknown outcome. Operations invoked after the cut are ignored.
	Cut int `json:"cut"`
	// Parts narrows the proof down to some keys of a multi-key store, or to some elements of a collection.
	// Whatever the operations did to other keys or elements is ignored. If Parts is empty, nothing is
	// ignored.
	Parts []string `json:"parts,omitempty"`
	// Core holds the IDs of the operations that together have no legal order. The IDs are in ascending order.
	Core []int `json:"core"`
}

// Undecided returns an Unknown entry for key. It truncates a long reason.
func Undecided(key, reason string) Key {
	if len(reason) > reasonBytesMax {
		reason = strings.ToValidUTF8(reason[:reasonBytesMax], "") + "…"
	}
	return Key{Key: key, Status: Unknown, Reason: reason}
}

// validate checks that the key has exactly the fields that its status calls for.
func (k Key) validate() error {
	// k.Order lists the operations in linearization order, so only the verdict Valid may come with one. It can
	// still be missing: if no operation took effect, the list is empty, and the JSON encoding omits it.
	orderFits := k.Order == nil || k.Status == Valid
	violationFits := (k.Violation != nil) == (k.Status == Invalid)
	reasonFits := (k.Reason != "") == (k.Status == Unknown)
	switch {
	case k.Status != Valid && k.Status != Invalid && k.Status != Unknown:
		return fmt.Errorf("unknown verdict %q; it must be valid, invalid or unknown", k.Status)
	case !orderFits || !violationFits || !reasonFits:
		return fmt.Errorf("an order belongs to a valid key, a violation to an invalid one, a reason to one "+
			"that is unknown, but this one is %s", k.Status)
	default:
		return nil
	}
}
