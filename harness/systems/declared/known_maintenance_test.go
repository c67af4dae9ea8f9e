package declared

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/local"
	"senkei/history"
	"senkei/internal/dev/testlevel"
)

func TestAnInterruptedRequestOfAKnownStoreDisablesNoLaterOne(t *testing.T) {
	testlevel.Slow(t, testlevel.Store)
	for _, known := range Known() {
		if len(known.Maintenance) == 0 {
			continue
		}
		t.Run(known.System.text, func(t *testing.T) {
			d, err := ReadKnown(known.System.text, nil) // a copy, because the test shortens its requests
			require.NoError(t, err)
			maintainer := startForMaintenance(t, d)

			for i := range d.Maintenance {
				t.Run(d.Maintenance[i].Name.text, func(t *testing.T) { interruptAtEachStep(t, maintainer, &d.Maintenance[i]) })
			}
		})
	}
}

// startForMaintenance starts three local nodes of d, or skips the test if the store is not installed.
func startForMaintenance(t *testing.T, d *Description) cluster.Maintainer {
	if _, err := exec.LookPath(d.Processes[0].Value.Binary.text); err != nil {
		t.Skip(err)
	}
	runtime := local.New(local.Options{Dir: t.TempDir(), Run: "maintenance"})
	c, err := runtime.Start(t.Context(), New(d, Options{Processes: true}), history.OnRegister, cluster.NodeNames(3))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })

	maintainer, err := cluster.As[cluster.Maintainer](c)
	require.NoError(t, err)
	return maintainer
}

// interruptAtEachStep sends only the first steps of a request, and then of its undo. After each such attempt, the whole
// request must work.
func interruptAtEachStep(t *testing.T, maintainer cluster.Maintainer, m *Entry[Maintenance]) {
	// send sends the first n steps of p, which is the request or its undo. It retries, because a store may refuse for a
	// while: etcd gives the same ID to members that are added within one second.
	send := func(p *Procedure, n int) {
		if p == nil {
			return
		}
		whole := *p
		defer func() { *p = whole }()
		*p = Procedure{ProcedureStep: ProcedureStep{On: whole.On}, Steps: whole.steps()[:n]}

		request := cluster.MaintenanceRequest{Name: m.Name.text, Target: "n2", Undo: p == m.Value.Undo}
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			assert.NoError(c, maintainer.Maintain(t.Context(), request))
		}, time.Minute, 100*time.Millisecond, "%d steps of %+v", n, request)
	}
	request, undo := &m.Value.Procedure, m.Value.Undo
	sendAll := func(procedures ...*Procedure) {
		for _, p := range procedures {
			send(p, len(p.steps()))
		}
	}

	for n := 1; n <= len(request.steps()); n++ {
		send(request, n)
		sendAll(undo, request, undo)
	}
	for n := 1; n < len(undo.steps()); n++ {
		sendAll(request)
		send(undo, n)
		sendAll(undo, request, undo)
	}
}
