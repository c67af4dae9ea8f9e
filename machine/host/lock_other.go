//go:build !unix || solaris || aix

package host

import "os"

// lockDir only opens the directory, and takes no lock.
//
// On Windows, two nodes cannot share a directory even without a lock. A starting node replaces its disk file
// with a compacted copy. Windows refuses to replace a file that another process has open, so the second node
// fails to start.
func lockDir(dir string) (*os.File, error) { return os.Open(dir) }
