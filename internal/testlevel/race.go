//go:build race

package testlevel

// raceEnabled reports whether the binary was built with -race. norace.go defines it for other builds.
const raceEnabled = true
