// Package growonly checks, prunes and explains the histories of sets and lists. Neither ever loses an element, and a
// read of either returns all elements, so the results of the reads fix the order of the operations.
package growonly
