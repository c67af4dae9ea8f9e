package simulation

import (
	"time"

	"senkei/harness/cluster"
	"senkei/internal/sim"
	"senkei/node/replica"
)

// Runtime returns a cluster.Runtime that starts simulated clusters. This lets the harness for real nodes test
// simulated ones too. The clusters' settings are based on those of the "standard" profile. All their
// randomness derives from seed.
func Runtime(seed uint64, opTimeout time.Duration) cluster.Runtime {
	s := defaultSettings()
	s.Client.OpTimeout = opTimeout
	o := Plan{Seed: seed, Settings: s}.options()
	o.Replica.SnapshotMargin = replica.DefaultSnapshotMargin
	return sim.Runtime{Options: o}
}
