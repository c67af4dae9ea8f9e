package harness

import (
	"context"
	"os"
	"strings"

	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
)

// RecordShrunk saves the description of a smaller run that fails like the one in d, and adds it to the bug report.
func (d Dir) RecordShrunk(ctx context.Context, lines []string) error {
	r, err := d.ReadResult()
	if err != nil {
		return err
	}
	if err := WriteFile(d.files().Shrunk(), output.Bytes([]byte(strings.Join(lines, "\n")+"\n"))); err != nil {
		return err
	}
	d.writeBugReport(ctx, r)
	return nil
}

// shrunkSection returns the part of the bug report on the smaller run, or "" if there is none.
func (d Dir) shrunkSection() string {
	saved, err := os.ReadFile(d.files().Shrunk())
	if err != nil {
		return ""
	}
	var text strings.Builder
	text.WriteString("\n**A smaller run fails in the same way.**\n\n")
	for line := range strings.Lines(string(saved)) {
		text.WriteString("    " + textfmt.Escape(strings.TrimRight(line, "\r\n")) + "\n")
	}
	return text.String()
}
