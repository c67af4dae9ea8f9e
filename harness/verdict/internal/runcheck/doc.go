// Package runcheck checks that a run was a meaningful test, using only what the run recorded. None of its checks blames
// the store.
//
//   - [Halts]: killed and paused nodes stopped answering.
//   - [Crossed]: no data crossed a network partition.
//   - [Understood]: Senkei could parse the store's replies.
package runcheck
