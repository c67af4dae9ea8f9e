// Package verify checks certificates. It knows of a model how to step, and shares no search,
// decision or reduction with what made them. Start at Certificate.
//
//   - verify.go: Certificate; orders are legal and complete
//   - refute.go: a core has no legal order
//   - removable.go: which operations outside a core may be left out of a history
package verify
