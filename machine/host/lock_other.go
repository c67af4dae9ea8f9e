//go:build !unix || solaris || aix

package host

import "os"

// This file stands in for lock_unix.go on other systems. Keep the declarations that the two files share in step.

// lockDir only opens the directory, and takes no lock.
//
// On Windows, two nodes cannot share a directory even without a lock. A starting node replaces its disk file
// with a compacted copy. Windows refuses to replace a file that another process has open, so the second node
// fails to start.
func lockDir(dir string) (*os.File, error) { return os.Open(dir) }
