// Package nodelog extracts facts from the logs that nodes leave in a run directory: crashes, the version of the
// store, and the lines that precede a violation.
//
// Logs come from other people's programs, so they may be huge, binary or missing. Every scan takes bounded memory.
package nodelog

import (
	"bufio"
	"errors"
	"io"
	"os"
	"strings"

	"senkei/history"
	"senkei/internal/base/logline"
	"senkei/internal/base/textfmt"
	"senkei/internal/harness/rundir"
)

const (
	logBytesMax     = 256 << 20 // how much of each node's log is matched against regular expressions
	logLineBytesMax = 1 << 20
	quotedRunesMax  = 400
	longRunesMax    = 1000 // in the timeline, and for the line that says why a node died
)

// quote prepares a line of a log for a message.
func quote(dir rundir.Dir, line string) string {
	return strings.TrimSpace(clean(dir.Masker(), line, quotedRunesMax))
}

// clean masks and shortens a line, and removes its colours. No line may leave this package in another way, because it
// may hold a secret.
func clean(mask func(string) string, line string, maxRunes int) string {
	return strings.Clone(textfmt.Truncate(mask(logline.Plain(line)), maxRunes))
}

// eachLine calls "do" for each line of a node's log, until "do" returns false. It starts reading at the byte
// offset "from", and stops at logBytesMax.
func eachLine(dir rundir.Dir, n history.NodeID, from int64, do func(line string) bool) error {
	return eachLineAt(dir, n, from, func(line string, offset int64) bool { return offset < logBytesMax && do(line) })
}

// eachLineAt is like eachLine, but reads to the end of the log, and also passes the byte offset at which the line
// starts. Of a line that is longer than logLineBytesMax, it passes the beginning.
func eachLineAt(dir rundir.Dir, n history.NodeID, from int64, do func(line string, offset int64) bool) error {
	return eachLineOf(dir.NodeLog(n), from, do)
}

func eachLineOf(path string, from int64, do func(line string, offset int64) bool) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	size := max(0, info.Size()-from) // the node may still be writing
	log := bufio.NewReaderSize(io.NewSectionReader(file, from, size), int(min(size+1, logLineBytesMax)))
	offset := from
	for startsLine := true; ; {
		chunk, err := log.ReadSlice('\n')
		if startsLine && len(chunk) > 0 && !do(strings.TrimRight(string(chunk), "\r\n"), offset) {
			return nil
		}
		offset += int64(len(chunk))
		startsLine = err == nil
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return err
		}
	}
}
