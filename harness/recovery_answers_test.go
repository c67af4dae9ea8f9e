package harness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record"
)

// forgetsLate is for a [damagedStore] that answers only the probe wrongly.
func forgetsLate(since time.Duration) bool { return since > 4*time.Second }

func TestTheProbeIsHeldToAWeakModel(t *testing.T) {
	for want, store := range map[string]damagedStore{"valid": {}, "invalid": {forgets: forgetsLate}} {
		dir, _ := store.run(t, "local")
		r := judgeAsOfAnEarlierRelease(t, dir, func(test *record.Record) { test.PromisedModel = "sequential" })
		require.Equal(t, want, r.Verdict, r.Reason)
	}
}
