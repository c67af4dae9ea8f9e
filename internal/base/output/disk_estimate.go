package output

import (
	"cmp"
	"time"
)

// Sizes in bytes, for estimating the record of a run.
const (
	operationBytes       = 250  // one operation as JSON Lines; rounded up from 246, measured in real runs
	packedOperationBytes = 35   // the same after zstd compression; rounded up from about 30
	observationBytes     = 2000 // one second of one node's answers to status polls
)

// UnboundedRate is the throughput, in operations per second, that is assumed for a run without a limit.
const UnboundedRate = 5000

// Recording holds the settings of a run that decide the size of its record.
type Recording struct {
	Time       time.Duration
	Rate       float64 // operations per second; 0 is unlimited
	Nodes      int
	Compressed bool
}

// Bytes estimates the size of the record, without the nodes' own data.
func (r Recording) Bytes() float64 {
	each := float64(operationBytes)
	if r.Compressed {
		each = packedOperationBytes
	}

	perSecond := cmp.Or(r.Rate, UnboundedRate)*each + float64(r.Nodes*observationBytes)
	return r.Time.Seconds() * perSecond
}
