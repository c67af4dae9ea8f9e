// Package certificate defines the files in which a check records a proof of its verdict, so that others need
// not trust the checker.
//
// A [Certificate] covers linearizability. For each linearizable key, it holds a legal order of the key's
// operations. For each key with a violation, it holds a small set of operations that has no legal order.
// [Transactions] is the counterpart for isolation levels.
//
// This package only encodes and decodes certificates. Packages linearizable and isolation make them, and
// package verify checks them.
//
// The encoding and the digests are a stored format. A change to either invalidates existing files.
package certificate
