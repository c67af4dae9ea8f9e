//go:build !linux

package launch

// busiestNode finds no node, because only Linux can simulate Go programs.
func busiestNode(string) string { return "" }
