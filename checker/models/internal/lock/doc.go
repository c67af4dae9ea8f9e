// Package lock explains the violations of mutexes, fenced locks, leases and semaphores. It also checks the history of a
// lease without a search, by the order of its tokens.
package lock
