// Package versioned checks, prunes and explains the histories of a register with revisions, with or without watches.
// The revisions in the results fix the order of the operations, so most histories need no search.
package versioned
