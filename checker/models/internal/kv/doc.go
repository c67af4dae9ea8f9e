// Package kv checks, prunes and explains the histories of a key that supports string appends and deletes. Where the
// results show which value each append extended, it translates the history into register operations, and defers to
// package register.
package kv
