// Package proving verifies that faults work on a running cluster. It injects one fault at a time, probes that
// the fault took effect, heals it, and probes that it is gone. The store's behaviour is not checked.
//
// The entry point is the function [Faults].
package proving
