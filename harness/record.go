package harness

import (
	"time"

	"senkei/harness/record"
)

// Test holds the settings of a run, such as its nodes, its workload and its faults.
type Test = record.Test

// Duration is a time.Duration that JSON shows as "1m0s".
type Duration = record.Duration

// Result is the verdict on a run, as result.json holds it.
type Result = record.Result

// Dir is the directory of one run.
type Dir = record.Dir

// NewDir creates store/<name>/<time>/ and points store/latest to it.
func NewDir(store, name string, now time.Time) (Dir, error) { return record.NewDir(store, name, now) }
