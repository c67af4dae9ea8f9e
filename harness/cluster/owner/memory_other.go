//go:build !linux

package owner

func freeMemoryBytes(string) uint64 { return 0 }
