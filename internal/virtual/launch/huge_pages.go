package launch

import (
	"errors"
	"io"
	"os"
	"syscall"
)

const hugePageBytes = 2 << 20

// rewriteInHugePages replaces an executable by a copy that is written one huge page at a time. Recent versions of Linux
// then cache and map it in huge pages, which spares each start of a process hundreds of page faults.
func rewriteInHugePages(path string) error {
	from, err := os.Open(path)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := os.Remove(path); err != nil {
		return err
	}
	// A child that inherited the open file would keep it from being executed.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	// The wrappers hide ReadFrom and WriteTo, which would ignore the buffer.
	_, err = io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, make([]byte, hugePageBytes))
	return errors.Join(err, to.Close())
}
