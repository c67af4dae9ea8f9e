//go:build !unix && !windows

package diskspace

func free(string) (bytes uint64, known bool) { return 0, false }
