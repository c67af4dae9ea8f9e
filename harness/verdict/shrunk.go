package verdict

import (
	"context"
	"os"
	"strings"

	"senkei/harness/record"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
)

// RecordShrunk saves the description of a smaller run that fails like the one in d, and adds it to the bug report.
func RecordShrunk(ctx context.Context, d record.Dir, lines []string) error {
	r, err := d.ReadResult()
	if err != nil {
		return err
	}
	if err := output.WriteFile(d.Files().Shrunk(), output.Bytes([]byte(strings.Join(lines, "\n")+"\n"))); err != nil {
		return err
	}
	writeBugReport(ctx, d, r)
	return nil
}

// shrunkSection returns the part of the bug report on the smaller run, or "" if there is none.
func shrunkSection(d record.Dir) string {
	saved, err := os.ReadFile(d.Files().Shrunk())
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
