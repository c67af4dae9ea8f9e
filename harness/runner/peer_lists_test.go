package runner

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

func TestOnlyARunWithoutFaultsOfLinksGoesWithoutProxies(t *testing.T) {
	for fault, wantsProxies := range map[string]bool{"kill": false, "pause": false, "partition": true, "power": true} {
		schedule, err := nemesis.ReadSchedule(strings.NewReader("- {at: 1s, for: 1s, fault: "+fault+", targets: [n1]}"), nemesis.Kinds())
		require.NoError(t, err)

		ctx := t.Context()
		require.Equal(t, wantsProxies, startContext(ctx, Parts{Schedule: schedule}) == ctx, fault)
	}
}
