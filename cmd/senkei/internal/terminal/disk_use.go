package terminal

import (
	"fmt"
	"time"

	"senkei/harness"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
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
		textfmt.Bytes(needed), as, textfmt.Bytes(free))
	if needed > float64(free) {
		text += ", so the run may end early"
		if !t.Compress {
			text += "; --compress needs a seventh of that"
		}
	}
	return text
}
