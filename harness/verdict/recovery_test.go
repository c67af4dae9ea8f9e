package verdict

import (
	"time"

	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

var (
	fragileTest = record.Record{Test: record.Test{Clients: 3, Keys: 1, OpsPerKey: 100, Rate: 60, Time: record.Duration(3205 * time.Millisecond), Seed: 1}}
	fragileNode = nemesis.Targets{Names: []history.NodeID{"n1"}}
	killFragile = nemesis.Kill{Targets: fragileNode}
)
