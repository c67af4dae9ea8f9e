package local

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/live"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testlevel"
	"senkei/nemesis"
)

// bypassingSystem is a system whose nodes all dial the port on which n1 really listens, once a file names it.
type bypassingSystem struct {
	sidecarSystem
	real *string
}

func (s bypassingSystem) Launch(e cluster.Endpoint) cluster.Launch {
	if e.ID == "n1" {
		for _, address := range e.Listen {
			*s.real = address
		}
	}
	return s.sidecarSystem.Launch(e)
}

func TestLinkTestReportsBypasses(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skipf("needs bash, which can dial: %v", err)
	}
	port, real := filepath.Join(t.TempDir(), "port"), ""
	script := fmt.Sprintf("until [ -s %[1]s ]; do sleep 0.02; done; exec 3<>/dev/tcp/127.0.0.1/$(cat "+
		"%[1]s); sleep 1000", port)
	c := start(t, bypassingSystem{sidecarSystem{clustertest.System(t), bash, script}, &real}, "n1", "n2", "n3")
	fault, err := nemesis.Partition{
		Shape: nemesis.Listed,
		Links: []nemesis.Link{{From: "n1", To: "n2"}},
	}.Bind(nemesis.View{Nodes: c.Nodes()})
	require.NoError(t, err)
	require.NoError(t, fault.Inject(t.Context(), c))
	_, err = nemesis.Confirm(t.Context(), c, fault, nemesis.Active)
	require.NoError(t, err, "so far only proxies lead from n1 to n2")

	_, number, err := net.SplitHostPort(real)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(port, []byte(number), 0o644))
	require.NoError(t, live.Poll(t.Context(), verifyTimeout, verifyInterval, func(context.Context) error {
		all, err := c.findBypasses()
		if err == nil && len(all) < 4 { // n2 and n3 with n1, both ways
			err = fmt.Errorf("%d ways", len(all))
		}
		return err
	}))
	_, err = nemesis.Confirm(t.Context(), c, fault, nemesis.Active)
	require.ErrorIs(t, err, nemesis.ErrProbeMismatch)
	golden.Says(t, err)
	require.NoError(t, fault.Heal(t.Context(), c))
	_, err = nemesis.Confirm(t.Context(), c, fault, nemesis.Healed)
	require.NoError(t, err)
}
