//go:build !linux || portable

package launch

func rewriteInHugePages(string) error { return nil }

func readInHugePages(string) {}
