//go:build !linux

package launch

// runningNodes finds none, because only Linux can simulate Go programs.
func runningNodes(string) map[int]processUse { return nil }
