package docker

import (
	"fmt"
	"net/http"
	"path"
	"sync/atomic"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestLiftedLimitsAreReportedAsNone(t *testing.T) {
	require.Zero(t, configuredLimits(container.Resources{CPUQuota: -1, Memory: unlimited}))
	require.Equal(t, cluster.Limits{CPU: 20, Memory: 16},
		configuredLimits(container.Resources{CPUQuota: cpuPeriod / 5, Memory: 16 * mebibyte}))
}

func TestAProgramRunsAgainIfItsLimitIsRefused(t *testing.T) {
	var isDead atomic.Bool
	c := &Cluster{cli: connect(t, func(w http.ResponseWriter, r *http.Request) {
		switch request := path.Base(r.URL.Path); request {
		case "kill", "start":
			isDead.Store(request == "kill")
		case "update":
			http.Error(w, "refused", http.StatusInternalServerError)
		default:
			fmt.Fprintf(w, `{"State":{"Running":%t}}`, !isDead.Load())
		}
	})}

	err := c.restartWithLimit(t.Context(), &program{container: "n1"}, container.UpdateConfig{})
	require.ErrorContains(t, err, "refused")
	require.False(t, isDead.Load())
}

func TestAProgramStaysDownIfItDiesWhileItsLimitIsSet(t *testing.T) {
	var updates, starts atomic.Int32
	c := &Cluster{cli: connect(t, func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case "update":
			updates.Add(1)
		case "start":
			starts.Add(1)
		}
		fmt.Fprint(w, `{"State":{"Running":false,"OOMKilled":true,"ExitCode":137}}`)
	})}
	p := &program{container: "n1"}
	p.memoryLimited.Store(true)

	require.NoError(t, c.restartWithLimit(t.Context(), p, container.UpdateConfig{}))
	require.EqualValues(t, 1, updates.Load())
	require.Zero(t, starts.Load())
	require.Empty(t, p.crashes)
}
