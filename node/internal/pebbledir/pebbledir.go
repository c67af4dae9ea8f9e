// Package pebbledir finds out whether files were deleted from a Pebble database. Pebble itself notices a missing table.
// But it takes a missing write-ahead log for one without writes, and a missing marker for an order to create a new
// database.
//
// The rules must accept whatever a crash leaves behind. They rely on the order of Pebble's steps when it opens a
// database, in which each new file gets a higher number than all before it:
//  1. It flushes the old logs to tables, and records that in a new manifest. From now on, it may delete those logs.
//  2. It creates a new log.
//  3. It writes a new OPTIONS file.
//
// Later it starts a new log for each memtable. It closes the previous log first, which leaves a trailer in it.
package pebbledir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/wal"
)

// The names of Pebble's files begin with these prefixes.
const (
	ManifestPrefix       = "MANIFEST-"
	ManifestMarkerPrefix = "marker.manifest."
	optionsPrefix        = "OPTIONS-"
)

// firstSeqNum is the sequence number of a database's first write.
const firstSeqNum = 10

// Inspection describes a directory before it is opened.
type Inspection struct {
	// Blank is true if no write is left. That is never so for an intact directory that the store has opened before.
	Blank bool
	// Loss says which write-ahead log has lost writes. It is empty if there is no sign of a loss.
	Loss string
	// Orphans are the paths of the logs that follow the lost writes. Without them, the directory holds an earlier state
	// of the store. With them, it holds a state that never existed.
	Orphans []string
}

// Inspect looks for signs that dir has lost files, and changes nothing. Call it first, because opening the
// database would remove the signs. It returns an error if the directory cannot be opened without harm.
//
// Inspect cannot notice the loss of the latest writes if the files that are left form an earlier state of the directory.
func Inspect(dir string, fs vfs.FS) (Inspection, error) {
	if fs == nil {
		fs = vfs.Default
	}
	found, err := inspect(dir, fs)
	if err != nil {
		return Inspection{}, fmt.Errorf("open storage in %s: %w", dir, err)
	}
	return found, nil
}

func inspect(dir string, fs vfs.FS) (Inspection, error) {
	desc, err := pebble.Peek(dir, fs)
	if errors.Is(err, os.ErrNotExist) {
		return Inspection{Blank: true}, nil
	}
	if err != nil {
		return Inspection{}, err
	}

	// A running database creates and deletes logs, which could look like a loss.
	if desc.Exists {
		lock, err := pebble.LockDirectory(dir, fs)
		if err != nil {
			return Inspection{}, ExplainLock(err)
		}
		defer func() { _ = lock.Close() }() // nothing was written
	}

	logs, err := wal.Scan(wal.Dir{FS: fs, Dirname: dir})
	if err != nil {
		return Inspection{}, err
	}

	wasOpened := desc.OptionsFilename != ""
	switch {
	case !desc.Exists && (wasOpened || len(logs) > 0 || desc.FormatMajorVersion != pebble.FormatDefault):
		return Inspection{}, missingFile(ManifestMarkerPrefix + "*")
	case !desc.Exists:
		return Inspection{Blank: true}, nil
	case wasOpened && desc.FormatMajorVersion == pebble.FormatDefault:
		return Inspection{}, missingFile("marker.format-version.*")
	}

	m, err := readManifest(fs, desc.ManifestFilename)
	if errors.Is(err, os.ErrNotExist) {
		return Inspection{}, missingFile(fs.PathBase(desc.ManifestFilename))
	}
	if err != nil {
		return Inspection{}, err
	}
	if m.records == 0 {
		return Inspection{}, fmt.Errorf("its file %s is empty or damaged", fs.PathBase(desc.ManifestFilename))
	}
	return inspectLogs(logs, m, fileNumber(fs, desc.OptionsFilename, optionsPrefix))
}

// ExplainLock adds the remedy to an error that says that the directory's lock is held. It returns others unchanged.
func ExplainLock(err error) error {
	if errors.Is(err, syscall.EAGAIN) {
		return fmt.Errorf("%w; another process is using the directory, so stop it first", err)
	}
	return err
}

func missingFile(name string) error {
	return fmt.Errorf("its file %s is missing: bring the file back, or replace this server by a new one", name)
}

// fileNumber returns the number that follows the prefix in a file's name, or 0 if there is none.
func fileNumber(fs vfs.FS, path, prefix string) uint64 {
	number, _ := strconv.ParseUint(strings.TrimPrefix(fs.PathBase(path), prefix), 10, 64)
	return number
}

// inspectLogs compares the write-ahead logs with the manifest. "options" is the number of the newest OPTIONS file, or 0.
func inspectLogs(logs wal.Logs, m manifest, options uint64) (Inspection, error) {
	live := slices.DeleteFunc(slices.Clone(logs), func(l wal.LogicalLog) bool { return uint64(l.Num) < m.firstLiveLog })
	next := max(m.lastSeqNum+1, firstSeqNum)
	result := func(loss string, orphans wal.Logs) (Inspection, error) {
		found := Inspection{Blank: next == firstSeqNum, Loss: loss}
		for _, l := range orphans {
			_, path := l.SegmentLocation(0)
			found.Orphans = append(found.Orphans, path)
		}
		return found, nil
	}

	// A crash between steps 1 and 2 leaves no log, and neither does one early in the first start.
	isOpening := options < m.number && (options > 0 || next == firstSeqNum)
	if len(live) == 0 && !isOpening {
		return result("its newest *.log file is missing", nil)
	}

	// A flush after step 3 names the log that follows the flushed one. The flush of step 1 names an unused number.
	_, hasFirst := live.Get(wal.NumWAL(m.firstLiveLog))
	if m.number < options && options < m.firstLiveLog && !hasFirst {
		return result(fmt.Sprintf("%s.log is missing", wal.NumWAL(m.firstLiveLog)), live)
	}

	// Writes are numbered consecutively.
	for i, l := range live {
		first, end, err := readSeqNums(l)
		if err != nil {
			return Inspection{}, err
		}
		if first > next {
			return result(fmt.Sprintf("the *.log file before %s.log is missing or cut short", l.Num), live[i:])
		}
		next = max(next, end)
	}

	// The newest log may be empty, and so may one that step 1 has yet to delete. Any other has a trailer. If it is
	// empty as well, the logs were emptied together.
	var empty []wal.NumWAL
	for _, l := range logs {
		size, err := l.PhysicalSize()
		if err != nil {
			return Inspection{}, err
		}
		if size == 0 && uint64(l.Num) > m.number {
			empty = append(empty, l.Num)
		}
	}
	if newest := len(empty) - 1; newest > 0 && empty[newest] == logs[len(logs)-1].Num {
		return result(fmt.Sprintf("%s.log and %s.log are empty", empty[0], empty[newest]), nil)
	}
	return result("", nil)
}

// readSeqNums returns the sequence number of a log's first write, and the one that follows its last. Both are 0 if the
// log has no writes.
func readSeqNums(l wal.LogicalLog) (first, end uint64, err error) {
	records := l.OpenForRead()
	defer func() { _ = records.Close() }() // it was only read
	for {
		batch, _, err := records.NextRecord()
		if errors.Is(err, io.EOF) || record.IsInvalidRecord(err) {
			return first, end, nil // Pebble decides whether this is a torn tail or corruption
		}
		var prefix [batchrepr.HeaderLen]byte
		if err == nil {
			_, err = io.ReadFull(batch, prefix[:])
		}
		if err != nil {
			return 0, 0, err
		}

		header, _ := batchrepr.ReadHeader(prefix[:]) // it fails only on a shorter prefix
		if first == 0 {
			first = uint64(header.SeqNum)
		}
		end = uint64(header.SeqNum) + uint64(header.Count)
	}
}

// manifest holds the facts that Pebble's manifest records about the write-ahead logs.
type manifest struct {
	number       uint64 // the number in the file's name
	records      int
	firstLiveLog uint64 // the logs with lower numbers have been flushed to tables
	lastSeqNum   uint64 // no table has a later write
}

// The tags of the fields with which a manifest's record begins. They date from LevelDB. Pebble does not export its decoder.
const (
	tagComparer     = 1 // followed by a length and a name; the other tags are followed by a number
	tagLogNumber    = 2
	tagLastSequence = 4
)

func readManifest(fs vfs.FS, path string) (manifest, error) {
	file, err := fs.Open(path)
	if err != nil {
		return manifest{}, err
	}
	defer func() { _ = file.Close() }() // it was only read

	m := manifest{number: fileNumber(fs, path, ManifestPrefix)}
	for records := record.NewReader(file, 0); ; {
		var edit []byte
		r, err := records.Next()
		if err == nil {
			edit, err = io.ReadAll(r)
		}
		if errors.Is(err, io.EOF) || record.IsInvalidRecord(err) {
			return m, nil // Pebble also ignores a torn tail
		}
		if err != nil {
			return manifest{}, err
		}
		m.apply(edit)
	}
}

// apply reads the leading fields of one record.
func (m *manifest) apply(edit []byte) {
	m.records++
	for len(edit) > 0 && edit[0] <= tagLastSequence {
		tag := edit[0]
		value, size := binary.Uvarint(edit[1:])
		if size <= 0 {
			return
		}
		edit = edit[1+size:]

		switch tag {
		case tagComparer:
			edit = edit[min(value, uint64(len(edit))):]
		case tagLogNumber:
			m.firstLiveLog = value
		case tagLastSequence:
			m.lastSeqNum = max(m.lastSeqNum, value)
		}
	}
}
