// Package conformance tests the simulation against the real kernel. It has only tests; see README.md.
package conformance
