package output

// This file measures the free space of file systems, and estimates how much of it a run needs.

// fullBytes is the free space below which a file system counts as full. A write that fails may leave a few blocks.
const fullBytes = 128 << 10

// FreeSpace returns the bytes available on dir's file system, or 0 if that is unknown.
func FreeSpace(dir string) uint64 {
	bytes, _ := free(dir)
	return bytes
}

// IsDiskFull reports whether dir's file system is known to be full.
func IsDiskFull(dir string) bool {
	bytes, known := free(dir)
	return known && bytes < fullBytes
}
