//go:build !unix && !windows

package output

func free(string) (bytes uint64, known bool) { return 0, false }
