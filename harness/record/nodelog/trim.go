package nodelog

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"senkei/harness/internal/stacktrace"
)

// This file bounds a log to which a node appends by itself, so that a flood fills neither the disk nor the checks' time.

// TrimmedFrom is the offset from which a [Trimmer] changes a log.
const TrimmedFrom = logBytesMax

// trimNotice stands in a log for the lines that were removed. [EachError] reports it as a gap.
const trimNotice = "\n" + trimmedWords + ", so lines are left out here\n"

// trimLimits holds the sizes by which a log is trimmed, in bytes.
type trimLimits struct {
	head     int64 // the beginning, which is never changed
	excess   int64 // how much may follow the head before the log is trimmed
	evidence int64 // how much of the middle may be spared, give or take a block
	block    int   // the unit in which it is spared
	tail     int64 // how much of the end is spared
	searched int64 // how far one trimming looks for evidence, since a node may write faster than it is read
}

// A Trimmer removes the middle of a long log. It spares the first crashes there, with the lines around them, because a
// verdict may rest on them.
type Trimmer struct {
	path   string
	limits trimLimits
	spared int64 // the offset up to which the log is final; 0 before the first trimming
}

// NewTrimmer returns a Trimmer for the log at path, whose writers must have opened it for appending.
func NewTrimmer(path string) *Trimmer {
	limits := trimLimits{head: TrimmedFrom, excess: 64 << 20, evidence: 16 << 20, block: 64 << 10, tail: 1 << 20, searched: 2 << 30}
	return &Trimmer{path: path, limits: limits}
}

// Trim shortens the log if it is too long. A line that is written at the very moment of the cut is lost.
func (t *Trimmer) Trim(ctx context.Context) error {
	info, err := os.Stat(t.path)
	if err != nil || info.Size() <= t.limits.head+t.limits.excess {
		return err
	}
	file, err := os.OpenFile(t.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()

	// The rest of a line could pass for a whole one, or show a part of a secret that is then not masked. So cuts lie
	// between lines.
	if t.spared == 0 {
		rest, _ := bufio.NewReader(io.NewSectionReader(file, t.limits.head, t.limits.tail)).ReadString('\n')
		t.spared = t.limits.head + int64(len(rest))
	}

	// The search follows the node's writes to the end of the log.
	evidence, err := t.findEvidence(ctx, io.NewSectionReader(file, t.spared, t.limits.searched))
	if err != nil {
		return err
	}

	// The node goes on appending, so the new end first overwrites the middle, and only then is the rest cut off.
	if _, err := file.WriteAt(evidence, t.spared); err != nil {
		return err
	}
	t.spared += int64(len(evidence))

	end, err := t.readTail(file)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(end, t.spared)
	return errors.Join(err, file.Truncate(t.spared+int64(len(end))))
}

// findEvidence returns the blocks of the middle that are to be spared, each behind a notice.
func (t *Trimmer) findEvidence(ctx context.Context, middle io.Reader) (evidence []byte, _ error) {
	inCrash := false // the previous block had a fatal line, whose stack may go on in this one
	err := eachBlock(middle, 0, t.limits.block, func(block string, _ int64) bool {
		if ctx.Err() != nil || t.spared+int64(len(evidence)) >= t.limits.head+t.limits.evidence {
			return false
		}

		isFatal := hasFatalLine(block)
		if isFatal && !inCrash {
			evidence = append(evidence, trimNotice...)
		}
		if isFatal || inCrash {
			evidence = append(evidence, block...)
		}

		inCrash = isFatal
		return true
	})
	return evidence, errors.Join(err, ctx.Err())
}

func hasFatalLine(block string) bool {
	if !stacktrace.MayHaveAbort(block) {
		return false
	}
	for line := range strings.Lines(block) {
		if IsFatal(line) {
			return true
		}
	}
	return false
}

// readTail returns the last lines of the log, behind a notice.
func (t *Trimmer) readTail(file *os.File) ([]byte, error) {
	if _, err := file.Seek(-t.limits.tail, io.SeekEnd); err != nil {
		return nil, err
	}
	tail, err := io.ReadAll(io.LimitReader(file, 4*t.limits.tail)) // with what is added meanwhile
	_, lines, _ := strings.Cut(string(tail), "\n")
	return []byte(trimNotice + lines), err
}
