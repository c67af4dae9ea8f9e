package terminal

import (
	"fmt"
	"time"

	"senkei/harness"
	"senkei/internal/base/output"
)

// EstimateDiskUse returns the bytes that the record of the test t will need.
func EstimateDiskUse(t harness.Test) float64 {
	return output.Recording{Time: time.Duration(t.Time), Rate: t.Rate, Nodes: len(t.Nodes), Compressed: t.Compress}.Bytes()
}

// DescribeDiskUse returns a line that says how much disk space the test t will need, and how much is
// available. free is the number of bytes available. The estimate excludes the nodes' own data.
func DescribeDiskUse(t harness.Test, free uint64) string {
	as := ""
	if t.Rate == 0 {
		as = fmt.Sprintf(" at %d operations a second", output.UnboundedRate)
	}
	needed := EstimateDiskUse(t)
	text := fmt.Sprintf("Disk: the history may need %s%s; %s are free",
		formatBytes(needed), as, formatBytes(float64(free)))
	if needed > float64(free) {
		text += ", so the run may end early"
		if !t.Compress {
			text += "; --compress needs a seventh of that"
		}
	}
	return text
}

// formatBytes formats a byte count in decimal units.
func formatBytes(bytes float64) string {
	const kilo = 1000
	units := []string{"B", "kB", "MB", "GB", "TB"}
	n := 0
	for bytes >= kilo && n < len(units)-1 {
		bytes /= kilo
		n++
	}
	if bytes < 10 && n > 0 {
		return fmt.Sprintf("%.1f %s", bytes, units[n])
	}
	return fmt.Sprintf("%.0f %s", bytes, units[n])
}
