// Package faultranges tests that every fault works at both ends of its documented ranges, on every runtime that has it,
// and beside every other fault. It has only tests.
package faultranges
