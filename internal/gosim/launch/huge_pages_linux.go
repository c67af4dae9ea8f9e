//go:build !portable

package launch

import (
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file gets executables into the page cache in huge pages. Recent versions of Linux then also map them so, which
// spares each start of a process hundreds of page faults.

// hugePageBytes is the size of a huge page if pages have 4 KiB. With larger ones, the copy gains nothing and does no harm.
const hugePageBytes = 2 << 20

// rewriteInHugePages replaces a newly linked executable by a copy that is written one huge page at a time.
func rewriteInHugePages(path string) error {
	program, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := joinReadOnlySegments(program); err != nil {
		return fmt.Errorf("read the segments of %s: %w", path, err)
	}
	if err := os.Remove(path); err != nil {
		return err
	}
	// A child that inherited the open file would keep it from being executed.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	for page := range slices.Chunk(program, hugePageBytes) {
		if _, err := file.Write(page); err != nil {
			return errors.Join(err, file.Close())
		}
	}
	return file.Close()
}

// joinReadOnlySegments gives an executable's constants the permissions of its code. The two then form one mapping, so
// that a huge page can span their border.
func joinReadOnlySegments(program []byte) error {
	var header elf.Header64
	if _, err := binary.Decode(program, binary.LittleEndian, &header); err != nil {
		return err
	}
	table := program[min(header.Phoff, uint64(len(program))):]
	segments := make([]elf.Prog64, header.Phnum)
	if _, err := binary.Decode(table, binary.LittleEndian, segments); err != nil {
		return err
	}
	for i, s := range segments {
		if elf.ProgType(s.Type) == elf.PT_LOAD && elf.ProgFlag(s.Flags) == elf.PF_R {
			segments[i].Flags |= uint32(elf.PF_X)
		}
	}
	_, err := binary.Encode(table, binary.LittleEndian, segments)
	return err
}

// readInHugePages loads the parts of a file that have left the page cache. An ordinary read would load them in small
// pages. Errors cost only speed.
func readInHugePages(path string) {
	file, err := os.Open(path)
	if err != nil {
		return
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return
	}
	memory, err := unix.Mmap(int(file.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_PRIVATE)
	if err != nil {
		return
	}
	if unix.Madvise(memory, unix.MADV_HUGEPAGE) == nil {
		_ = unix.Madvise(memory, unix.MADV_POPULATE_READ)
	}
	_ = unix.Munmap(memory)
}
