package docker

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"testing"
	"testing/synctest"
	"time"

	"github.com/docker/docker/client"
	"github.com/stretchr/testify/require"
)

// slowDaemon is a daemon in this process that has one volume. It takes the given times to answer a ping, and to remove the
// volume.
type slowDaemon struct {
	pingTime, removalTime time.Duration
	hasRemoved            bool
}

func (d *slowDaemon) RoundTrip(r *http.Request) (*http.Response, error) {
	var delay time.Duration
	body := "[]"
	switch path.Base(r.URL.Path) {
	case "_ping":
		delay = d.pingTime
	case "volumes":
		body = `{"Volumes":[{"Name":"data"}]}`
	case "data":
		delay = d.removalTime
	}

	select {
	case <-time.After(delay):
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}

	d.hasRemoved = d.hasRemoved || r.Method == http.MethodDelete
	w := httptest.NewRecorder()
	fmt.Fprint(w, body)
	return w.Result(), nil
}

// releaseOn releases a cluster of the daemon, and returns the virtual time that this took.
func releaseOn(t *testing.T, daemon *slowDaemon) (took time.Duration, err error) {
	synctest.Test(t, func(t *testing.T) {
		cli, connectErr := client.NewClientWithOpts(client.WithHTTPClient(&http.Client{Transport: daemon}))
		require.NoError(t, connectErr)

		began := time.Now()
		err = (&Cluster{cli: cli, http: &http.Client{}}).cleanUpFailedStart(nil)
		took = time.Since(began)
	})
	return took, err
}

func TestABusyDaemonGetsTimeToRemoveARun(t *testing.T) {
	daemon := &slowDaemon{removalTime: 5 * time.Minute}
	_, err := releaseOn(t, daemon)
	require.NoError(t, err)
	require.True(t, daemon.hasRemoved)
}

func TestADaemonThatHangsIsNotWaitedFor(t *testing.T) {
	took, err := releaseOn(t, &slowDaemon{pingTime: time.Hour, removalTime: time.Hour})
	require.ErrorContains(t, err, "the Docker daemon does not answer")
	require.LessOrEqual(t, took, time.Minute)
}

func TestARemovalThatHangsIsGivenUp(t *testing.T) {
	_, err := releaseOn(t, &slowDaemon{removalTime: time.Hour})
	require.ErrorIs(t, err, context.DeadlineExceeded)
	require.ErrorContains(t, err, "remove volume data")
}
