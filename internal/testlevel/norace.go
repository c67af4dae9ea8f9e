//go:build !race

package testlevel

// raceEnabled reports whether the binary was built with -race. race.go defines it for such builds.
const raceEnabled = false
