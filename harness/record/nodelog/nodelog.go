// Package nodelog extracts facts from the logs that nodes leave in a run directory: crashes, the version of the
// store, and the lines that precede a violation.
//
// Logs come from other people's programs, so they may be huge, binary or missing. Every scan takes bounded memory.
package nodelog

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"strings"

	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/logline"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
)

const (
	logBytesMax       = 256 << 20 // how much of each node's log is searched for excerpts
	logLineBytesMax   = 1 << 20
	wholeLineBytesMax = 16 << 20 // how much of a line is searched for a verdict
	quotedRunesMax    = 400
	longRunesMax      = 1000 // in the timeline, and for the line that says why a node died
)

// quote prepares a line of a log for a message.
func quote(dir rundir.Dir, line string) string {
	return strings.TrimSpace(clean(dir.Masker(), line, quotedRunesMax))
}

// clean masks and shortens a line, and removes its colours. No line may leave this package in another way, because it
// may hold a secret.
func clean(mask func(string) string, line string, maxRunes int) string {
	return strings.Clone(textfmt.Truncate(mask(logline.Plain(redact.TrimNote(line))), maxRunes))
}

// eachLine calls do for each line of a node's log, until do returns false. It stops at logBytesMax.
func eachLine(dir rundir.Dir, n history.NodeID, do func(line string) bool) error {
	return eachLineOf(dir.NodeLog(n), func(line string, offset int64) bool { return offset < logBytesMax && do(line) })
}

// eachWholeLine is like eachLine, for the searches on which a verdict rests. It reads the whole log, and cuts only the lines
// that are longer than wholeLineBytesMax.
func eachWholeLine(dir rundir.Dir, n history.NodeID, do func(line string) bool) error {
	return eachSizedBlockOf(dir.NodeLog(n), 0, wholeLineBytesMax, func(block string, offset int64) bool {
		return eachLineIn(block, offset, func(line string, _ int64) bool { return do(line) })
	})
}

// eachLineOf is like eachLine, but reads the file at path to its end, and also passes the byte offset at which the line
// starts. Of a line that is longer than logLineBytesMax, it passes the beginning.
func eachLineOf(path string, do func(line string, offset int64) bool) error {
	return eachBlockOf(path, 0, func(block string, offset int64) bool { return eachLineIn(block, offset, do) })
}

// eachLineIn calls do with each line of a block that begins at the given offset. It reports false as soon as do does.
func eachLineIn(block string, offset int64, do func(line string, offset int64) bool) bool {
	for line := range strings.Lines(block) {
		if !do(strings.TrimRight(line, "\r\n"), offset) {
			return false
		}
		offset += int64(len(line))
	}
	return true
}

// eachBlockOf is [eachBlock] for the file at path, from an offset to its present end.
func eachBlockOf(path string, from int64, do func(block string, offset int64) bool) error {
	return eachSizedBlockOf(path, from, logLineBytesMax, do)
}

func eachSizedBlockOf(path string, from, blockBytes int64, do func(block string, offset int64) bool) error {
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
	return eachBlock(io.NewSectionReader(file, from, size), from, int(min(size+1, blockBytes)), do)
}

// eachBlock calls do with as many whole lines at a time as fit into blockBytes, until do returns false. Of a longer line, it
// passes the beginning. offset is that of the first byte of log.
//
// A search can rule out a block far faster than each of its lines. A part of a block keeps all of it in memory.
func eachBlock(log io.Reader, offset int64, blockBytes int, do func(block string, offset int64) bool) error {
	buffered := bufio.NewReaderSize(log, blockBytes)
	for startsLine := true; ; {
		block, err := buffered.Peek(buffered.Size())
		isLast := errors.Is(err, io.EOF)
		switch {
		case err != nil && !isLast:
			return err
		case len(block) == 0:
			return nil
		}

		lineEnd := bytes.LastIndexByte(block, '\n')
		if !startsLine {
			lineEnd = bytes.IndexByte(block, '\n')
		}
		if lineEnd >= 0 && !(isLast && startsLine) {
			block = block[:lineEnd+1]
		}
		if startsLine && (!do(string(block), offset) || isLast) {
			return nil
		}

		startsLine = lineEnd >= 0
		offset += int64(len(block))
		_, _ = buffered.Discard(len(block)) // they are in the buffer
	}
}
