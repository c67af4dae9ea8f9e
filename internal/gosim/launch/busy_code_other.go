//go:build !linux || !(amd64 || arm64)

package launch

// busyFunction finds none, because this machine cannot simulate Go programs.
func busyFunction(int) string { return "" }
