// Package appendlog checks and explains the histories of an append-only log. The offsets in the results fix the order
// of the appends, so most histories need no search. For the others, a [Layout] makes the search cheaper.
package appendlog
