package docker

import (
	"fmt"
	"net/http"
	"path"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPauseIsRepeatedIfTheFreezerGivesUp(t *testing.T) {
	pause := func(refusals int32, isRunning bool) (requests int32, _ error) {
		var pauses atomic.Int32
		c := &Cluster{cli: connect(t, func(w http.ResponseWriter, r *http.Request) {
			if path.Base(r.URL.Path) != "pause" {
				fmt.Fprintf(w, `{"State":{"Running":%t,"Paused":%t}}`, isRunning, pauses.Load() > refusals)
			} else if pauses.Add(1) <= refusals {
				http.Error(w, "OCI runtime pause failed: unable to freeze", http.StatusInternalServerError)
			}
		})}
		p := &program{container: "n1"}
		p.down.Store(!isRunning)

		err := c.setPaused(t.Context(), p, true)
		return pauses.Load(), err
	}

	requests, err := pause(2, true)
	require.NoError(t, err)
	require.EqualValues(t, 3, requests)

	_, err = pause(1000, true)
	require.ErrorContains(t, err, "unable to freeze")

	requests, err = pause(1000, false)
	require.Error(t, err)
	require.EqualValues(t, 1, requests, "a stopped container stays so")
}
